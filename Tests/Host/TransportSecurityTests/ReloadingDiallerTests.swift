import NIOSSL
import Synchronization
import Testing

@testable import TransportSecurity

@Suite struct ReloadingDiallerTests {
    private final class Problems: Sendable { let all = Mutex<[TLSProblem]>([]) }

    @Test func aRenewedCertificateIsUsedAndABrokenOneIsReportedOnce() throws {
        let folder = try CertificateFolder()
        let problems = Problems()
        let dialler = try ReloadingDialler(
            authorities: folder.file("ca.pem"), identity: folder.files, checksHostName: true, protocols: ["h2"]
        ) {
            problem in problems.all.withLock { $0.append(problem) }
        }
        let first = dialler.current.configuration.certificateChain
        try folder.certs("renew", "node-1")
        let renewed = dialler.current.configuration.certificateChain
        #expect(renewed != first)
        try folder.write("no certificate", to: "node-1.pem")
        for _ in 0..<2 { #expect(dialler.current.configuration.certificateChain == renewed) }
        let reported = problems.all.withLock { $0 }
        #expect(reported.map { $0.description.hasPrefix(folder.file("node-1.pem")) } == [true])
        #expect(dialler.current.configuration.applicationProtocols == ["h2"])
    }
}
