/// The words that people add when they ask in a sentence, and that say little about the message.
/// Only a ``Suggester`` drops them; a search looks for them like for any other word.
enum FillerWords {
    /// Whether a typed word is one in some of these languages. In a language without a list, words
    /// of one or two letters are.
    static func contains(_ typed: String, _ languages: [String]) -> Bool {
        let word = String(typed.lowercased().filter(\.isLetter))
        guard !word.isEmpty, !typed.contains(where: \.isNumber) else { return false }
        return languages.contains {
            lists[$0]?.contains(word) ?? (word.count <= 2 && word.allSatisfy(\.isCased))
        }
    }

    private static let lists: [String: Set<String>] = [
        "en": """
        a about an and any are as at be been but by can could did do does for from had has have he \
        her his how i if in is it its me my of on or our please she should so some that the their \
        them there they this to us was we were what whats when where wheres which who why will \
        with would you your
        """,
        "de": """
        aber als am an auch auf aus bei bitte das dass dem den der des die du ein eine einem einen \
        einer er es für haben hat ich im in ist mein meine mit nach noch oder sie sind über um und \
        uns unser unsere vom von wann war warum was wegen welche wer wie wir wird wo zu zum zur
        """,
        "fr": """
        à a au aux avec ce ces cest cette comment dans de des du elle en est et il je la le les ma \
        mes mon notre nous on ou où par pour pourquoi quand que quel quelle qui quoi sa ses son \
        sont sur tu un une vous
        """,
        "es": """
        a al como cómo con cuál cuando cuándo de del donde dónde el en es esa ese esta está este \
        hay la las lo los me mi nuestra nuestro o para por que qué quién se sobre son su un una y
        """,
        "it": """
        a al alla che chi come con cosa da dei del della di dove e è gli i il in la le lo mia mio \
        nel nella o per perché quando sono su sul un una
        """,
        "pt": """
        a ao as com como da das de do dos e é em está meu minha na no o onde os ou para por qual \
        quando que quem sobre um uma
        """,
        "nl": """
        aan bij dat de die dit een en er het hoe ik in is je met mijn naar of om ons onze op over \
        te van voor waar wanneer was wat we wie zijn
        """,
        "ru": """
        а без был была было в во вы где для до за и из или к как какой когда кто ли мне мой мы на \
        наш о об он она от по почему про с со ты у что это я
        """,
    ].mapValues { Set($0.split(separator: " ").map(String.init)) }
}
