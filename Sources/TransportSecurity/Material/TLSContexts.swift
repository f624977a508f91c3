import Environment
public import NIOSSL
import Synchronization

/// The TLS contexts made of one set of files, made anew when these change. Knows nothing of who connects. Any thread.
///
/// A connection keeps the context it began with, so that a change drops none; new handshakes take the newest. Tickets of an old context are void
/// in a new one: nobody resumes a session on the word of a CA that is gone.
public final class TLSContexts: Sendable {
    public let files: TLSFiles
    private let policies: [TLSPolicy]
    private let state: Mutex<State>

    private struct State {
        var material: TLSMaterial
        var contexts: [TLSPolicy: NIOSSLContext]
        /// Of the files as they were before they were read.
        var stamps: [FileStamp?]
        var failure = Failure.none
        var nextExpiryCheck = WallTime(milliseconds: .min)
    }

    /// Files that changed and cannot be used. Told only if they stay so from one look to the next: certificate and key are replaced one after the
    /// other.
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

    /// Reads the files again if they have changed, or in any case. What cannot be used is told, and the old stays in use. Blocks on the disk; one
    /// call at a time.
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

    /// Tells once a day of certificates that end soon.
    private func checkExpiry(at now: WallTime, log: (LogLevel, String) -> Void) {
        let (material, isDue) = state.withLock { state in
            let isDue = now >= state.nextExpiryCheck
            if isDue { state.nextExpiryCheck = WallTime(milliseconds: now.milliseconds + CertificateExpiry.day) }
            return (state.material, isDue)
        }
        guard isDue else { return }
        for certificate in material.chainDetails { CertificateExpiry(certificate, in: files.certificate, at: now)?.tell(log) }
        for certificate in material.authorityDetails { CertificateExpiry(certificate, in: files.authorities ?? "", at: now)?.tell(log) }
    }
}
