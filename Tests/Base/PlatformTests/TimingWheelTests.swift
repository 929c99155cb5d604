import Platform
import Testing

struct TimingWheelTests {
    @Test("every entry comes up at its tick, or at the far end of the ring")
    func everyEntryComesUp() {
        var wheel = TimingWheel<UInt64>(span: 8)
        for ticks in 0...20 { wheel.arm(UInt64(ticks), at: UInt64(ticks)) }
        var came: [UInt64: Int] = [:]
        for tick in 1...8 {
            while let slot = wheel.next(upTo: UInt64(tick)) { came[slot] = tick }
        }
        for ticks in 0...20 {
            #expect(came[UInt64(ticks)] == min(max(1, ticks), 7), "entered for \(ticks)")
        }
        #expect(wheel.next(upTo: 9) == nil)
    }

    @Test("the wheel tells for which tick a timer is needed")
    func earliest() {
        var wheel = TimingWheel<Int>(span: 8)
        #expect(wheel.next(upTo: 100) == nil && wheel.earliest == nil)
        wheel.arm(1, at: 106)
        wheel.arm(2, at: 103)
        #expect(wheel.earliest == 103)
        #expect(wheel.next(upTo: 104) == 2 && wheel.earliest == 106)
        #expect(wheel.next(upTo: 500) == 1 && wheel.earliest == nil)
    }
}
