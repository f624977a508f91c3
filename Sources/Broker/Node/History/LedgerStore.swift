import Environment
import Synchronization

/// A node's ``HistoryLedger`` in memory and on disk. Thread-safe.
package final class LedgerStore: Sendable {
    private static let subject = JobSubject.named("the progress of the nodes' journals")

    private let environment: any NodeEnvironment
    private let owner: VoterID
    private let watch: JobWatch
    private let state: Mutex<(current: HistoryLedger, saved: HistoryLedger)>
    /// Held during a write.
    private let writer = Mutex((isDirectorySynced: false, hasFailed: false))

    init(_ ledger: HistoryLedger, of owner: VoterID, environment: any NodeEnvironment) {
        self.owner = owner
        self.environment = environment
        watch = environment.watchStateFile()
        state = Mutex((ledger, ledger))
    }

    package var current: HistoryLedger { state.withLock { $0.current } }
    /// What is known to be durable.
    package var saved: HistoryLedger { state.withLock { $0.saved } }

    /// Nothing is written for a node that has no witnesses and has lost nothing.
    var needsSaving: Bool {
        state.withLock { state in
            state.current != state.saved
                && [state.current, state.saved].contains {
                    $0.isWitnessed || $0.loss != .intact || !$0.emptiedGroups.isEmpty || !$0.retired.isEmpty
                }
        }
    }

    func update<Value: Sendable>(_ change: (inout HistoryLedger) -> Value) -> Value { state.withLock { change(&$0.current) } }

    /// Blocks until the current ledger is durable.
    func save() throws(DiskError) {
        try writer.withLock { writer throws(DiskError) in
            guard needsSaving else { return watch.noteSuccess(of: Self.subject) }
            let ledger = current
            try ledger.write(to: environment.disk, as: owner)
            if !writer.isDirectorySynced { try environment.disk.syncDirectory("") }
            writer = (true, false)
            state.withLock { $0.saved = ledger }
            watch.noteSuccess(of: Self.subject)
        }
    }

    /// For changes that can wait while the disk is full. ``HistoryExchange`` tries again.
    func saveOrWarn() {
        do throws(DiskError) {
            try save()
        } catch {
            guard error.kind != .syncFailed else { return environment.crash(error.description) }
            watch.noteOutcome(of: Self.subject, diskError: error)
            let hadFailed = writer.withLock { exchange(&$0.hasFailed, with: true) }
            if !hadFailed { environment.log(.warning, "cannot record the progress of the nodes' journals, and will retry: \(error)") }
        }
    }
}
