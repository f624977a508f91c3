import Environment
import NIOSSL
import Synchronization
import Testing

@testable import TransportSecurity

@Suite struct ContextsTests {
    private let folder: CertificateFolder
    private let policy = TLSPolicy(peerCertificate: .required)
    private let now = WallTime(milliseconds: 1_800_000_000_000)

    private let clock = PollClock()
    private let watch: JobWatch
    private let reporter: ReloadReporter

    private final class PollClock: Environment.Clock {
        let time = Mutex(Instant.origin)
        var now: Instant { time.withLock { $0 } }
        var wallTime: WallTime { WallTime(milliseconds: 0) }
    }

    init() throws {
        folder = try CertificateFolder()
        watch = JobWatch(.fileReload, patience: ReloadReporter.patience, clock: clock)
        reporter = ReloadReporter(watch)
    }

    /// Looks at the files once, and says what the log was told.
    private func refresh(_ contexts: TLSContexts, always: Bool = false, days: Int64 = 0) -> [String] {
        var lines: [String] = []
        clock.time.withLock { $0 = $0 + .seconds(1) }
        _ = reporter.refresh(contexts, always: always, at: WallTime(milliseconds: now.milliseconds + days * CertificateExpiry.day)) {
            lines.append("\($0): \($1)")
        }
        return lines
    }

    @Test func newFilesAreInUseAtTheNextLook() throws {
        let contexts = try TLSContexts(folder.files, [.listener(policy)])
        let first = contexts[policy]
        #expect(refresh(contexts).isEmpty)
        #expect(contexts[policy] === first, "nothing changed")
        try folder.certs("renew", "node-1")
        let lines = refresh(contexts)
        #expect(
            lines.count == 1 && lines[0].hasPrefix("info: TLS: \(folder.file("node-1.pem")) reloaded: CN=node-1, valid until "), "\(lines)")
        #expect(contexts[policy] !== first)
        #expect(refresh(contexts).isEmpty)
    }

    @Test func aCertificateWhoseKeyHasYetToFollowIsNotReported() throws {
        let contexts = try TLSContexts(folder.files, [.listener(policy)])
        let first = contexts[policy]
        let old = try String(contentsOfFile: folder.file("node-1.key"), encoding: .utf8)
        let other = try String(contentsOfFile: folder.file("client.key"), encoding: .utf8)
        try folder.write(other, to: "node-1.key")
        #expect(refresh(contexts).isEmpty && watch.overdue.isEmpty, "the certificate may be on its way")
        let lines = refresh(contexts)
        #expect(lines.count == 1 && lines[0].contains("is not the key of the certificate in"), "it did not come: \(lines)")
        #expect(refresh(contexts).isEmpty, "told once")
        #expect(watch.overdue.map(\.ownProblem?.kind) == [.reloadFailed])
        #expect(contexts[policy] === first, "the old stays in use")
        #expect(refresh(contexts, always: true).count == 1, "who asks is told")
        try folder.write(old, to: "node-1.key")
        #expect(refresh(contexts).first?.hasPrefix("info: ") ?? false)
        #expect(watch.overdue.isEmpty)
    }

    @Test func everySuiteCanBeChosen() throws {
        for suite in CipherSuite.allCases {
            let policy = TLSPolicy(versions: .tls12 ... .tls12, suites: [suite])
            let chosen = try TLSContexts(folder.files, [.listener(policy)])[policy].configuration.cipherSuiteValues
            #expect(chosen.contains(suite.value), "\(suite): \(chosen)")
        }
    }

    @Test func expiryIsLoggedDailyFromAMonthAhead() throws {
        let contexts = try TLSContexts(folder.files, [.listener(policy)])
        let end = contexts.ownCertificate.notAfter
        let days = (end.milliseconds - now.milliseconds) / CertificateExpiry.day
        #expect(refresh(contexts, days: days - 31).isEmpty)
        let lines = refresh(contexts, days: days - 29)
        #expect(
            lines.count == 1 && lines[0].hasPrefix("warning: TLS: CN=node-1 in \(folder.file("node-1.pem")) expires in 29 days"), "\(lines)"
        )
        #expect(lines.first?.hasSuffix("a PEM text only at a restart") == true)
        #expect(refresh(contexts, days: days - 29).isEmpty)
        #expect(refresh(contexts, days: days + 1).first?.contains(" expired on \(end.day)") ?? false)
    }

    @Test func anUnusableFileIsNamedInTheError() throws {
        func problem(_ change: (inout TLSFiles) -> Void) throws -> String {
            var files = folder.files
            change(&files)
            return try #require(throws: TLSProblem.self) { _ = try TLSContexts(files, [.listener(policy)]) }.description
        }
        #expect(try problem { $0.certificate = "/none.pem" } == "/none.pem cannot be read: No such file or directory")
        #expect(try problem { $0.certificate = $0.key }.hasPrefix("\(folder.file("node-1.key")) holds no certificate in PEM format"))
        #expect(try problem { $0.key = $0.certificate }.hasPrefix("\(folder.file("node-1.pem")) holds no private key in PEM format"))
        #expect(try problem { $0.key = folder.file("client.key") }.contains("is not the key of the certificate in"))
        #expect(try problem { $0.authorities = nil }.contains("set tls.ca"))
        try folder.write("rubbish", to: "store.p12")
        #expect(try problem { $0.certificate = folder.file("store.p12") }.hasSuffix("nor is it a JKS or PKCS#12 store"))
    }
}
