import Environment
import NIOCore
import Synchronization

/// The revocation lists in use, and the open connections that a new list may have to close. Thread-safe.
///
/// The lists only ever reject. A certificate whose CA has no list is accepted, and an expired list stays in use, so that a CA which is late
/// with its next list locks out nobody.
final class Revocations: Sendable {
    /// The result of reading the file.
    struct Loaded: Sendable {
        let lists: [RevocationList]
        let authorities: [DecodedCertificate]
        /// The subjects of the connections that were closed.
        let closed: [String]
    }

    private struct Connection {
        let channel: any Channel
        let path: [DecodedCertificate]
    }

    private let state = Mutex<(lists: [RevocationList], open: [ObjectIdentifier: Connection])>(([], [:]))

    /// Nil if no certificate of the path is revoked.
    func fault(of path: [DecodedCertificate]) -> ChainFault? { Self.fault(of: path, in: state.withLock { $0.lists }) }

    /// Closes the channel when a certificate of the path is revoked. Call it on the channel's loop.
    /// - Throws: if that has happened during the handshake.
    func watch(_ channel: any Channel, path: [DecodedCertificate]) throws(ChainFault) {
        let key = ObjectIdentifier(channel)
        let lists = state.withLock { state in
            state.open[key] = Connection(channel: channel, path: path)
            return state.lists
        }
        channel.closeFuture.whenComplete { _ in self.state.withLock { $0.open[key] = nil } }
        if let fault = Self.fault(of: path, in: lists) { throw fault }
    }

    /// Reads the lists, and returns what keeps them up to date. They are reloaded apart from the certificates, so that a fault in one file
    /// does not hold back the other. Blocks on the disk.
    func follow(_ path: String, of files: TLSFiles) throws(TLSProblem) -> ReloadedFiles<Loaded> {
        let file = ReloadedFiles<Loaded>(
            "tls.crl", paths: [path], keeping: "the new revocation lists cannot be used, so the current ones stay in use",
            reloaded: { Self.summary(of: $0, path) }, flaw: { Self.expiry(of: $0, path) },
            load: { try self.load(path, of: files, replacing: $0) })
        _ = try file.current.get()
        return file
    }

    private func load(_ path: String, of files: TLSFiles, replacing current: Loaded?) throws -> Loaded {
        let lists = try RevocationList.all(in: TLSMaterial.read(path, [:]), path: path)
        let authorities: [DecodedCertificate]
        do {
            let read = try files.authorities.map {
                try TLSMaterial.authorities($0, password: files.authoritiesPassword, texts: files.texts)
            }
            authorities = try TrustStore(read ?? []).all
        } catch {
            // The reload of the certificates reports that file.
            guard let current else { throw error }
            authorities = current.authorities
        }
        if let forged = lists.first(where: { $0.isForged(among: authorities) }) {
            throw TLSProblem("the revocation list of \(forged.issuer) in \(path) was not signed by that CA")
        }
        // A file that is assembled from several lists may lack a whole one, and shows no damage then.
        let trusted = Set(authorities.map(\.subject))
        let present = Set(lists.map(\.issuer))
        for list in current?.lists ?? [] where list.count > 0 && trusted.contains(list.issuer) && !present.contains(list.issuer) {
            throw TLSProblem(
                "\(path) lacks the revocation list of \(list.issuer), which has revoked certificates: add it, or remove that CA from tls.ca"
            )
        }
        let open = state.withLock { state in
            state.lists = lists
            return Array(state.open.values)
        }
        let revoked = open.filter { Self.fault(of: $0.path, in: lists) != nil }
        for connection in revoked { connection.channel.eventLoop.execute { connection.channel.close(promise: nil) } }
        return Loaded(lists: lists, authorities: authorities, closed: revoked.map { $0.path[0].subject })
    }

    private static func fault(of path: [DecodedCertificate], in lists: [RevocationList]) -> ChainFault? {
        let revoked = path.indices.first { index in
            lists.contains { $0.revokes(path[index], issuedBy: index + 1 < path.count ? path[index + 1] : nil) }
        }
        // [certificate_revoked] A certificate is in the revocation lists of `tls.crl`. Remedy: Issue a new certificate, with a new key.
        return revoked.map { ChainFault(.revoked, at: $0, of: path, "is revoked [certificate_revoked]") }
    }

    private static func summary(of loaded: Loaded, _ path: String) -> String {
        let summary = "\(path) reloaded; revoked certificates: \(loaded.lists.reduce(0) { $0 + $1.count })"
        guard !loaded.closed.isEmpty else { return summary }
        return "\(summary); closed connections: \(loaded.closed.count), of \(Set(loaded.closed).sorted().joined(separator: "; "))"
    }

    private static func expiry(of loaded: Loaded, _ path: String) -> NodeProblem? {
        let now = TLSTrial.now
        for list in loaded.lists {
            guard let end = list.nextUpdate, end < now else { continue }
            return NodeProblem(
                .revocationListExpired,
                "tls.crl: the revocation list of \(list.issuer) in \(path) expired on \(end.day), "
                    + "so it may lack later revocations",
                remedy: "replace it with the CA's current list: the node reloads it at once")
        }
        return nil
    }
}
