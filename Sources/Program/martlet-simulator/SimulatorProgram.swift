import ArgumentParser
import Environment
import Foundation
import SimulateOptions
import Simulator

/// The program that `martlet simulate` runs. It is a separate one, so that a server neither compiles nor loads the simulator.
@main
struct SimulatorProgram: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "martlet simulate", abstract: SimulateOptions.abstract, discussion: SimulateOptions.discussion)

    @OptionGroup var options: SimulateOptions

    private static let notCaught = ExitCode(4)

    func run() throws {
        if options.mutants { return try hunt() }
        if options.keepGoing, !options.inProcess { return try runPastFailures() }
        guard options.inProcess else { return try SimulationProcess.run(Array(CommandLine.arguments.dropFirst())) }
        let range = try parseSeeds()
        let fault = try options.mutant.map(Self.parseMutant)
        let start = ContinuousClock.now
        let time = options.minutes.map { Duration.seconds($0 * 60) }
        var seed = range.lowerBound
        var events = 0
        var acknowledged = 0
        var coverage: [String: Int] = [:]
        while time.map({ ContinuousClock.now - start < $0 }) ?? (seed <= range.upperBound) {
            SimulationProcess.announce("--seeds \(seed)\(repeatedOptions)")
            do throws(Simulation.Failed) {
                let report = try options.mirror ? simulateMirror(seed) : options.growth ? simulateGrowth(seed) : simulate(seed, fault)
                events += report.events
                acknowledged += report.acknowledged
                coverage.merge(report.coverage, uniquingKeysWith: +)
                if options.hashes { print("seed \(seed): \(String(report.traceHash, radix: 16)), \(report.events) events") }
            } catch  where options.hunting {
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
        guard !options.afterFailure else { return }
        print(marks.map { "\($0) \(coverage[$0] ?? 0)" }.joined(separator: ", "))
        let totals =
            "\(seed - range.lowerBound) seeds, \(events) events, \(acknowledged) batches acknowledged, \(ContinuousClock.now - start)"
        guard let fault, !options.hunting else { return print("\(totals): all is well") }
        print(totals)
        print("No seed caught the mutant \(fault). \(Simulation.catches(fault) ? "Try more seeds." : "Only other tests show this bug.")")
        throw Self.notCaught
    }

    /// A violated invariant ends its process, so the seeds after each failure run in a new one.
    private func runPastFailures() throws {
        let range = try parseSeeds()
        let end = options.minutes.map { ContinuousClock.now + .seconds($0 * 60) }
        var failures: [(code: ExitCode, lines: [String])] = []
        var next = range.lowerBound
        while true {
            var arguments = ["--in-process", "--seeds", end == nil ? "\(next)..\(range.upperBound)" : "\(next)"]
            arguments += repeatedOptions.split(separator: " ").map(String.init)
            if let end { arguments += ["--minutes", "\(max(0, (end - .now) / .seconds(60)))"] }
            if options.trace { arguments.append("--trace") }
            if options.hashes { arguments.append("--hashes") }
            if !failures.isEmpty { arguments.append("--after-failure") }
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
        simulation.nodes = options.nodes
        simulation.hasSingleAddress = options.singleAddress
        if options.trace { simulation.printer = { print($0) } }
        let report = try simulation.run()
        return (report.traceHash, report.events, report.acknowledged, report.coverage.map { ("\($0)", $1) })
    }

    private func simulateMirror(_ seed: UInt64) throws(Simulation.Failed) -> SeedResult {
        var simulation = MirrorSimulation(seed: seed)
        simulation.nodes = options.nodes
        if options.trace { simulation.printer = { print($0) } }
        let report = try simulation.run()
        return (report.traceHash, report.events, report.acknowledged, report.coverage.map { ("\($0)", $1) })
    }

    private func simulateGrowth(_ seed: UInt64) throws(Simulation.Failed) -> SeedResult {
        var simulation = GrowthSimulation(seed: seed)
        simulation.nodes = options.nodes
        if options.trace { simulation.printer = { print($0) } }
        let report = try simulation.run()
        return (report.traceHash, report.events, report.acknowledged, report.situations.map { ("\($0)", 1) })
    }

    /// The situations that this kind of simulation counts.
    private var marks: [String] {
        if options.growth { return GrowthSimulation.Situation.allCases.map { "\($0)" } }
        return options.mirror ? MirrorCoverage.allCases.map { "\($0)" } : Coverage.allCases.map { "\($0)" }
    }

    /// The options that a command needs to repeat one seed of this run.
    private var repeatedOptions: String {
        let flags = (options.singleAddress ? " --single-address" : "") + (options.mirror ? " --mirror" : options.growth ? " --growth" : "")
        return (options.nodes.map { " --nodes \($0)" } ?? "") + (options.mutant.map { " --mutant \($0)" } ?? "") + flags
    }

    private func report(_ failed: Simulation.Failed, _ seed: UInt64) {
        if !options.trace { for line in failed.recent { print("  \(line)") } }
        print("seed \(seed): \(failed.failure.kind): \(failed.failure)")
        print("martlet simulate --seeds \(seed)\(repeatedOptions) --trace")
    }

    /// Runs each fault in a process of its own until it is caught; a broken invariant catches it, too.
    private func hunt() throws {
        var survivors = 0
        for mutant in Mutant.allCases where Simulation.catches(mutant) && !mutant.needsPatch {
            let outcome = try SimulationProcess.start(
                ["--seeds", options.seeds, "--mutant", mutant.rawValue, "--hunting", "--in-process"])
            switch outcome.status {
            case .exited(0):
                survivors += 1
                print("\(mutant): not caught by the seeds \(options.seeds)")
            case .exited: print("\(mutant): \(outcome.lastLine)")
            case .signalled: print("\(mutant): an invariant was violated; \(outcome.announced)")
            }
        }
        print(
            "\(Mutant.allCases.count(where: \.needsPatch)) more bugs are patches. In Martlet's sources, run: scripts/mutants")
        if survivors > 0 { throw ExitCode.failure }
    }

    private static func parseMutant(_ name: String) throws -> Mutant {
        guard let known = Mutant(rawValue: name) else {
            throw ValidationError("unknown mutant \(name); known: \(Mutant.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        guard known.needsPatch else { return known }
        print("The mutant \(name) is retired from this program, so no seed was run. In Martlet's sources, run: scripts/mutants \(name)")
        throw notCaught
    }

    private func parseSeeds() throws -> ClosedRange<UInt64> {
        if let one = UInt64(options.seeds) { return one...one }
        let parts = options.seeds.split(separator: ".", omittingEmptySubsequences: true)
        guard parts.count == 2, let first = UInt64(parts[0]), let last = UInt64(parts[1]), first <= last else {
            throw ValidationError("--seeds is A..B or one number, not \(options.seeds)")
        }
        return first...last
    }
}
