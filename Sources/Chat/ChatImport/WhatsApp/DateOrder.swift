import ChatText
import Foundation

/// How to read a date such as 03/04/05.
package enum DateOrder: String, CaseIterable, Sendable {
    case dayFirst = "day-first"
    case monthFirst = "month-first"
    case yearFirst = "year-first"

    /// Days since 1970 for the three numbers of a date, or nil if there is no such day.
    func day(of numbers: [Int]) -> Int? {
        let (year, month, day) =
            switch self {
            case .dayFirst: (numbers[2], numbers[1], numbers[0])
            case .monthFirst: (numbers[2], numbers[0], numbers[1])
            case .yearFirst: (numbers[0], numbers[1], numbers[2])
            }
        // WhatsApp dates from 2009, so the year tells the phone's calendar.
        switch year {
        case 9..<52: return Moment.day(year: 2000 + year, month: month, day: day)
        case 52..<100: return Moment.day(year: 2500 + year - 543, month: month, day: day)  // Thai
        case 100..<150: return Moment.day(year: year + 1911, month: month, day: day)  // Taiwan
        case 2552...: return Moment.day(year: year - 543, month: month, day: day)
        case 1387..<1500 where (1...12).contains(month) && (1...31).contains(day):
            var calendar = Calendar(identifier: year < 1430 ? .persian : .islamicUmmAlQura)
            calendar.timeZone = .gmt
            return calendar.date(from: DateComponents(year: year, month: month, day: day))
                .map { Int($0.timeIntervalSince1970) / 86400 }
        default: return Moment.day(year: year, month: month, day: day)
        }
    }

    /// The order with the fewest impossible dates, then with the fewest steps back in time. If that
    /// leaves several, the one in which the chat is shortest is a guess, or else the usual one for
    /// dates that are spelled like that of `header`.
    static func infer(from dates: [[Int]], like header: WhatsAppHeader)
        -> (order: DateOrder, isGuess: Bool)
    {
        let separator = header.shape.separator
        if "月월".unicodeScalars.contains(separator) || WhatsAppWords.impliesYearFirst(header.word),
            dates.contains(where: { yearFirst.day(of: $0) != nil })
        {
            return (.yearFirst, false)
        }
        let isAmerican = separator == "/" && ["am", "pm"].contains(header.word)
        let usual = isAmerican ? monthFirst : dayFirst
        let readings = ([usual] + allCases).distinct.map { order in
            let days = dates.compactMap(order.day)
            let stepsBack = zip(days, days.dropFirst()).count { $0 > $1 }
            let span = (days.max() ?? 0) - (days.min() ?? 0)
            return (
                order: order, days: days, faults: (dates.count - days.count, stepsBack), span: span
            )
        }
        let best = readings.min {
            ($0.faults.0, $0.faults.1, $0.span) < ($1.faults.0, $1.faults.1, $1.span)
        }
        guard let best else { return (usual, false) }
        let isGuess = readings.contains {
            $0.faults == best.faults && $0.days != best.days
                && ($0.order != .yearFirst || $0.span == best.span && mayBeginWithYear(header))
        }
        return (best.order, isGuess)
    }

    /// Whether some language puts a year of two digits first in this spelling: `24-03-14`,
    /// `24. 03. 14.` or `24/3/14 15:05`, but not `24.03.14` or `24/03/14, 15:05`.
    private static func mayBeginWithYear(_ header: WhatsAppHeader) -> Bool {
        let isChinese = header.word.unicodeScalars.contains { $0.properties.isIdeographic }
        return header.shape.separator == "-" || header.isDateSpaced || isChinese
            || header.shape.separator == "/" && !header.shape.hasComma
    }
}
