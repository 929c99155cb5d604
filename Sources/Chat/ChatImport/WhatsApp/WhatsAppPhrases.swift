/// What WhatsApp writes in place of a message or beside one, in the phone's language.
///
/// Only a whole phrase counts, since people use the same words. A phrase that is missing here stays
/// in the text. All are written as `plain` returns them.
enum WhatsAppPhrases {
    /// In lower case, with simple spaces, and without direction marks and the full stop.
    static func plain(_ text: String) -> String {
        guard text.utf8.count < 400 else { return "" }
        var phrase = text.visible.lowercased().split(whereSeparator: \.isWhitespace)
            .joined(separator: " ")
        if let last = phrase.last, ".。।۔".contains(last) { phrase.removeLast() }
        return phrase
    }

    static let deleted = WhatsAppKeys.deleted.union(
        Set(
            listing: "this message was deleted by an admin|you deleted this message as admin",
            "apagou esta mensagem|вы удалили это сообщение|це повідомлення було видалено",
            "ви видалили це повідомлення|usunąłeś(-ęłaś) tę wiadomość",
            "anda telah menghapus pesan ini|du raderade det här meddelandet",
            "det här meddelandet raderades|detta meddelande raderades",
            "denne meldingen ble slettet|du slettet denne meldingen|denne besked blev slettet",
            "denne besked er blevet slettet|du har slettet denne besked|tämä viesti poistettiin",
            "poistit tämän viestin|tato zpráva byla smazána|tato zpráva byla odstraněna",
            "acest mesaj a fost șters|ați șters acest mesaj|αυτό το μήνυμα διαγράφηκε",
            "لقد حذَفت هذه الرسالة|أنت حذفت هذه الرسالة|מחקת הודעה זו|این پیام حذف شده است",
            "این پیام حذف شد|شما این پیام را حذف کردید|یہ میسج حذف کر دیا گیا ہے",
            "آپ نے یہ میسج حذف کر دیا ہے|यह मैसेज डिलीट कर दिया गया है|आपने यह मैसेज डिलीट किया",
            "您已删除这条消息|您已刪除此訊息|このメッセージを削除しました|이 메시지는 삭제되었습니다"))

    /// On iOS, how long a call took follows behind a comma or a full stop.
    static let missedCalls = Set(
        listing: "missed voice call|missed video call|missed group voice call",
        "missed group video call|verpasster sprachanruf|verpasster videoanruf|llamada perdida",
        "llamada de voz perdida|videollamada perdida|appel vocal manqué|appel vidéo manqué",
        "chiamata vocale persa|videochiamata persa|chamada de voz perdida|chamada de vídeo perdida",
        "ligação de voz perdida|ligação de vídeo perdida|videochamada perdida|gemiste spraakoproep",
        "gemiste video-oproep|gemiste videooproep|gemist spraakgesprek|gemist videogesprek",
        "пропущенный аудиозвонок|пропущенный видеозвонок|пропущений аудіодзвінок",
        "пропущений відеодзвінок|cevapsız sesli arama|cevapsız görüntülü arama|missat röstsamtal",
        "missat videosamtal|tapt taleanrop|tapt videoanrop|ubesvaret taleopkald",
        "ubesvaret videoopkald|vastaamaton äänipuhelu|vastaamaton videopuhelu",
        "panggilan suara tak terjawab|panggilan video tak terjawab|שיחה קולית שלא נענתה",
        "שיחת וידאו שלא נענתה|مكالمة صوتية فائتة|مكالمة فيديو فائتة|تماس صوتی پاسخ داده نشده",
        "مسڈ وائس کال|مسڈ ویڈیو کال|未接語音通話|未接视频通话|未接语音通话|未接視像通話",
        "音声通話不在着信|ビデオ通話不在着信|부재중 전화|부재중 영상통화")
    /// People write these too, so they count only behind the mark of iOS.
    static let calls = Set(
        listing: "voice call|video call|group call|group voice call|group video call",
        "silenced voice call|silenced video call|sprachanruf|videoanruf|gruppenanruf|llamada",
        "llamada de voz|videollamada|appel vocal|appel vidéo|chiamata vocale|videochiamata",
        "chamada de voz|chamada de vídeo|ligação de voz|ligação de vídeo|spraakoproep|videooproep",
        "video-oproep|аудиозвонок|видеозвонок|sesli arama|görüntülü arama|panggilan suara",
        "panggilan video|שיחה קולית|שיחת וידאו|مكالمة صوتية|مكالمة فيديو|تماس صوتی|تماس تصویری")

    /// The first line of a poll, which WhatsApp writes in capitals.
    static let polls = Set(
        listing: "poll:|umfrage:|encuesta:|sondage:|sondage :|sondaggio:|enquete:|peiling:|опрос:",
        "anket:")

