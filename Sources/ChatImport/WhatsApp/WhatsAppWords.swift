/// What WhatsApp writes in the phone's language. A phrase that is missing here stays in the text.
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
    private static let morning = set(
        "am|vorm|morgens|vormittags|inthemorning|delamañana|delamadrugada|damanhã|damadrugada",
        "dumatin|dimattina|утра|дп|πμ|öö|fm|ap|de|dop|sa|pg|pagi|ص|صباحًا|قظ|قبلازظهر|לפנה״צ",
        "上午|凌晨|清晨|早上|午前|오전|새벽|पूर्वाह्न|सुबह|ก่อนเที่ยง")
    private static let afternoon = set(
        "pm|nachm|nachmittags|abends|intheafternoon|intheevening|delatarde|datarde|dusoir|disera",
        "del’après-midi|вечера|пп|μμ|ös|em|ip|du|odp|ch|ptg|sore|م|مساءً|بظ|بعدازظهر|אחה״צ",
        "下午|傍晚|午後|오후|저녁|अपराह्न|शाम|หลังเที่ยง")
    private static let noon = set("mittags|noon|delmediodía|meio-dia|дня|siang|中午|दोपहर")
    private static let night = set(
        "nachts|atnight|midnight|delanoche|danoite|meia-noite|ночи|malam|晚上|半夜|午夜|밤|रात")

    // Whole messages, in lower case and without the full stop.
    static let deleted = set(
        "this message was deleted|you deleted this message",
        "diese nachricht wurde gelöscht|du hast diese nachricht gelöscht",
        "se eliminó este mensaje|eliminaste este mensaje|este mensaje fue eliminado",
        "ce message a été supprimé|vous avez supprimé ce message",
        "questo messaggio è stato eliminato|hai eliminato questo messaggio",
        "mensagem apagada|esta mensagem foi apagada|você apagou esta mensagem",
        "dit bericht is verwijderd|je hebt dit bericht verwijderd|u hebt dit bericht verwijderd",
        "данное сообщение удалено|вы удалили данное сообщение|це повідомлення видалено",
        "ta wiadomość została usunięta|bu mesaj silindi|bu mesajı sildiniz",
        "pesan ini telah dihapus|pesan ini dihapus|anda menghapus pesan ini",
        "تم حذف هذه الرسالة|لقد حذفت هذه الرسالة|הודעה זו נמחקה|מחקת את ההודעה הזו",
        "这条消息已被删除|此訊息已刪除|このメッセージは削除されました|삭제된 메시지입니다")
    static let calls = set(
        "missed voice call|missed video call|missed group voice call|missed group video call",
        "verpasster sprachanruf|verpasster videoanruf|llamada perdida|videollamada perdida",
        "appel vocal manqué|appel vidéo manqué|chiamata vocale persa|videochiamata persa",
        "chamada de voz perdida|chamada de vídeo perdida|gemiste spraakoproep",
        "пропущенный аудиозвонок|пропущенный видеозвонок")
    static let mediaWithoutMark = set(
        "image omitted|video omitted|audio omitted|sticker omitted|gif omitted|document omitted")
    /// The first sentence of a chat, which is a notice even if an editor has removed its mark.
    static let encryptionNotices = [
        "messages and calls are end-to-end encrypted.",
        "nachrichten und anrufe sind ende-zu-ende-verschlüsselt.",
    ]
    /// The first line of a poll.
    static let polls = set(
        "poll:|umfrage:|encuesta:|sondage:|sondage :|sondaggio:|enquete:|peiling:|опрос:|anket:")

    // Parts of phrases that brackets or a direction mark have already shown to be WhatsApp's.
    static let omitted = Pattern(
        "(?i)omitted|weggelassen|ausgeschlossen|omitid|omis|absent|manquant|omess|ocult|weggelaten"
            + "|m[eé]di[ae]|mídia|medya|медиа|медіа|отсутствует|опущен|pominięt|dahil edilmedi"
            + "|disertakan|utelämna|udeladt|utelatt|vynech|الوسائط|استبعاد|המדיה|הושמט|לא נכלל"
            + "|省略|略去|忽略|メディア|미디어|생략|मीडिया")
    static let edited = Pattern(
        "(?i)edited|bearbeitet|editó|editad|modifi|bewerkt|изменено|змінено|відредаг|edytowan"
            + "|düzenlendi|diedit|redigera|redigere|muokat|upraven|تعديل|נערכה|编辑|編輯|編集|수정")
    static let call = Pattern(
        #"(?i)(?:\bcall|anruf|llamada|\bappel|chiamata|chamada|ligação|oproep|звонок)\b"#)
    static let attached = Pattern(
        "(?i)attached|angehängt|anhang|adjunto|joint|allegato|anex|bijgevoegd|добавлен|прикреплен"
            + "|załącz|ekli|terlampir|مرفق|מצורף|附件|添付|첨부")

    /// The name of an export, with the chat's title in one of the groups.
    static let fileName = Pattern(
        #"^(?:WhatsApp[ -](?:[Cc]hat|[Cc]hatt?) ?(?:-|with|mit|met|med)|Chat de WhatsApp con"#
            + #"|(?:Chat|Discussion) WhatsApp (?:con|avec|dengan|cu)|Conversa do WhatsApp com"#
            + #"|Чат WhatsApp [сз]|Czat WhatsApp z) (.+?)(?: ?\(\d+\))?$"#
            + #"|^(.+) ile WhatsApp Sohbeti(?: ?\(\d+\))?$"#)

    private static func set(_ lines: String...) -> Set<String> {
        Set(lines.flatMap { $0.parts(separatedBy: "|") })
    }
}
