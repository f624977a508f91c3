import ArgumentParser
import Glibc

/// The flags of a command that destroys data, and that scripts run without `--execute`.
struct Confirmation: ParsableArguments {
    struct Declined: Error, CustomStringConvertible {
        var description: String { "nothing was changed, because the answer was not yes" }
    }

    @Flag(name: [.long, .customLong("yes")], help: "Do not ask for confirmation on a terminal.") var execute = false

    @Flag(help: "Only show what would be done.") var dryRun = false

    func validate() throws {
        if execute, dryRun { throw ValidationError("--execute and --dry-run exclude each other") }
    }

    /// Asks only if a person can see the question and answer it. A program that captures the output would otherwise hang.
    func require(_ question: String) throws(Declined) {
        guard !execute, !dryRun, isatty(STDIN_FILENO) == 1, isatty(STDERR_FILENO) == 1 else { return }
        Console.note("\(question) Type yes:")
        guard readLine()?.lowercased().filter({ !$0.isWhitespace }) == "yes" else { throw Declined() }
    }
}
