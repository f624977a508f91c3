import Environment
public import NIOSSL
import Synchronization

/// The TLS contexts for one set of files, rebuilt when the files change. Thread-safe.
///
/// A connection keeps its context, so a reload drops no connection. New handshakes use the newest context. Session tickets of an old
/// context are invalid in a new one, so a client of a removed CA cannot resume its session.
public final class TLSContexts: Sendable {
    public let files: TLSFiles
    private let policies: [TLSPolicy]
    private let state: Mutex<State>

    private struct State {
        var material: TLSMaterial
        var contexts: [TLSPolicy: NIOSSLContext]
        /// Taken before the files were read.
        var stamps: [FileStamp?]
        var failure = Failure.none
        var nextExpiryCheck = WallTime(milliseconds: .min)
    }

    /// Changed files that cannot be used. The error is logged only if the next poll finds the same files, because the certificate and the
    /// key are replaced one after the other.
    private enum Failure {
        case none
        case seen([FileStamp?])
        case told([FileStamp?])
    }

    /// Reads the files; blocks on the disk.
    public init(_ files: TLSFiles, _ policies: [TLSPolicy]) throws(TLSProblem) {
        self.files = files
        self.policies = policies
        let stamps = files.paths.map(FileStamp.init)
        let material = try TLSMaterial(files)
        state = Mutex(State(material: material, contexts: try Self.contexts(material, policies), stamps: stamps))
    }

    /// The newest context of one of the policies given at the start.
    public subscript(policy: TLSPolicy) -> NIOSSLContext {
        guard let context = state.withLock({ $0.contexts[policy] }) else {
            violated("a TLS context may be requested only for a policy given at startup")
        }
        return context
    }

    /// What the node's own certificate says.
    public var ownCertificate: CertificateDetails { state.withLock { $0.material.chainDetails[0] } }

    private static func contexts(_ material: TLSMaterial, _ policies: [TLSPolicy]) throws(TLSProblem) -> [TLSPolicy: NIOSSLContext] {
        var contexts: [TLSPolicy: NIOSSLContext] = [:]
        for policy in policies { contexts[policy] = try material.context(policy) }
        return contexts
    }

    // MARK: Changes

    /// Reloads the files if they have changed or `always` is set. If they are unusable, logs an error and keeps the old contexts. Blocks on
    /// the disk. Calls must not overlap.
    func refresh(always: Bool, at now: WallTime, log: (LogLevel, String) -> Void) {
        let stamps = files.paths.map(FileStamp.init)
        let (known, failure) = state.withLock { ($0.stamps, $0.failure) }
        if always || stamps != known {
            if case .told(stamps) = failure, !always { return }
            do throws(TLSProblem) {
                let material = try TLSMaterial(files)
                let contexts = try Self.contexts(material, policies)
                state.withLock {
                    $0.material = material
                    $0.contexts = contexts
                    $0.stamps = stamps
                    $0.failure = .none
                    $0.nextExpiryCheck = now
                }
                log(.info, "TLS: \(files.certificate) reloaded: \(material.summary); existing connections stay open")
            } catch {
                var isOld = always
                if case .seen(stamps) = failure { isOld = true }
                if isOld { log(.error, "TLS: the new certificates cannot be used, so the current ones stay in use: \(error)") }
                state.withLock { $0.failure = isOld ? .told(stamps) : .seen(stamps) }
            }
        }
        checkExpiry(at: now, log: log)
    }

    /// Once a day, logs the certificates that expire soon or have expired.
    private func checkExpiry(at now: WallTime, log: (LogLevel, String) -> Void) {
        let (material, isDue) = state.withLock { state in
            let isDue = now >= state.nextExpiryCheck
            if isDue { state.nextExpiryCheck = WallTime(milliseconds: now.milliseconds + CertificateExpiry.day) }
            return (state.material, isDue)
        }
        guard isDue else { return }
        for certificate in material.chainDetails { CertificateExpiry(certificate, in: files.certificate, at: now)?.logExpiry(log) }
        for certificate in material.authorityDetails {
            CertificateExpiry(certificate, in: files.authorities ?? "", at: now)?.logExpiry(log)
        }
    }
}
