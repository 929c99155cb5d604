import ArgumentParser
import Foundation
import MagpieServer

/// A command that destroys or replaces data. All such commands follow one rule:
///
/// 1. ``survey()`` checks the arguments against the data, and changes nothing.
/// 2. The command says how much will go.
/// 3. It asks. Without a terminal it needs `--yes`, unless a release ran it there without one.
/// 4. ``Destruction/perform`` keeps what it replaces until the new state is whole, so that a second
///    run finishes after a kill.
protocol DestroyingCommand: AsyncParsableCommand {
    var consent: Consent { get }
    func survey() async throws -> Destruction
}

/// The options of every ``DestroyingCommand``.
struct Consent: ParsableArguments {
    @Flag(help: "Do not ask.") var yes = false
    @Flag(help: "Only say what would be lost.") var dryRun = false
}

/// What a command is about to do, as it found the data.
struct Destruction {
    /// What happens without a terminal and without `--yes`.
    enum Unattended {
        /// Nothing is changed.
        case refuses
        /// A release read the answer from standard input, so scripts may pipe it in.
        case readsAnswer
        /// A release did not ask there, so scripts rely on that.
        case proceeds
    }

    /// What will go, a sentence each, with counts. If nothing will, the command does not ask.
    var losses: [String]
    /// The question, such as "Go back?".
    var question: String
    var unattended = Unattended.refuses
    /// Whether the losses go to standard error, because standard output is JSON or a file.
    var keepsOutputClean = false
    /// Releases what the survey has opened. It runs last, whatever the answer was.
    var close: () async -> Void = {}
    var perform: () async throws -> Void
}

extension DestroyingCommand {
    func run() async throws {
        let destruction = try await survey()
        do {
            try await carryOut(destruction)
        } catch {
            await destruction.close()
            throw error
        }
        await destruction.close()
    }

    private func carryOut(_ destruction: Destruction) async throws {
        func tell(_ line: String) { destruction.keepsOutputClean ? say(line) : print(line) }
        for loss in destruction.losses { tell(loss.escaped) }
        if consent.dryRun {
            let isHarmless = destruction.losses.isEmpty
            return tell(isHarmless ? "Nothing would be deleted or replaced." : "Nothing changed.")
        }
        // Standard output may be a pipe, and the losses must be out before the question.
        fflush(nil)
        if !destruction.losses.isEmpty, !consent.yes { try ask(about: destruction) }
        try await destruction.perform()
    }

    private func ask(about destruction: Destruction) throws {
        let refusal = CommandFailure("nothing was changed; scripts can confirm with --yes")
        if isatty(STDIN_FILENO) == 0 {
            switch destruction.unattended {
            case .refuses: throw refusal
            case .proceeds: return
            case .readsAnswer: break
            }
        }
        FileHandle.standardError.show("\(destruction.question.escaped) Type yes: ")
        let answer = readLine()?.trimmingCharacters(in: .whitespacesAndNewlines).lowercased()
        // Release 0.3.0 took a "y" where it asked only on terminals.
        let isShortYes = answer == "y" && destruction.unattended == .proceeds
        guard answer == "yes" || isShortYes else { throw refusal }
    }
}
