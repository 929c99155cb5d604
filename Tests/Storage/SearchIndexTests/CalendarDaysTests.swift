import Bytes
import Testing

@testable import SearchIndex

@Suite("Days, months and years as people write them")
struct CalendarDaysTests {
    /// 2026-12-22, a Tuesday.
    private static let today = 20_809

    private static func day(_ number: Int) -> ClosedRange<Int> { number...number }

    /// The days from one ISO date to another.
    private static func days(_ first: String, _ last: String) throws -> ClosedRange<Int> {
        let (first, last) = (CalendarDays(first, today: 0), CalendarDays(last, today: 0))
        return try #require(first).days.lowerBound...(#require(last).days.upperBound)
    }

    @Test("counts the days of the calendar")
    func calendar() throws {
        #expect(try #require(CalendarDays("1970-01-01", today: 0)).days == Self.day(0))
        #expect(try #require(CalendarDays("2000-02-29", today: 0)).days == Self.day(11_016))
        #expect(try #require(CalendarDays("2024-12-31", today: 0)).days == Self.day(20_088))
        #expect(try #require(CalendarDays("2026-12-22", today: 0)).days == Self.day(Self.today))
        let day = try #require(CalendarDays("1970-01-02", today: 0))
        #expect(day.times(offset: 3_600_000) == 82_800_000..<169_200_000)
        #expect(day.times(offset: 0) == 86_400_000..<172_800_000)
    }

    @Test(
        "reads one day in every usual form",
        arguments: [
            "2026-12-18", "2026/12/18", "2026.12.18", "18.12.2026", "18/12/2026", "12/18/2026",
            "18-12-2026", "18.12.26", "18/12/26", "12/18/26", "２０２６－１２－１８", "۱۸/۱۲/۲۰۲۶",
            "2026年12月18日", "2026년 12월 18일", "18. 12. 2026", "December 18, 2026", "18 DEC 2026",
            "dec-18-2026", "18-december-2026", "18th of December 2026", "Fri, 18 Dec 2026",
            "18. Dezember 2026", "le 18 décembre 2026", "18 de diciembre de 2026", "2026-dec-18",
            "december-18", "18-dez", "friday", "Freitag", "vendredi", "viernes",
            "18.12.", "18.12", "12/18", "18/12", "12-18",
        ])
    func oneDay(text: String) throws {
        let found = CalendarDays(text, today: Self.today)?.days
        #expect(try found == Self.days("2026-12-18", "2026-12-18"), "\(text)")
    }

    @Test(
        "reads days without noughts, months, years, and days near today",
        arguments: [
            ("2026-3-5", "2026-03-05", "2026-03-05"), ("5.3.2026", "2026-03-05", "2026-03-05"),
            ("03.04.2026", "2026-04-03", "2026-04-03"), ("5/5/2026", "2026-05-05", "2026-05-05"),
            ("2026-02", "2026-02-01", "2026-02-28"), ("2/2024", "2024-02-01", "2024-02-29"),
            ("2026", "2026-01-01", "2026-12-31"), ("march", "2026-03-01", "2026-03-31"),
            ("März", "2026-03-01", "2026-03-31"), ("août-2025", "2025-08-01", "2025-08-31"),
            ("enero 2026", "2026-01-01", "2026-01-31"), ("December", "2026-12-01", "2026-12-31"),
            ("24 december", "2025-12-24", "2025-12-24"), ("29-feb", "2024-02-29", "2024-02-29"),
            ("today", "2026-12-22", "2026-12-22"), ("HEUTE", "2026-12-22", "2026-12-22"),
            ("aujourd’hui", "2026-12-22", "2026-12-22"), ("hoy", "2026-12-22", "2026-12-22"),
            ("yesterday", "2026-12-21", "2026-12-21"), ("hier", "2026-12-21", "2026-12-21"),
            ("tuesday", "2026-12-22", "2026-12-22"), ("wed", "2026-12-16", "2026-12-16"),
        ])
    func others(text: String, first: String, last: String) throws {
        let found = CalendarDays(text, today: Self.today)?.days
        #expect(try found == Self.days(first, last), "\(text)")
    }

    @Test(
        "takes what has two readings or none for no day",
        arguments: [
            "", "-", "tomorow", "03/04/2026", "3-4-26", "2023-02-29", "31.4.2026", "1969-12-31",
            "2024-13-01", "18", "1/2/3/4", "12.18", "3/4", "31.2.", "123.4",
            "00/00/2026", "99999", "20261", "jui 2026",
            "dec dec", "2026 dec 2026", "18 december 123", "december 32", "de", "+", "x2026", "ju",
        ])
    func none(text: String) {
        #expect(CalendarDays(text, today: Self.today) == nil, "\(text)")
    }

    @Test("any text is read, and every day of four centuries in each form", arguments: 0..<8)
    func random(seed: Int) throws {
        var maker = MessageMaker(seed: UInt64(seed))
        let pieces = [
            "2026", "12", "9", "0", "-", "/", ".", " ", "dec", "mar", "de", "today", "年", "٣", "é",
            "99999999999999999999", "\u{0}", "th", "fri",
        ]
        for _ in 0..<2_000 {
            let text = (0..<maker.below(7)).map { _ in pieces[maker.below(pieces.count)] }.joined()
            let today = maker.below(150_000)
            guard let found = CalendarDays(text, today: today) else { continue }
            #expect((1...366).contains(found.days.count) && found.days.lowerBound >= 0, "\(text)")
            let times = found.times(offset: 86_400_000)
            #expect(times.lowerBound <= times.upperBound, "\(text)")
        }
        var expected = 0
        for year in 1970...2370 {
            let isLeap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)
            for (month, days) in [31, isLeap ? 29 : 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
                .enumerated()
            {
                let day = maker.below(days)
                let text = ["\(year)-\(month + 1)-\(day + 1)", "\(day + 1).\(month + 1).\(year)"]
                #expect(
                    CalendarDays(text[seed % 2], today: 0)?.days == Self.day(expected + day),
                    "\(text)")
                expected += days
            }
        }
    }
}
