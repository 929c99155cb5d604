/// Emoji and their codes in Slack and Mattermost, such as `tada` or `+1::skin-tone-3`.
package enum Emoji {
    /// Nil for a workspace's own emoji, and for rare ones.
    package static func named(_ code: String) -> String? {
        guard code.utf8.count <= 100 else { return nil }
        let code = key(code)
        if let emoji = table[code] ?? table[code + "_face"] { return qualified(emoji) }
        if code.begins(with: "flag_"), code.utf8.count == 7 {
            let letters = code.utf8.suffix(2).filter { (0x61...0x7A).contains($0) }
            let signs = letters.compactMap {
                Unicode.Scalar(flagLetters.lowerBound + UInt32($0) - 0x61)
            }
            return signs.count == 2 ? String(String.UnicodeScalarView(signs)) : nil
        }
        for (suffix, tone) in toneSuffixes where code.hasSuffix(suffix) {
            guard let base = table[String(code.dropLast(suffix.count))]?.unicodeScalars,
                let first = base.first, first.properties.isEmojiModifierBase
            else { continue }
            return String(first) + tone + String(base.dropFirst())
        }
        return nil
    }

    /// Slack's usual code; for a rare emoji, its name in Unicode. `named` knows each result. Nil
    /// for most sequences of several emoji, and for what is no emoji.
    package static func name(of emoji: String) -> String? {
        var scalars = bare(emoji)
        var tone = ""
        if scalars.count > 1, tones.contains(scalars[1]),
            Unicode.Scalar(scalars[0])?.properties.isEmojiModifierBase == true
        {
            tone = "::skin-tone-\(scalars.remove(at: 1) - tones.lowerBound + 2)"
        }
        if let name = names[scalars] { return name + tone }
        guard scalars.count == 2, scalars.allSatisfy(flagLetters.contains) else { return nil }
        let letters = scalars.map { UInt8($0 - flagLetters.lowerBound + 0x61) }
        return "flag-" + String(decoding: letters, as: UTF8.self)
    }

    /// With the selector that makes ❤ a red heart, as keyboards write it. Telegram leaves it out.
    package static func qualified(_ emoji: String) -> String {
        guard emoji.unicodeScalars.count == 1, let only = emoji.unicodeScalars.first?.properties,
            only.isEmoji, !only.isEmojiPresentation
        else { return emoji }
        return emoji + "\u{FE0F}"
    }

    /// From code points as Slack writes them, such as `1f44d-1f3fb`. Nil unless they are one emoji.
    static func numbered(_ code: String) -> String? {
        guard code.utf8.count <= 100 else { return nil }
        let numbers = code.parts(separatedBy: "-")
        let signs = numbers.compactMap { UInt32($0, radix: 16).flatMap { Unicode.Scalar($0) } }
        let emoji = String(String.UnicodeScalarView(signs))
        guard signs.count == numbers.count, emoji.count == 1, let first = signs.first,
            first.properties.isEmoji, !first.isASCII
        else { return nil }
        return qualified(emoji)
    }

    private static let flagLetters: ClosedRange<UInt32> = 0x1F1E6...0x1F1FF
    private static let tones: ClosedRange<UInt32> = 0x1F3FB...0x1F3FF

    /// Slack numbers the tones from 2, and Mattermost names them.
    private static let toneSuffixes = zip(
        ["light", "medium_light", "medium", "medium_dark", "dark"], tones
    )
    .flatMap { name, value -> [(String, String)] in
        let tone = Unicode.Scalar(value).map(String.init) ?? ""
        return [
            ("::skin_tone_\(value - tones.lowerBound + 2)", tone), ("_\(name)_skin_tone", tone),
        ]
    }

    /// Codes differ in their hyphens and underscores from program to program.
    private static func key(_ code: String) -> String {
        String(decoding: code.utf8.map { $0 == 0x2D || $0 == 0x20 ? 0x5F : $0 }, as: UTF8.self)
    }

    private static func bare(_ emoji: String) -> [UInt32] {
        emoji.unicodeScalars.map(\.value).filter { $0 != 0xFE0F }
    }

    /// Most codes are the character's name in Unicode.
    private static let unicodeNames = [0x203C...0x3299, 0x1F000...0x1FAFF].joined()
        .compactMap { (value: UInt32) -> (code: String, emoji: String)? in
            guard let scalar = Unicode.Scalar(value), scalar.properties.isEmoji,
                let name = scalar.properties.name
            else { return nil }
            return (key(name.lowercased()), String(scalar))
        }

    private static let table = Dictionary(
        (unicodeNames + pairs(in: usual) + pairs(in: synonyms)).map { (key($0.code), $0.emoji) }
    ) { _, last in last }

    /// A name in Unicode may be the code of another emoji: `dog` is 🐶, and 🐕 is `dog2`.
    private static let names = Dictionary(
        (unicodeNames + pairs(in: usual)).filter { table[key($0.code)] == $0.emoji }
            .map { (bare($0.emoji), $0.code) }
    ) { _, last in last }

    private static func pairs(in list: String) -> [(code: String, emoji: String)] {
        let words = list.unicodeScalars.split { $0 == " " || $0 == "\n" }.map(String.init)
        return stride(from: 1, to: words.count, by: 2).map { (words[$0 - 1], words[$0]) }
    }

    /// The common emoji whose usual code is not their name in Unicode.
    private static let usual = """
        +1 👍 -1 👎 ok_hand 👌 clap 👏 wave 👋 pray 🙏 raised_hands 🙌 muscle 💪 v ✌ hand ✋ fist ✊
        facepunch 👊 point_up ☝ point_up_2 👆 point_down 👇 point_left 👈 point_right 👉
        crossed_fingers 🤞 the_horns 🤘 open_hands 👐 spock-hand 🖖 man-facepalming 🤦‍♂️
        woman-facepalming 🤦‍♀️ man-shrugging 🤷‍♂️ woman-shrugging 🤷‍♀️ raising_hand 🙋 bow 🙇
        ok_woman 🙆 no_good 🙅 smile 😄 smiley 😃 grin 😁 laughing 😆 sweat_smile 😅 joy 😂 wink 😉
        blush 😊 innocent 😇 heart_eyes 😍 kissing_heart 😘 yum 😋 relaxed ☺ stuck_out_tongue 😛
        stuck_out_tongue_winking_eye 😜 stuck_out_tongue_closed_eyes 😝 sunglasses 😎 smirk 😏
        cry 😢 sob 😭 scream 😱 rage 😡 triumph 😤 sweat 😓 cold_sweat 😰 open_mouth 😮 no_mouth 😶
        mask 😷 persevere 😣 disappointed_relieved 😥 star-struck 🤩 partying_face 🥳
        exploding_head 🤯 zany_face 🤪 pleading_face 🥺 woozy_face 🥴 hot_face 🥵 cold_face 🥶
        shushing_face 🤫 face_vomiting 🤮 smiling_face_with_3_hearts 🥰
        face_with_raised_eyebrow 🤨 face_with_hand_over_mouth 🤭 smiling_imp 😈 see_no_evil 🙈
        hear_no_evil 🙉 speak_no_evil 🙊 hankey 💩 alien 👽 heart ❤ hearts ♥ heartbeat 💓
        heartpulse 💗 gift_heart 💝 cupid 💘 kiss 💋 100 💯 boom 💥 zzz 💤 dash 💨 sweat_drops 💦
        dizzy 💫 tada 🎉 gift 🎁 birthday 🎂 cake 🍰 medal 🎖 dart 🎯 white_check_mark ✅ x ❌
        warning ⚠ question ❓ exclamation ❗ bangbang ‼ interrobang ⁉ no_entry_sign 🚫
        rotating_light 🚨 construction 🚧 sos 🆘 ok 🆗 new 🆕 cool 🆒 top 🔝 red_circle 🔴
        arrow_up ⬆ arrow_down ⬇ arrow_left ⬅ arrow_right ➡ repeat 🔁 recycle ♻ star ⭐ star2 🌟
        zap ⚡ sunny ☀ ocean 🌊 earth_africa 🌍 earth_americas 🌎 bulb 💡 mag 🔍 coffee ☕ tea 🍵
        beer 🍺 beers 🍻 champagne 🍾 pizza 🍕 apple 🍎 eggplant 🍆 soccer ⚽ dog 🐶 cat 🐱 bee 🐝
        computer 💻 email ✉ phone ☎ link 🔗 book 📖 pencil2 ✏ mega 📣 loudspeaker 📢 moneybag 💰
        gem 💎 art 🎨 notes 🎶 car 🚗 bike 🚲 house 🏠 mouse 🐭 cow 🐮 tiger 🐯 rabbit 🐰 whale 🐳
        horse 🐴 pig 🐷 calendar 📆 date 📅 train 🚋 santa 🎅 fries 🍟 icecream 🍦 cocktail 🍸
        headphones 🎧 football 🏈 basketball 🏀 tv 📺 checkered_flag 🏁 zero 0️⃣ one 1️⃣ two 2️⃣
        three 3️⃣ four 4️⃣ five 5️⃣ six 6️⃣ seven 7️⃣ eight 8️⃣ nine 9️⃣ us 🇺🇸 gb 🇬🇧 de 🇩🇪
        fr 🇫🇷 es 🇪🇸 it 🇮🇹 jp 🇯🇵 kr 🇰🇷 cn 🇨🇳 ru 🇷🇺 grinning 😀 kissing 😗 expressionless 😑
        unamused 😒 grimacing 😬 relieved 😌 pensive 😔 sleepy 😪 sleeping 😴 confused 😕 worried 😟
        hushed 😯 astonished 😲 flushed 😳 anguished 😧 fearful 😨 confounded 😖 disappointed 😞
        weary 😩 angry 😠 frowning 😦 ladybug 🐞 truck 🚚 office 🏢 hourglass_flowing_sand ⏳
        unlock 🔓 mute 🔇 loud_sound 🔊 no_bell 🔕 iphone 📱 mag_right 🔎 scissors ✂ dollar 💵
        mailbox 📫 traffic_light 🚥 partly_sunny ⛅ rain_cloud 🌧 arrows_clockwise 🔃
        arrows_counterclockwise 🔄 arrow_forward ▶ arrow_backward ◀ fast_forward ⏩ rewind ⏪
        grey_question ❔ grey_exclamation ❕ black_circle ⚫ white_circle ⚪
        small_red_triangle 🔺 small_red_triangle_down 🔻 o ⭕ up 🆙 soon 🔜 free 🆓 tm ™
        copyright © registered ® dog2 🐕 cat2 🐈 mouse2 🐁 cow2 🐄 tiger2 🐅 rabbit2 🐇 whale2 🐋
        racehorse 🐎 pig2 🐖 train2 🚆 couplekiss 💏
        """

    private static let synonyms = """
        thumbsup 👍 thumbsdown 👎 punch 👊 metal 🤘 facepalm 🤦 running 🏃 satisfied 😆 rofl 🤣
        simple_smile 🙂 roll_eyes 🙄 hugs 🤗 poop 💩 pencil 📝
        """
}
