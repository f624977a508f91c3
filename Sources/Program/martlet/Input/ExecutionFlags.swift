import ArgumentParser

/// The flags of a command that is a dry run by default. A command that acts by default has ``Confirmation``, with the same two flags.
struct ExecutionFlags: ParsableArguments {
    @Flag(help: "Apply the changes.") var execute = false

    @Flag(help: "Only show what would be done: the default.") var dryRun = false

    func validate() throws { try Self.validate(execute: execute, dryRun: dryRun) }

    static func validate(execute: Bool, dryRun: Bool) throws {
        if execute, dryRun { throw ValidationError("--execute and --dry-run exclude each other") }
    }
}
