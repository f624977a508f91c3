package import Environment
import NIOCore
import Synchronization

/// A node's revocation lists, and the open connections that a new list may have to close. Thread-safe.
///
/// The lists only ever reject. A certificate whose CA has no list is accepted, and an expired list stays in use, so that a CA which is late
/// with its next list locks out nobody. They are reloaded apart from the certificates, so that a fault in one file does not hold back the
/// other.
package final class Revocations: Sendable {
    private struct Connection {
        let channel: any Channel
        let path: [DecodedCertificate]
    }

    /// What handshakes read and write.
    private struct Shared {
        var lists: [RevocationList] = []
        var open: [ObjectIdentifier: Connection] = [:]
        var reach: NodeReach
        var authorities: [TLSFiles: [DecodedCertificate]] = [:]
        var generation = 0
    }

    private struct Progress {
        var ledger: RevocationLedger
        /// Whether the operator has vouched for the files, until they have been read once.
        var acceptsAnything: Bool
        var needsSaving: Bool
    }

    /// Nil if `tls.crl` was set only at an earlier start.
    private let file: ReloadedFiles<RevocationFiles>?
    private let saved: SavedRevocations
    private let voters: @Sendable () -> [NodeID]
    private let shared: Mutex<Shared>
    /// Held during a refresh, which blocks on the disk.
    private let progress: Mutex<Progress>

    /// Reads the lists; blocks on the disk. Call ``start()`` once the certificates are read.
    /// - Parameters:
    ///   - all: all of the node's certificate files.
    ///   - accepts: whether the operator asks that the files replace the saved lists, whatever they contain.
    ///   - voters: returns those of the metadata.
    /// - Returns: nil if the node has no lists.
    package init?(
        of all: [TLSFiles], accepts: Bool, node: NodeID, environment: any NodeEnvironment, voters: @escaping @Sendable () -> [NodeID]
    ) throws(TLSProblem) {
        guard !all.isEmpty else { return nil }
        let saved = try SavedRevocations(environment, accepts: accepts)
        let forgets = saved.areReplaced
        let ledger = forgets ? RevocationLedger() : try saved.load()
        let file = RevocationFiles.follow(all)
        _ = try file?.current.get()
        guard file != nil || forgets || ledger.lists.contains(where: { $0.count > 0 }) else { return nil }
        self.file = file
        self.saved = saved
        self.voters = voters
        shared = Mutex(Shared(reach: NodeReach(node: node)))
        progress = Mutex(Progress(ledger: ledger, acceptsAnything: forgets, needsSaving: forgets))
    }

    /// Puts the lists into force. The next ``refresh(always:at:log:)`` reports what is wrong with them. Blocks on the disk.
    package func start() { _ = adopt(offered) { _, _ in } }

    /// Changes with the lists, and when one is withheld: a trial connection may then show that the other nodes have new certificates.
    var generation: Int { shared.withLock { $0.generation } }

    // MARK: Handshakes

    /// Nil if no certificate of the path is revoked.
    func fault(of path: [DecodedCertificate]) -> ChainFault? { RevocationList.fault(of: path, in: shared.withLock { $0.lists }) }

    /// Closes the channel when a certificate of the path is revoked. Call it on the channel's loop.
    /// - Throws: if that has happened during the handshake.
    func watch(_ channel: any Channel, path: [DecodedCertificate]) throws(ChainFault) {
        let key = ObjectIdentifier(channel)
        let lists = shared.withLock { shared in
            shared.open[key] = Connection(channel: channel, path: path)
            return shared.lists
        }
        channel.closeFuture.whenComplete { _ in self.shared.withLock { $0.open[key] = nil } }
        if let fault = RevocationList.fault(of: path, in: lists) { throw fault }
    }

    /// Records another node's certificates.
    /// - Parameter isDialled: whether this node has opened the connection. Only that corrects a record, because whoever has stolen a key
    ///   could otherwise keep presenting it, and so prevent its revocation.
    func note(_ path: [DecodedCertificate], of node: NodeID, isDialled: Bool) {
        shared.withLock { if isDialled || $0.reach.paths[node] == nil { $0.reach.paths[node] = path } }
    }

    /// Records the certificates that are now in use.
    /// - Parameter ownPath: nil unless they are used between the nodes.
    func note(_ files: TLSFiles, authorities: [DecodedCertificate], ownPath: [DecodedCertificate]?) {
        shared.withLock { shared in
            shared.authorities[files] = authorities
            shared.reach.own = ownPath ?? shared.reach.own
        }
    }

    // MARK: New lists

    private var offered: [RevocationList] {
        guard case .success(let files)? = file?.current else { return [] }
        return files.lists
    }

    /// - Returns: what is wrong with the files.
    private func adopt(_ offered: [RevocationList], log: (LogLevel, String) -> Void) -> [String] {
        let reach = shared.withLock { $0.reach }
        let trusted = shared.withLock { $0.authorities.values.flatMap(\.self) }
        return progress.withLock { progress in
            let before = progress.ledger
            let acceptsAnything = exchange(&progress.acceptsAnything, with: false)
            let faults = progress.ledger.merge(offered) { candidate, wasWithheld in
                guard !acceptsAnything else { return nil }
                return reach.objection(to: candidate, replacing: before.lists, voters: voters(), wasWithheld: wasWithheld)
            }
            let ledger = progress.ledger
            let previous = shared.withLock { exchange(&$0.lists, with: ledger.lists) }
            if ledger.lists != previous { log(.info, "tls.crl: \(closeConnections(revokedBy: ledger.lists))") }
            if ledger.lists != before.lists || ledger.withheld != before.withheld {
                shared.withLock { $0.generation += 1 }
                progress.needsSaving = true
            }
            if progress.needsSaving { progress.needsSaving = !saved.save(ledger) }
            // The list of a CA that is no longer trusted, or that only peers present, stays in force without a word.
            let missing = ledger.missing(from: offered).filter { list in trusted.contains(where: list.isNamed(after:)) }
            return faults + missing.map { "it lacks \($0.name), which has revoked certificates and stays in use" }
        }
    }

    /// - Returns: a summary for the log.
    private func closeConnections(revokedBy lists: [RevocationList]) -> String {
        let open = shared.withLock { Array($0.open.values) }
        let revoked = open.filter { RevocationList.fault(of: $0.path, in: lists) != nil }
        for connection in revoked { connection.channel.eventLoop.execute { connection.channel.close(promise: nil) } }
        let summary = "revoked certificates: \(lists.reduce(0) { $0 + $1.count })"
        guard !revoked.isEmpty else { return summary }
        let subjects = Set(revoked.map { $0.path[0].subject }).sorted()
        return "\(summary); closed connections: \(revoked.count), of \(subjects.joined(separator: "; "))"
    }
}

extension Revocations: Reloadable {
    package var subject: String { file?.subject ?? "tls.crl (not set)" }

    @discardableResult
    package func refresh(always: Bool, at now: WallTime, log: (LogLevel, String) -> Void) -> NodeProblem? {
        let unusable = file?.refresh(always: always, at: now, log: log)
        let faults = adopt(offered, log: log)
        if let unusable { return unusable }
        guard faults.isEmpty else {
            return NodeProblem(
                .revocationListRefused, "\(subject): \(faults.joined(separator: "; "))",
                remedy: "give the node all current lists, and new certificates to the nodes before you revoke theirs. If the file is "
                    + "right, for example because a CA is retired, \(saved.acceptanceAdvice)")
        }
        let today = TLSTrial.now
        guard let expired = offered.first(where: { $0.nextUpdate ?? today < today }), let end = expired.nextUpdate else { return nil }
        return NodeProblem(
            .revocationListExpired, "\(subject): \(expired.name) expired on \(end.day), so it may lack later revocations",
            remedy: "replace it with the CA's current list: the node reloads it at once")
    }
}
