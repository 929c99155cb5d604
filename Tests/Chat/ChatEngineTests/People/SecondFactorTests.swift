import ChatEngine
import ChatModel
import Testing

/// The rules that let a code count once, on whichever node it was typed.
@Suite struct SecondFactorTests {
    private let user = Make.user(1)
    private let secret = Array("a canary of a secret".utf8)
    private let wrong = CommandResult.refused(.wrongCode)
    private var world: World
    private var devices: UInt64 = 100

    init() throws {
        world = try World(accounts: 1)
        try world.run(.user(.openDevice(user: user, device: Make.device(9), name: "laptop")))
        try #require(try turnOn() == .done)
    }

    private mutating func change(_ change: SecondFactorChange) throws -> CommandResult {
        try world.run(.people(.secondFactor(user, change)))
    }

    private mutating func turnOn() throws -> CommandResult {
        try change(.turnOn(secret: secret, step: 50, spareHashes: [[1], [2]], by: Make.device(9)))
    }

    private mutating func signIn(_ proof: SecondFactorChange.Proof) throws -> CommandResult {
        devices += 1
        return try change(.signIn(proof, Make.device(devices), name: "phone"))
    }

    private mutating func signIn(step: UInt64) throws -> CommandResult {
        try signIn(.step(step, secretNumber: 1))
    }

    @Test("Turning it on signs other devices out, and no device comes without a code")
    mutating func turningOn() throws {
        let late = Command.user(.openDevice(user: user, device: Make.device(3), name: "late"))
        #expect(try world.run(late) == .refused(.codeIsMissing))
        #expect(try signIn(.hash([])) == wrong)
        #expect(try world.ask.devices(user).map(\.id) == [Make.device(9)])
    }

    @Test("A step or a spare code is taken once, and a step also uses up those before it")
    mutating func once() throws {
        #expect(try [50, 52, 52, 51].map { try signIn(step: $0) } == [wrong, .done, wrong, wrong])
        #expect(try [signIn(.hash([2])), signIn(.hash([2]))] == [.done, wrong])
        #expect(try world.ask.secondFactor.state(of: user).spareCodesLeft == 1)
        #expect(try world.ask.devices(user).count == 3)
    }

    @Test("A step from a clock that was far ahead locks nobody out")
    mutating func clockAhead() throws {
        #expect(try [1_000_000, 51].map { try signIn(step: $0) } == [.done, .done])
    }

    @Test(
        "The fifth wrong code brings a pause, each further one doubles it, and a right one ends it")
    mutating func pauses() throws {
        for _ in 0..<4 { #expect(try signIn(.hash([])) == wrong) }
        for pauseMs: Milliseconds in [30_000, 60_000, 120_000] {
            #expect(try signIn(.hash([])) == wrong)
            world.nowMs += pauseMs - 1
            #expect(try signIn(step: 51).code == .rateLimited)
            #expect(try change(.turnOff(.hash([1]))).code == .rateLimited)
            world.nowMs += 1
        }
        #expect(try [51, 51, 52].map { try signIn(step: $0) } == [.done, wrong, .done])
    }

    @Test("A new password keeps the factor, and ends the pause")
    mutating func newPassword() throws {
        for _ in 0..<5 { _ = try signIn(.hash([])) }
        try world.change(user, .setPassword(credential: [2], keeping: nil))
        #expect(try [signIn(.hash([])), signIn(step: 51)] == [wrong, .done])
    }

    @Test("A code of an earlier secret opens nothing")
    mutating func earlierSecret() throws {
        #expect(
            try [change(.turnOff(.hash([7]))), change(.turnOff(.hash([1])))] == [wrong, .done])
        #expect(try !world.holds(secret) && signIn(step: 60) == wrong)
        #expect(try [turnOn(), signIn(step: 60)] == [.done, wrong])
        #expect(try signIn(.step(60, secretNumber: 2)) == .done)
    }

    @Test("Removing the factor or deleting the account leaves no secret", arguments: [false, true])
    mutating func end(isDeletion: Bool) throws {
        #expect(world.holds(secret))
        _ = try isDeletion ? world.change(user, .delete(erasesMessages: false)) : change(.remove)
        #expect(try !world.holds(secret) && world.ask.devices(user) == [])
    }

    @Test("The rules of release 0.4.0 know no second factor")
    func earlierLevel() throws {
        var old = World()
        old.level = .third
        try old.run(.user(.createAccount(Make.account(1))))
        let commands: [PeopleCommand] = [
            .secondFactor(user, .remove), .server(.requireSecondFactor(.all)),
        ]
        #expect(
            try old.run(commands.map(Command.people)).allSatisfy { $0 == .refused(.olderNodes) })
    }
}