    /// In angle brackets behind the text.
    static let edited = Set(
        listing: "this message was edited|diese nachricht wurde bearbeitet|se editó este mensaje",
        "mensaje editado|mensagem editada|esta mensagem foi editada|ce message a été modifié",
        "questo messaggio è stato modificato|messaggio modificato|dit bericht is bewerkt",
        "сообщение изменено|повідомлення змінено|це повідомлення відредаговано|bu mesaj düzenlendi",
        "ta wiadomość została edytowana|pesan ini diedit|pesan ini telah diedit",
        "det här meddelandet har redigerats|denne meldingen ble redigert|tätä viestiä on muokattu",
        "denne besked blev redigeret|tato zpráva byla upravena|تم تعديل هذه الرسالة|ההודעה נערכה",
        "הודעה זו נערכה|此消息已编辑|这条消息已编辑|此訊息已編輯|訊息已編輯",
        "このメッセージは編集されました|이 메시지는 수정되었습니다")

    /// Behind a file's name on Android, before it on iOS.
    static let attached = Set(
        listing: "file attached|attached|datei angehängt|anhang|angehängt|archivo adjunto",
        "archivo adjuntado|adjunto|fichier joint|pièce jointe|file allegato|allegato",
        "arquivo anexado|ficheiro anexado|anexado|anexo|bestand bijgevoegd|bijgevoegd",
        "файл добавлен|прикреплено|файл додано|додано|załączony plik|załączono|dosya ekli|ekli",
        "eklendi|file terlampir|terlampir|fail dilampirkan|bifogad fil|bifogat|vedlagt fil|vedlagt",
        "fil vedhæftet|vedhæftet|liitetiedosto|liite|soubor byl přiložen|súbor pripojený|příloha",
        "fișier atașat|atașare|fájl csatolva|csatolva|datoteka u privitku|priloženo|arxiu adjunt",
        "adjunt|συνημμένο αρχείο|επισυνάφθηκε|tệp đính kèm|đính kèm|ไฟล์ที่แนบ|แนบ|الملف مرفق",
        "المُرفق|קובץ מצורף|מצורף|پیوست|پیوستہ فائل|پیوستہ|फाइल अटैच कर दी गई है|अटैच किया गया",
        "文件附件|附件檔案|附件|添付ファイル有り|添付ファイル|파일 첨부됨|첨부됨")

    /// In angle brackets, in place of a file that Android has not exported.
    static let mediaOmitted = Set(
        listing: "media omitted|medien ausgeschlossen|medien weggelassen|multimedia omitido",
        "archivo omitido|médias omis|fichier omis|media omessi|media omesso|mídia oculta",
        "mídia omitida|arquivo de mídia oculto|ficheiro não revelado|media weggelaten",
        "без медиафайлов|файл пропущен|медіа пропущено|pominięto multimedia|pliki pominięto",
        "medya dahil edilmedi|medya atlanmış|media tidak disertakan|media dikecualikan",
        "media utelämnat|media har utelämnats|media utelatt|uten vedlegg|medier udeladt",
        "mediefil udeladt|media jätettiin pois|media jätetty pois|média vynechány|média vynechána",
        "médiá vynechané|média elhagyva|hiányzó médiafájl|conținut media omis|media weggelaat",
        "fitxers multimèdia omesos|mitjans omesos|medijski zapis izostavljen|medij izpuščen",
        "медији су изостављени|без файл|medija praleista|meedia välja jäetud|media buraxıldı",
        "αρχείο παραλήφθηκε|εξαίρεση πολυμέσων|bỏ qua tệp phương tiện|ไฟล์สื่อถูกลบ|สื่อถูกลบ",
        "تم استبعاد الوسائط|המדיה לא נכללה|מדיה הושמטה|המדיה הושמטה|رسانه حذف شد",
        "میڈیا چھوڑ دیا گیا|मीडिया के बिना|মিডিয়া বাদ দেওয়া হয়েছে|省略多媒体文件|省略影音内容",
        "忽略多媒體檔|媒體已略去|メディアなし|メディアは含まれていません|미디어 파일 제외됨",
        "미디어 파일을 생략한 대화내용")

