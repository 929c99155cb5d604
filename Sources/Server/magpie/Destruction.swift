import ArgumentParser
import Foundation
import MagpieServer

/// A command that destroys or replaces data. All such commands follow one rule:
///
/// 1. ``survey()`` checks the arguments against the data, and changes nothing.
/// 2. The command says how much will go.
/// 3. It asks. Without a terminal it needs `--yes`, unless it erases and replaces no data.
/// 4. ``Destruction/perform`` keeps what it replaces until the new state is whole, so that a second
///    run finishes after a kill.
protocol DestroyingCommand: AsyncParsableCommand {
    var consent: Consent { get }
    func survey() async throws -> Destruction
}

/// The options of every ``DestroyingCommand``.
struct Consent: ParsableArguments {
    @Flag(help: "Do not ask. A script needs this to erase or replace data.") var yes = false
    @Flag(help: "Only show what would be lost.") var dryRun = false
}

/// What a command is about to do, as it found the data.
struct Destruction {
    /// What will go, a sentence each, with counts. If nothing will, the command does not ask.
    var losses: [String]
    /// The question, such as "Go back?".
    var question: String
    /// False for a command that only withdraws access, or interrupts the service. A script needs
    /// no `--yes` for that, since its failure would leave open what was to be closed.
    var destroysData: Bool = true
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
            if destruction.destroysData { throw refusal }
            return
        }
        FileHandle.standardError.show("\(destruction.question.escaped) Type yes: ")
        let answer = readLine()?.trimmingCharacters(in: .whitespacesAndNewlines).lowercased()
        guard answer == "yes" else { throw refusal }
    }
}
