import ArgumentParser
import Environment
import Foundation
import Simulator

struct Simulate: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Simulate clusters, each from a seed, and check their correctness.",
        discussion: """
            Runs the same node code as `martlet serve` on simulated clocks, disks and networks, with faults chosen by the seed. Exit \
            codes: 0 all is well, 1 data was lost or a response was wrong, 2 something did not recover, 3 a node stopped \
            unexpectedly, 4 no seed caught the bug of --mutant. The last line of a failure is the command that reproduces it.

            EXAMPLES
              martlet simulate --seeds 1..100
              martlet simulate --seeds 42 --trace
              martlet simulate --seeds 1..5000 --keep-going
              martlet simulate --mirror --seeds 1..100
            """)

    @Option(help: "Seeds: A..B, or one.")
    var seeds = "1..100"

    @Option(help: "Continue with further seeds for this many minutes.")
    var minutes: Double?

    @Option(help: "Nodes per cluster. Default: chosen by the seed.")
    var nodes: Int?

    @Option(help: "A known bug to switch on, to check that the simulation catches it.")
    var mutant: String?

    @Flag(help: "Continue after a failing seed, and list all failures at the end. The exit code is that of the first.")
    var keepGoing = false

    @Flag(help: "Send the clients through a single-address listener, to random nodes. Default: in one seed in thirteen.")
    var singleAddress = false

    @Flag(help: "Simulate two clusters with a mirror: cut-overs, going back, reversals, failovers and failing sources.")
    var mirror = false

    @Flag(help: "Print everything that happens.")
    var trace = false

    @Flag(help: "Print a line for each seed, with the hash of its trace.")
    var hashes = false

    @Flag(help: "Switch on each known bug in turn, and report which seed catches it.")
    var mutants = false

    @Flag(help: .hidden)
    var hunting = false

    @Flag(help: .hidden)
    var inProcess = false

    /// An earlier seed has failed in another process, so this one prints no verdict.
    @Flag(help: .hidden)
    var afterFailure = false

    private static let notCaught = ExitCode(4)

    func validate() throws {
        guard mirror, mutant != nil || mutants || singleAddress else { return }
        throw ValidationError("--mirror cannot be combined with --mutant, --mutants or --single-address")
    }

    func run() throws {
        if mutants { return try hunt() }
        if keepGoing, !inProcess { return try runPastFailures() }
        guard inProcess else { return try SimulationProcess.run(Array(CommandLine.arguments.dropFirst())) }
        let range = try parseSeeds()
        let fault = try mutant.map(Self.parseMutant)
        let start = ContinuousClock.now
        let time = minutes.map { Duration.seconds($0 * 60) }
        var seed = range.lowerBound
        var events = 0
        var acknowledged = 0
        var coverage: [String: Int] = [:]
        while time.map({ ContinuousClock.now - start < $0 }) ?? (seed <= range.upperBound) {
            SimulationProcess.announce("--seeds \(seed)\(options)")
            do throws(Simulation.Failed) {
                let report = try mirror ? simulateMirror(seed) : simulate(seed, fault)
                events += report.events
                acknowledged += report.acknowledged
                coverage.merge(report.coverage, uniquingKeysWith: +)
                if hashes { print("seed \(seed): \(String(report.traceHash, radix: 16)), \(report.events) events") }
            } catch  where hunting {
                // A liveness failure does not count as catching the fault: the injected failures alone can stall a cluster.
                if error.failure.kind != .liveness {
                    print("seed \(seed): \(error.failure)")
                    throw ExitCode.failure
                }
            } catch {
                report(error, seed)
                throw ExitCode(error.failure.kind.rawValue)
            }
            seed += 1
        }
        guard !afterFailure else { return }
        let marks = mirror ? MirrorCoverage.allCases.map { "\($0)" } : Coverage.allCases.map { "\($0)" }
        print(marks.map { "\($0) \(coverage[$0] ?? 0)" }.joined(separator: ", "))
        let totals =
            "\(seed - range.lowerBound) seeds, \(events) events, \(acknowledged) batches acknowledged, \(ContinuousClock.now - start)"
        guard let fault, !hunting else { return print("\(totals): all is well") }
        print(totals)
        print("No seed caught the mutant \(fault). \(Simulation.catches(fault) ? "Try more seeds." : "Only other tests show this bug.")")
        throw Self.notCaught
    }

    /// A violated invariant ends its process, so the seeds after each failure run in a new one.
    private func runPastFailures() throws {
        let range = try parseSeeds()
        let end = minutes.map { ContinuousClock.now + .seconds($0 * 60) }
        var failures: [(code: ExitCode, lines: [String])] = []
        var next = range.lowerBound
        while true {
            var arguments = ["simulate", "--in-process", "--seeds", end == nil ? "\(next)..\(range.upperBound)" : "\(next)"]
            arguments += options.split(separator: " ").map(String.init)
            if let end { arguments += ["--minutes", "\(max(0, (end - .now) / .seconds(60)))"] }
            arguments += [("--trace", trace), ("--hashes", hashes), ("--after-failure", !failures.isEmpty)].filter(\.1).map(\.0)
            var lastLines: [String] = []
            let outcome = try SimulationProcess.start(arguments) { line in
                print(line)
                lastLines = lastLines.suffix(1) + [line]
            }
            guard let code = outcome.exitCode else { break }
            guard code != Self.notCaught, let seed = outcome.seed else { throw code }
            if case .signalled = outcome.status {
                lastLines = outcome.violation
                for line in lastLines { print(line) }
            }
            failures.append((code, lastLines))
            guard seed < (end == nil ? range.upperBound : .max) else { break }
            next = seed + 1
        }
        guard let first = failures.first else { return }
        print("\(failures.count) \(failures.count == 1 ? "seed" : "seeds") failed:")
        for line in failures.flatMap(\.lines) { print(line) }
        throw first.code
    }

    private typealias SeedResult = (traceHash: UInt64, events: Int, acknowledged: Int, coverage: [(String, Int)])

    private func simulate(_ seed: UInt64, _ fault: Mutant?) throws(Simulation.Failed) -> SeedResult {
        var simulation = Simulation(seed: seed)
        simulation.mutant = fault
        simulation.nodes = nodes
        simulation.hasSingleAddress = singleAddress
        if trace { simulation.printer = { print($0) } }
        let report = try simulation.run()
        return (report.traceHash, report.events, report.acknowledged, report.coverage.map { ("\($0)", $1) })
    }

    private func simulateMirror(_ seed: UInt64) throws(Simulation.Failed) -> SeedResult {
        var simulation = MirrorSimulation(seed: seed)
        simulation.nodes = nodes
        if trace { simulation.printer = { print($0) } }
        let report = try simulation.run()
        return (report.traceHash, report.events, report.acknowledged, report.coverage.map { ("\($0)", $1) })
    }

    private var options: String {
        let flags = (singleAddress ? " --single-address" : "") + (mirror ? " --mirror" : "")
        return (nodes.map { " --nodes \($0)" } ?? "") + (mutant.map { " --mutant \($0)" } ?? "") + flags
    }

    private func report(_ failed: Simulation.Failed, _ seed: UInt64) {
        if !trace { for line in failed.recent { print("  \(line)") } }
        print("seed \(seed): \(failed.failure.kind): \(failed.failure)")
        print("martlet simulate --seeds \(seed)\(options) --trace")
    }

    /// Runs each fault in a process of its own until it is caught; a broken invariant catches it, too.
    private func hunt() throws {
        var survivors = 0
        for mutant in Mutant.allCases where Simulation.catches(mutant) {
            let outcome = try SimulationProcess.start(
                ["simulate", "--seeds", seeds, "--mutant", mutant.rawValue, "--hunting", "--in-process"])
            switch outcome.status {
            case .exited(0):
                survivors += 1
                print("\(mutant): not caught by the seeds \(seeds)")
            case .exited: print("\(mutant): \(outcome.lastLine)")
            case .signalled: print("\(mutant): an invariant was violated; \(outcome.announced)")
            }
        }
        if survivors > 0 { throw ExitCode.failure }
    }

    private static func parseMutant(_ name: String) throws -> Mutant {
        if let known = Mutant(rawValue: name) { return known }
        guard let suite = RetiredMutants.suite(replacing: name) else {
            throw ValidationError("unknown mutant \(name); known: \(Mutant.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        print("The mutant \(name) is retired, so no seed was run. The scripted tests in \(suite) cover its bug.")
        throw notCaught
    }

    private func parseSeeds() throws -> ClosedRange<UInt64> {
        if let one = UInt64(seeds) { return one...one }
        let parts = seeds.split(separator: ".", omittingEmptySubsequences: true)
        guard parts.count == 2, let first = UInt64(parts[0]), let last = UInt64(parts[1]), first <= last else {
            throw ValidationError("--seeds is A..B or one number, not \(seeds)")
        }
        return first...last
    }
}
