import ArgumentParser
import Foundation

/// Runs this program in a child process. A violated invariant terminates that process, and is then reported like any other failure.
enum SimulationProcess {
    private static let mark = "\u{1}"

    /// Called in the child: sends the arguments of the next run to the parent, which does not print them.
    static func announce(_ arguments: String) {
        FileHandle.standardOutput.write(Data((mark + arguments + "\n").utf8))
    }

    enum Status {
        case exited(Int32)
        case signalled(Int32)
    }

    struct Outcome {
        var status: Status
        /// The arguments that the child announced last. They reproduce its last run.
        var announced = ""
        var lastLine = ""

        /// The seed that ran last; nil if none began.
        var seed: UInt64? { announced.split(separator: " ").dropFirst().first.flatMap { UInt64($0) } }

        /// nil for success, and 3 after a signal.
        var exitCode: ExitCode? {
            switch status {
            case .exited(0): nil
            case .exited(let code): ExitCode(code)
            case .signalled: ExitCode(3)
            }
        }

        /// The report that a process could not print because a signal ended it.
        var violation: [String] {
            guard case .signalled(let signal) = status else { return [] }
            return ["an invariant was violated (signal \(signal))", "martlet simulate \(announced) --trace"]
        }
    }

    /// Runs the child with these arguments, prints its output and exits with its exit code, or with 3 if a signal ended it.
    static func run(_ arguments: [String]) throws {
        let outcome = try start(arguments + ["--in-process"]) { print($0) }
        for line in outcome.violation { print(line) }
        if let code = outcome.exitCode { throw code }
    }

    /// Runs the child with these arguments until it exits.
    static func start(_ arguments: [String], show: (String) -> Void = { _ in }) throws -> Outcome {
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/proc/self/exe").resolvingSymlinksInPath()
        process.arguments = arguments
        let pipe = Pipe()
        process.standardOutput = pipe
        try process.run()
        var outcome = Outcome(status: .exited(0))
        var rest = Data()
        while true {
            let data = pipe.fileHandleForReading.availableData
            if data.isEmpty { break }
            rest += data
            while let end = rest.firstIndex(of: UInt8(ascii: "\n")) {
                let line = String(decoding: rest[..<end], as: UTF8.self)
                rest = Data(rest[rest.index(after: end)...])
                if line.hasPrefix(mark) {
                    outcome.announced = String(line.dropFirst(mark.count))
                } else {
                    outcome.lastLine = line
                    show(line)
                }
            }
        }
        process.waitUntilExit()
        outcome.status =
            process.terminationReason == .exit ? .exited(process.terminationStatus) : .signalled(process.terminationStatus)
        return outcome
    }
}
