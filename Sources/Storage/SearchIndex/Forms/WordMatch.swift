/// How the letters of a term so far compare with a word of at most 63 letters. It is the state of
/// an automaton that keeps its sets of places as bits: bit n stands for the word's first n letters.
///
/// A typo is a letter that is added, dropped, changed or swapped with its neighbour.
struct WordMatch {
    /// The longest word.
    static let lettersMax: Int = 63

    /// The bit of the whole word.
    private let end: UInt64
    /// The beginnings of the word that the term spells with no typo, at most one, and at most two.
    private var exact: UInt64 = 0b1
    private var one: UInt64 = 0b11
    private var two: UInt64 = 0b111
    /// Where those sets will stand if the next letter completes a swap.
    private var swapOne: UInt64 = 0
    private var swapTwo: UInt64 = 0
    /// Where the term ends if it stands within the word.
    private var inside: UInt64 = .max
    /// The beginnings of the word with which the term ends. The whole word's bit stays once set.
    private var around: UInt64 = 0

    /// The state before the term's first letter.
    init(letters count: Int) { end = 1 &<< UInt64(count) }

    var isSame: Bool { exact & end != 0 }
    var isWithinOneTypo: Bool { one & end != 0 }
    var isWithinTwoTypos: Bool { two & end != 0 }
    var isPartOfWord: Bool { inside != 0 }
    var holdsWord: Bool { around & end != 0 }
    /// Whether a term that begins so can be within one typo.
    var isNear: Bool { one != 0 }
    /// Once the one typo is spent, bit n says that the word's nth letter would keep the term near.
    var nextLetters: UInt64 { (one &<< 1 | swapOne &>> 1) & places }

    private var places: UInt64 { end &<< 1 &- 1 }

    /// - Parameter letter: has bit n set if the term's next letter is the word's nth, from 1.
    @inline(__always)
    mutating func read(_ letter: UInt64) {
        let (oldExact, oldOne) = (exact, one)
        exact = oldExact &<< 1 & letter
        one = step(oldOne, swapOne, letter, fewerBefore: oldExact, fewerAfter: exact)
        two = step(two, swapTwo, letter, fewerBefore: oldOne, fewerAfter: one)
        (swapOne, swapTwo) = (oldExact &<< 2 & letter, oldOne &<< 2 & letter)
        inside = inside &<< 1 & letter
        around = ((around | 1) &<< 1 & letter) | (around & end)
    }

    /// The next value of a set, from itself and from the set that allows one typo fewer.
    @inline(__always)
    private func step(
        _ set: UInt64, _ swaps: UInt64, _ letter: UInt64, fewerBefore: UInt64, fewerAfter: UInt64
    ) -> UInt64 {
        let (same, swapped) = (set &<< 1 & letter, swaps & letter &<< 1)
        let (added, changed, dropped) = (fewerBefore, fewerBefore &<< 1, fewerAfter &<< 1)
        return (same | swapped | added | changed | dropped) & places
    }
}
