/// One simulated run of two clusters with a link. The seed chooses the scenario, the clusters and the faults.
package struct MirrorSimulation: Sendable {
    package var seed: UInt64
    /// The number of nodes of each cluster; nil lets the seed decide.
    package var nodes: Int?
    /// Receives every line of the trace.
    package var printer: (@Sendable (String) -> Void)?

    package init(seed: UInt64) { self.seed = seed }

    /// The result of a successful run.
    package struct Summary: Sendable {
        package var traceHash: UInt64
        package var events: Int
        /// Batches acknowledged to the applications.
        package var acknowledged: Int
        package var coverage: [MirrorCoverage: Int]
    }

    package func run() throws(Simulation.Failed) -> Summary {
        let trace = Trace(printer: printer)
        let pair = ClusterPair(MirrorProfile(seed: seed, nodes: nodes), trace: trace)
        defer { pair.end() }
        do throws(SimulationFailure) {
            try pair.profile.scenario.run(on: pair)
        } catch {
            let failure = SimulationFailure(error.kind, "\(pair.profile.scenario): \(error)")
            throw Simulation.Failed(failure: failure, traceHash: trace.hash, recent: trace.recent)
        }
        return Summary(traceHash: trace.hash, events: pair.eventCount, acknowledged: pair.history.batchCount, coverage: pair.coverage)
    }
}

/// A situation that a ``MirrorSimulation`` has reached.
package enum MirrorCoverage: Hashable, Sendable, CaseIterable, CustomStringConvertible {
    case fault(FaultSite, MirrorStep)
    case reached(Situation)
    case drill(DrillCoverage)

    package enum Situation: CaseIterable, Sendable {
        case writeForwarded
        /// A batch was sent before a promotion and acknowledged after it.
        case writeCrossedPromotion
        case pauseMeasured
        case drainAbandoned
        case joinHeld
        /// A group continued from an offset that it had committed in the other cluster.
        case groupResumed
        case gapCopied
        case trimmedLogCopied
        case forgottenProducerReported
        case recordsLost
        case openTransactionAborted
        case tornTransactionReported
        /// A consumer that had read lost records went back to the promotion offset.
        case truncationDetected
        case copiedAfresh
    }

    package static var allCases: [MirrorCoverage] { ofMigrations + DrillCoverage.allCases.map { .drill($0) } }

    static var ofMigrations: [MirrorCoverage] {
        MirrorStep.allCases.flatMap { step in FaultSite.allCases.map { .fault($0, step) } } + Situation.allCases.map { .reached($0) }
    }

    package var description: String {
        switch self {
        case .fault(let site, let step): "\(step)/\(site)"
        case .reached(let situation): "\(situation)"
        case .drill(let situation): "drill/\(situation)"
        }
    }
}

/// Where a fault strikes. The clusters keep these names after a reversal.
package enum FaultSite: CaseIterable, Sendable {
    case source, target, link
}

/// The steps of the scenarios. Each begins with faults.
package enum MirrorStep: CaseIterable, Sendable {
    case creating, copying, forwarding, movingGroups, draining, promoting, watching
    case goingBack, writingBack
    case forcing, failingBack
    /// The source of a reversal stops its writes.
    case yielding
    /// It becomes the mirror.
    case demoting
    case stopped, recopying
}
