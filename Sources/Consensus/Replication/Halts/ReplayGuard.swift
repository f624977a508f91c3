import Environment
import Raft

/// Passes committed entries to state machines, and keeps an entry that crashes the process from doing so at every start.
///
/// A first crash names all entries of one call. They are then applied one at a time, so a second crash names the entry. Its replica halts
/// there. A crash that does not recur costs nothing.
struct ReplayGuard {
    private let witness: (any ReplayWitness)?
    private let crashes: [RaftGroupID: [EntrySpan]]

    init(_ witness: (any ReplayWitness)?) {
        self.witness = witness
        // A node cannot serve anything without the metadata.
        crashes = Dictionary(grouping: witness?.crashes.filter { $0.group != .metadata } ?? [], by: \.group)
    }

    /// See ``StateMachine/replay(_:at:)``.
    func replay(_ entries: [LogEntry], on replica: Replica, at now: Instant) -> Int {
        if let halt = replica.halt, replica.applied < halt.index { return 0 }
        guard let witness, let span = EntrySpan(entries, of: replica.group) else { return replica.machine.replay(entries, at: now) }
        defer { witness.end() }
        guard let earlier = crashes[replica.group], earlier.contains(where: { $0.indexes.overlaps(span.indexes) }) else {
            witness.begin(span)
            return replica.machine.replay(entries, at: now)
        }
        for (count, entry) in entries.enumerated() {
            let index = entry.index.rawValue
            let single = EntrySpan(group: replica.group, indexes: index...index, term: entry.term.rawValue)
            if earlier.contains(single), earlier.count(where: { $0.indexes.contains(index) }) > 1 {
                replica.halt(at: entry.index, because: "it has crashed the node twice; to try again, delete \(witness.path) and restart")
                return count
            }
            witness.begin(single)
            guard replica.machine.replay([entry], at: now) == 1 else { return count }
        }
        return entries.count
    }
}

extension EntrySpan {
    fileprivate init?(_ entries: [LogEntry], of group: RaftGroupID) {
        guard let first = entries.first?.position, let last = entries.last?.index else { return nil }
        self.init(group: group, indexes: first.index.rawValue...last.rawValue, term: first.term.rawValue)
    }
}
