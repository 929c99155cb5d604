extension Reaction {
    /// A text as the emoji that it is, nil when it is none or several. Keyboards leave out some of
    /// the marks for pictures (U+FE0F): however an emoji was typed, it is the same reaction.
    package static func emoji(_ text: String) -> String? {
        let scalars = text.unicodeScalars.filter { $0 != pictureMark }
        guard text.utf8.count <= bytesMax, text.count == 1, let first = scalars.first,
            first.properties.isEmoji, !first.properties.isEmojiModifier,
            // Digits are letters until they have a keycap.
            !first.isASCII || scalars.last == keycap,
            scalars.last != joiner, scalars.allSatisfy(isPart)
        else { return nil }
        var emoji = String.UnicodeScalarView()
        for (scalar, next) in zip(scalars, scalars.dropFirst().map(Optional.some) + [nil]) {
            emoji.append(scalar)
            let isToned = next?.properties.isEmojiModifier ?? false
            if scalar.properties.isEmoji, !scalar.properties.isEmojiPresentation, !isToned {
                emoji.append(pictureMark)
            }
        }
        let result = String(emoji)
        return result.utf8.count <= bytesMax ? result : nil
    }

    private static let pictureMark: Unicode.Scalar = "\u{FE0F}"
    private static let joiner: Unicode.Scalar = "\u{200D}"
    private static let keycap: Unicode.Scalar = "\u{20E3}"

    /// Emoji are made of emoji, joiners, keycaps and the tags of flags.
    private static func isPart(_ scalar: Unicode.Scalar) -> Bool {
        scalar.properties.isEmoji || scalar == joiner || scalar == keycap
            || (0xE0020...0xE007F).contains(scalar.value)
    }
}
