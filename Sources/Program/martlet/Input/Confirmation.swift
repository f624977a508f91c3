import ArgumentParser
import Glibc
import NodeConfig

/// The flags of a command that destroys data, and that scripts run without `--execute`.
struct Confirmation: ParsableArguments {
    struct Declined: Error, CustomStringConvertible {
        var description: String { "nothing was changed, because the answer was not yes" }
    }

    @Flag(name: [.long, .customLong("yes")], help: "Do not ask for confirmation on a terminal.") var execute = false

    @Flag(help: "Only show what would be done.") var dryRun = false

    func validate() throws { try ExecutionFlags.validate(execute: execute, dryRun: dryRun) }

    /// Docker gives a container a terminal for all three streams or for none. A redirected output must not skip a question.
    static func isTerminal(_ descriptor: Int32) -> Bool { isatty(descriptor) == 1 || Variables.ofProcess[Variables.terminal] == "true" }

    /// Whether the input is a terminal, and no flag has decided.
    var mayAsk: Bool { !execute && !dryRun && Self.isTerminal(STDIN_FILENO) }

    /// Whether a person can also see the question. A program that captures the output would otherwise hang.
    var isRequired: Bool { mayAsk && Self.isTerminal(STDERR_FILENO) }

    func require(_ question: String) throws(Declined) {
        if isRequired { try ask(question) }
    }

    func ask(_ question: String) throws(Declined) {
        Console.note("\(question) Type yes:")
        guard readLine()?.lowercased().filter({ !$0.isWhitespace }) == "yes" else { throw Declined() }
    }
}
