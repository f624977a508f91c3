package import Environment

/// A state machine that changes an archive and a cluster. It stores nothing elsewhere, so a new one continues an interrupted one.
package protocol ArchiveProcedure {
    /// Performs the next step. Blocks while the store or the cluster works.
    /// - Throws: if the procedure cannot continue.
    mutating func step() throws -> ProcedureProgress
}

/// What the driver of an ``ArchiveProcedure`` does after a step.
package enum ProcedureProgress {
    case proceed
    /// Take the next step after this time.
    case wait(Duration)
    /// `failures` says what was not done, and why.
    case finished(failures: [String])
}

/// Everything outside an ``ArchiveProcedure``.
package struct RestoreContext {
    let store: any ObjectStore
    let address: String
    let cluster: any RestoreCluster
    let target: RestoreTarget
    let clock: any Environment.Clock
    let report: (String) -> Void

    /// Blocks.
    /// - Parameters:
    ///   - address: names the store in messages.
    ///   - report: gets the progress, line by line.
    package init(
        store: any ObjectStore, address: String, cluster: any RestoreCluster, clock: any Environment.Clock,
        report: @escaping (String) -> Void
    ) throws {
        self.store = store
        self.address = address
        self.cluster = cluster
        self.clock = clock
        self.report = report
        target = try cluster.describe()
    }
}
