// The English codes of emoji beside their names in Unicode: the short ones that people know from
// other programs, and those that released clients took. A sign stands before its codes.
const TEXT = `
😀 grinning 😃 smiley smiling_face_with_open_mouth
😄 smile smiling_face_with_open_mouth_and_smiling_eyes 😁 grin grinning_face_with_smiling_eyes
😆 laughing smiling_face_with_open_mouth_and_tightly_closed_eyes
😅 sweat_smile smiling_face_with_open_mouth_and_cold_sweat 😂 joy lol 🤣 rofl 😊 blush 😉 wink
😍 heart_eyes smiling_face_with_heart_shaped_eyes
🥰 smiling_face_with_smiling_eyes_and_three_hearts 😘 kiss face_throwing_a_kiss
😋 face_savouring_delicious_food 😎 sunglasses cool 😓 face_with_cold_sweat
😛 tongue face_with_stuck_out_tongue 😜 face_with_stuck_out_tongue_and_winking_eye
😝 face_with_stuck_out_tongue_and_tightly_closed_eyes 😡 rage angry pouting_face 😢 cry sad
😤 face_with_look_of_triumph 😥 disappointed_but_relieved_face 😭 sob 😮 wow open_mouth
😰 face_with_open_mouth_and_cold_sweat 😱 scream 😵 dizzy_face 🤔 thinking 🤖 robot_face
🤗 hugging_face 🤠 face_with_cowboy_hat 🤨 face_with_one_eyebrow_raised
🤩 grinning_face_with_star_eyes 🤪 grinning_face_with_one_large_and_one_small_eye
🤫 face_with_finger_covering_closed_lips 🤬 serious_face_with_symbols_covering_mouth
🤭 smiling_face_with_smiling_eyes_and_hand_covering_mouth 🤮 face_with_open_mouth_vomiting
🤯 shocked_face_with_exploding_head 🥳 face_with_party_horn_and_party_hat
🥴 face_with_uneven_eyes_and_wavy_mouth 🥵 overheated_face 🥶 freezing_face
🥺 face_with_pleading_eyes 💩 poop 🫡 salute
👆 up_pointing_backhand_index 👇 down_pointing_backhand_index
👈 left_pointing_backhand_index 👉 right_pointing_backhand_index 👊 fisted_hand 👋 wave hello 👌 ok
👍 thumbsup +1 yes 👎 thumbsdown no 👏 clap
🙌 raised_hands person_raising_both_hands_in_celebration 🙏 pray thanks person_with_folded_hands
🤞 hand_with_index_and_middle_fingers_crossed 🤟 i_love_you_hand 💪 muscle 🧑 adult 👴 older_man
👵 older_woman 🙋 happy_person_raising_one_hand 🤦 facepalm face_palm 🤷 shrug 💃 dancer 🏃 runner
🚶 pedestrian 🎅 father_christmas 🐶 dog 🐱 cat 🦊 fox_face 🐻 bear_face 🐼 panda_face 🦁 lion_face
🐸 frog_face 🐦 magpie 🦄 unicorn_face 🐑 sheep 🌍 earth_globe_europe_africa ⭐ medium_star
☀️ sunny sun_with_rays 🍆 aubergine 🍕 slice_of_pizza 🍛 curry_and_rice 🎂 birthday cake ☕ coffee
🍺 beer 🍻 beers 🏠 home house_building 🚗 car 🚂 steam_locomotive 🏀 basketball_and_hoop
🎾 tennis_racquet_and_ball 🎿 ski_and_ski_boot 🏊 swimmer 🥇 first_place_medal 🎯 direct_hit
🎉 tada party 🎁 gift wrapped_present 💻 personal_computer ⌛ hourglass
💡 bulb idea electric_light_bulb 🔦 electric_torch 🔒 lock 🛒 shopping_trolley
📈 chart_with_upwards_trend 📉 chart_with_downwards_trend 🔍 left_pointing_magnifying_glass
👟 athletic_shoe 🎒 school_satchel 👓 eyeglasses ❤️ heart love heavy_black_heart 💯 100
✅ check white_check_mark done heavy_check_mark ❌ x cross ❓ question_mark_ornament
❗ heavy_exclamation_mark 🚫 no_entry ➕ heavy_plus ➖ heavy_minus ➡️ rightwards_arrow
⬅️ leftwards_black_arrow ⬆️ upwards_black_arrow ⬇️ downwards_black_arrow 🔴 large_red_circle
🟠 large_orange_circle 🟡 large_yellow_circle 🟢 large_green_circle 🔵 large_blue_circle
💤 sleeping ♻️ universal_recycling 🆗 squared_ok 🆕 squared_new 🚩 triangular_flag_on_post
`;

export const CODES = new Map(
  [...TEXT.matchAll(/(\S+)((?: [\w+]+)+)/g)].map(([, sign, codes]) => [
    sign,
    codes.trim().split(" "),
  ]),
);
