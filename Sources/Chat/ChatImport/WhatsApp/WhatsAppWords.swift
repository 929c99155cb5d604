/// The words in an export's dates and in its name, in the phone's language.
enum WhatsAppWords {
    /// The hour of 24 that `hour` and the word beside it mean.
    static func hour(_ hour: Int, _ word: String) -> Int {
        if hour > 12 { return hour % 24 }
        if morning.contains(word) { return hour % 12 }
        if afternoon.contains(word) { return hour % 12 + 12 }
        if noon.contains(word) { return hour < 6 ? hour + 12 : hour }
        if night.contains(word) { return hour % 12 < 6 ? hour % 12 : hour + 12 }
        return hour
    }

    static func isTimeOfDay(_ word: String) -> Bool {
        [morning, afternoon, noon, night].contains { $0.contains(word) }
    }

    // In lower case, without dots and spaces.
    private static let morning = Set(
        listing:
            "am|vorm|morgens|vormittags|inthemorning|delamañana|delamadrugada|damanhã|damadrugada",
        "dumatin|dimattina|утра|дп|πμ|öö|fm|ap|de|dop|sa|pg|pagi|ص|صباحًا|قظ|قبلازظهر|לפנה״צ",
        "上午|凌晨|清晨|早上|午前|오전|새벽|पूर्वाह्न|सुबह|ก่อนเที่ยง")
    private static let afternoon = Set(
        listing:
            "pm|nachm|nachmittags|abends|intheafternoon|intheevening|delatarde|datarde|dusoir",
        "disera|del’après-midi|вечера|пп|μμ|ös|em|ip|du|odp|ch|ptg|sore|م|مساءً|بظ|بعدازظهر|אחה״צ",
        "下午|傍晚|午後|오후|저녁|अपराह्न|शाम|หลังเที่ยง")
    private static let noon = Set(
        listing: "mittags|noon|delmediodía|meio-dia|дня|siang",
        "中午|दोपहर")
    private static let night = Set(
        listing:
            "nachts|atnight|midnight|delanoche|danoite|meia-noite|ночи|malam",
        "晚上|半夜|午夜|밤|रात")

    /// Whether the word stands beside the time only on phones that put the year first.
    static func impliesYearFirst(_ word: String) -> Bool { koreanAndJapanese.contains(word) }

    private static let koreanAndJapanese = Set(listing: "오전|오후|새벽|저녁|밤|午前|午後")

    /// What to add to a year of an era: Japan's last two, also by their initials, and Taiwan's.
    static let eras = [("R", 2018), ("令和", 2018), ("H", 1988), ("平成", 1988), ("民國", 1911)]

    /// The name of an export, with the chat's title in one of the groups.
    static let fileName = Pattern(
        #"^(?:WhatsApp[ -](?:[Cc]hat|[Cc]hatt?) ?(?:-|with|mit|met|med)|Chat de WhatsApp con"#
            + #"|(?:Chat|Discussion) WhatsApp (?:con|avec|dengan|cu)|Conversa do WhatsApp com"#
            + #"|Чат WhatsApp [сз]|Czat WhatsApp z) (.+?)(?: ?\(\d+\))?$"#
            + #"|^(.+) ile WhatsApp Sohbeti(?: ?\(\d+\))?$"#)
}
