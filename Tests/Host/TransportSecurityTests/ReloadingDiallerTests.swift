import Environment
import NIOSSL
import Testing

@testable import TransportSecurity

@Suite struct ReloadingDiallerTests {
    @Test func aRenewedCertificateIsUsedAndOneThatCannotWorkIsReportedOnce() throws {
        let folder = try CertificateFolder()
        let dialler = ReloadingDialler.dialler("TLS", authorities: folder.file("ca.pem"), identity: folder.files, protocols: ["h2"])
        func chain() throws -> [NIOSSLCertificateSource] { try dialler.latest.get().configuration.certificateChain }
        let first = try chain()
        try folder.certs("renew", "node-1")
        let renewed = try chain()
        #expect(renewed != first)
        try folder.issue(usage: "serverAuth")
        for _ in 0..<12 {
            #expect(try chain() == renewed)
            let problem = dialler.refresh(always: false, at: TLSTrial.now) { _, _ in }
            #expect(problem?.text.contains("lacks the extended key usage clientAuth") == true)
        }
        #expect(try dialler.current.get().configuration.applicationProtocols == ["h2"])
    }

    @Test func aClientCertificateMayComeFromAnyCA() throws {
        let folder = try CertificateFolder()
        let dialler = ReloadingDialler.dialler("TLS", authorities: folder.file("ca.pem"), identity: folder.files)
        try folder.issue(usage: "clientAuth", by: CertificateFolder())
        var trial = TLSTrial(certificateFile: nil, authoritiesFile: nil)
        trial.tryAsClient(try dialler.latest.get().configuration)
        #expect(dialler.generation == 1)
        #expect(trial.faults.map(\.text) == [])
    }
}
