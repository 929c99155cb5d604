/// Emoji for the codes of Slack and Mattermost, such as `tada` or `+1::skin-tone-3`.
enum Emoji {
    /// Nil for a workspace's own emoji, and for rare ones.
    static func named(_ code: String) -> String? {
        let code = String(code.map { $0 == "-" ? "_" : $0 })
        if let emoji = table[code] ?? table[code + "_face"] { return qualified(emoji) }
        if code.hasPrefix("flag_"), code.utf8.count == 7 {
            let letters = code.utf8.suffix(2).filter { (0x61...0x7A).contains($0) }
            let signs = letters.compactMap { Unicode.Scalar(0x1F1E6 + UInt32($0) - 0x61) }
            return signs.count == 2 ? String(String.UnicodeScalarView(signs)) : nil
        }
        for (suffix, tone) in tones where code.hasSuffix(suffix) {
            guard let base = table[String(code.dropLast(suffix.count))]?.unicodeScalars,
                let first = base.first, first.properties.isEmojiModifierBase
            else { continue }
            return String(first) + tone + String(base.dropFirst())
        }
        return nil
    }

    /// With the selector that makes ❤ a red heart, as keyboards write it. Telegram leaves it out.
    static func qualified(_ emoji: String) -> String {
        guard emoji.unicodeScalars.count == 1, let only = emoji.unicodeScalars.first?.properties,
            only.isEmoji, !only.isEmojiPresentation
        else { return emoji }
        return emoji + "\u{FE0F}"
    }

    /// Replaces the known `:codes:` outside of code and addresses.
    static func replacingCodes(in text: String) -> String {
        guard text.utf8.contains(UInt8(ascii: ":")) else { return text }
        return codes.replace(in: text) { $0[1].flatMap(named) }
    }

    private static let codes = Pattern(
        Markup.verbatim + #"|:([a-z0-9_+-]{1,60}(?:::skin-tone-[2-6])?):(?![0-9])"#)

    private static let tones = zip(
        ["light", "medium_light", "medium", "medium_dark", "dark"], 2...6
    )
    .flatMap { name, number in
        let tone = Unicode.Scalar(0x1F3FB + number - 2).map(String.init) ?? ""
        return [("::skin_tone_\(number)", tone), ("_\(name)_skin_tone", tone)]
    }

    /// Most codes are the character's name in Unicode; `aliases` has the common ones that are not.
    private static let table: [String: String] = {
        var table: [String: String] = [:]
        for scalar in [0x203C...0x3299, 0x1F000...0x1FAFF].joined().compactMap(Unicode.Scalar.init)
        {
            guard scalar.properties.isEmoji, let name = scalar.properties.name else { continue }
            table[String(name.lowercased().map { " -".contains($0) ? "_" : $0 })] = String(scalar)
        }
        let words = aliases.unicodeScalars.split { $0 == " " || $0 == "\n" }.map(String.init)
        for index in stride(from: 1, to: words.count, by: 2) {
            table[words[index - 1]] = words[index]
        }
        return table
    }()

    private static let aliases = """
        +1 👍 thumbsup 👍 _1 👎 thumbsdown 👎 ok_hand 👌 clap 👏 wave 👋 pray 🙏 raised_hands 🙌
        muscle 💪 v ✌ hand ✋ fist ✊ punch 👊 facepunch 👊 point_up ☝ point_up_2 👆 point_down 👇
        point_left 👈 point_right 👉 crossed_fingers 🤞 the_horns 🤘 metal 🤘 open_hands 👐
        spock_hand 🖖 facepalm 🤦 man_facepalming 🤦‍♂️ woman_facepalming 🤦‍♀️ man_shrugging 🤷‍♂️
        woman_shrugging 🤷‍♀️ raising_hand 🙋 bow 🙇 ok_woman 🙆 no_good 🙅 running 🏃
        smile 😄 smiley 😃 grin 😁 laughing 😆 satisfied 😆 sweat_smile 😅 joy 😂 rofl 🤣 wink 😉
        blush 😊 innocent 😇 heart_eyes 😍 kissing_heart 😘 yum 😋 relaxed ☺ simple_smile 🙂
        stuck_out_tongue 😛 stuck_out_tongue_winking_eye 😜 stuck_out_tongue_closed_eyes 😝
        sunglasses 😎 smirk 😏 cry 😢 sob 😭 scream 😱 rage 😡 triumph 😤 sweat 😓 cold_sweat 😰
        open_mouth 😮 no_mouth 😶 mask 😷 persevere 😣 disappointed_relieved 😥 roll_eyes 🙄 hugs 🤗
        star_struck 🤩 partying_face 🥳 exploding_head 🤯 zany_face 🤪 pleading_face 🥺
        woozy_face 🥴 hot_face 🥵 cold_face 🥶 shushing_face 🤫 face_vomiting 🤮
        smiling_face_with_3_hearts 🥰 face_with_raised_eyebrow 🤨 face_with_hand_over_mouth 🤭
        smiling_imp 😈 see_no_evil 🙈 hear_no_evil 🙉 speak_no_evil 🙊 poop 💩 hankey 💩 alien 👽
        heart ❤ hearts ♥ heartbeat 💓 heartpulse 💗 gift_heart 💝 cupid 💘 kiss 💋 100 💯 boom 💥
        zzz 💤 dash 💨 sweat_drops 💦 dizzy 💫 tada 🎉 gift 🎁 birthday 🎂 cake 🍰 medal 🎖 dart 🎯
        white_check_mark ✅ x ❌ warning ⚠ question ❓ exclamation ❗ bangbang ‼ interrobang ⁉
        no_entry_sign 🚫 rotating_light 🚨 construction 🚧 sos 🆘 ok 🆗 new 🆕 cool 🆒 top 🔝
        red_circle 🔴 arrow_up ⬆ arrow_down ⬇ arrow_left ⬅ arrow_right ➡ repeat 🔁 recycle ♻
        star ⭐ star2 🌟 zap ⚡ sunny ☀ ocean 🌊 earth_africa 🌍 earth_americas 🌎 bulb 💡 mag 🔍
        coffee ☕ tea 🍵 beer 🍺 beers 🍻 champagne 🍾 pizza 🍕 apple 🍎 eggplant 🍆 soccer ⚽
        dog 🐶 cat 🐱 bee 🐝 computer 💻 email ✉ phone ☎ link 🔗 book 📖 pencil 📝 pencil2 ✏
        mega 📣 loudspeaker 📢 moneybag 💰 gem 💎 art 🎨 notes 🎶 car 🚗 bike 🚲 house 🏠
        mouse 🐭 cow 🐮 tiger 🐯 rabbit 🐰 whale 🐳 horse 🐴 pig 🐷 calendar 📆 date 📅 train 🚋
        santa 🎅 fries 🍟 icecream 🍦 cocktail 🍸 headphones 🎧 football 🏈 basketball 🏀 tv 📺
        checkered_flag 🏁 zero 0️⃣ one 1️⃣ two 2️⃣ three 3️⃣ four 4️⃣ five 5️⃣ six 6️⃣ seven 7️⃣
        eight 8️⃣ nine 9️⃣ us 🇺🇸 gb 🇬🇧 de 🇩🇪 fr 🇫🇷 es 🇪🇸 it 🇮🇹 jp 🇯🇵 kr 🇰🇷 cn 🇨🇳 ru 🇷🇺
        """
}