    /// The same on iOS, which names the kind of file. One line a language.
    static let fileOmitted = whole(
        #"(image|video|audio|sticker|gif|document|contact card|video note) omitted"#,
        #"view once (photo|video|voice message) omitted"#,
        #"(bild|video|audio|sticker|gif|dokument|videonachricht|kontaktkarte) (weg|aus)gelassen"#,
        #"(imagen|v[ií]deo|audio|sticker|gif|documento|tarjeta de contacto) omitid[oa]"#,
        #"(image|vidéo) absente|(audio|sticker|document|gif) omis|gif retiré"#,
        #"document manquant|fiche contact manquante"#,
        #"(immagine|video|audio|documento|scheda contatto) omess[oa]|sticker non incluso"#,
        #"gif esclusa|(imagem|áudio) ocultad[oa]|(figurinha|cartão do contato) omitid[oa]"#,
        #"(imagem|vídeo|ficheiro de áudio|sticker|gif|documento|contacto) não revelad[oa]"#,
        #"(afbeelding|video|audio|sticker|gif|document|visitekaartje|contactkaart) weggelaten"#,
        #"(изображение|видео|аудиофайл|gif|документ|карточка контакта) отсутствует"#,
        #"стикер не добавлен|(зображення|відео|аудіо) відсутнє|(документ|gif-анімацію) пропущено"#,
        #"(obraz|wideo|audio|dokument|plik gif) pominięt[ye]|pominięto naklejkę"#,
        #"(görüntü|video|ses|çıkartma|gif|belge|kişi kartı) dahil edilmedi"#,
        #"(gambar|video|audio|stiker|gif|dokumen|kartu kontak) tidak disertakan"#,
        #"(bild|video|ljud|sticker|gif|dokument|kontaktkort) utel?slute[nt]"#,
        #"(video|lyd|klistremerke|gif) utelatt|utelatt dokument|bilde ikke inkludert"#,
        #"(billede|video|lyd|klistermærke|gif|dokument|kontaktkort) udeladt"#,
        #"(obrázek|video|zvukový soubor|nálepka|gif|dokument|vizitka) vynechán[ao]?"#,
        #"(התמונה|סרטון הווידאו|הסרטון|קטע קול|השמע|ה?סטיקר|המדבקה|gif|ה?מסמך) הושמטה?"#,
        #"(כרטיס איש ה?קשר|ההודעה הקולית) הושמטה?|تم حذف الملصقات"#,
        #"(لم يتم إدراج|تم استبعاد) (الصورة|الفيديو|الفيديوهات|الصوت|المقاطع الصوتية|الملصق)"#,
        #"(لم يتم إدراج|تم استبعاد) (صورة gif|المستند|بطاقة جهة اتصال)"#,
        #"(تصویر|ویدیو|صدا|استیکر|gif|سند|برگ مخاطب) حذف شد"#,
        #"(ویڈیو|آڈیو|اسٹیکر|gif|دستاویز) نظرانداز|تصویر نکال دی گئی ہے"#,
        #"(圖片|圖像|照片|影片|视频|音訊|音频|貼圖|贴图|gif |文件|文档)已(略去|省略|忽略)"#,
        #"(画像|ビデオ|音声|スタンプ|gif|ドキュメント)は含まれていません"#,
        #"(이미지|비디오|오디오|gif|문서|연락처 카드) 생략됨|스티커 제외됨"#)

    /// The notices that iOS writes under a person's name without naming that person.
    static let personalNotice = whole(
        #"you (blocked|unblocked) this (contact|person|business)(\..*)?|you pinned a message"#,
        #"(you turned (on|off) disappearing messages|disappearing messages were turned o\w+).*"#,
        #"you (updated|use a default) (the message )?timer.*|you're now an admin|you were added"#,
        #"waiting for this message\..*|your security code with .+ changed(\..*)?"#,
        #"this (business|chat is with a business account) .*\. tap .*"#)

    /// The beginning of the notice that opens a chat. It stands under the name of the chat.
    static let encryptionNotice = Pattern(
        #"(?i)^(messages (and calls|to this \w+( and calls)?) are (end-to-end|now secured)"#
            + "|nachrichten und anrufe sind ende-zu-ende|los mensajes y las llamadas están cifrados"
            + "|les messages et les appels sont chiffrés"
            + "|i messaggi e le chiamate sono crittografati"
            + "|as mensagens e (as )?(chamadas|ligações) são (protegidas|encriptadas)"
            + #"|berichten en \w+ worden end-to-end|сообщения и звонки защищены"#
            + "|mesajlar ve aramalar uçtan uca|pesan dan panggilan terenkripsi"
            + "|ההודעות והשיחות מוצפנות|الرسائل والمكالمات مشفرة)")

    // Words that together show a sentence of WhatsApp's where a name is expected.
    static let noticeVerb = Pattern(
        #"\b(added|removed|changed|created|joined|left|linked|unlinked|pinned|requested|Welcome to"#
            + "|hat|hast|wurde|wurdest|bist|añadió|añadiste|cambió|cambiaste|creó|uniste|unió"
            + "|ajouté|modifié|créé|rejoint|adicionou|mudou|alterou|criou|entrou|aggiunt[oa]"
            + "|cambiato|modificato|creato|heeft|hebt|bent|добавила?|изменила?|создала?"
            + "|присоединились|menambahkan|mengubah|membuat|bergabung|ekledi|değiştirdi|katıldı"
            + #"|katıldınız|צירף|צורפת|הצטרפת|أضافك|أضاف|انضممت)\b"#)
    static let group = Pattern(
        #"\b(group|Gruppe|grupo|groupe|gruppo|groep|групп|груп|gru[pb]|ryhmä|skupin)"#
            + "|קבוצ|مجموعة|گروه|ग्रुप|群组|群組|グループ|그룹")
    static let community = Pattern(
        #"\b([Cc]ommunity|comunidad|communauté|сообществ|спільнот|komunit|toplulu[kğ]|społeczno)"#
            + "|קהיל|مجتمع|انجمن|कम्युनिटी|社群|コミュニティ|커뮤니티")
    static let topic = Pattern(
        #"\b(subject|description|Betreff|asunto|descripción|sujet|assunto|oggetto|onderwerp|тему)"#)

    private static func whole(_ alternatives: String...) -> Pattern {
        Pattern("^(?:" + alternatives.joined(separator: "|") + ")$")
    }
}
