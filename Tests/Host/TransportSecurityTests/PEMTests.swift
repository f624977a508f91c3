import Foundation
import Testing

@testable import TransportSecurity

/// Certificates and keys as people hand them on.
@Suite struct PEMTests {
    private let folder: CertificateFolder

    init() throws { folder = try CertificateFolder() }

    private func text(_ name: String) throws -> String { try String(contentsOfFile: folder.file(name), encoding: .utf8) }

    @Test(
        arguments: [
            { "\u{FEFF}" + $0 }, { $0.replacing("\n", with: "\r\n") }, { $0.replacing("\n", with: "\r") },
            { $0.replacing("\n", with: "\\n") },
            { "Subject: CN=node-1\nDear Anna, here it is:\n\n" + $0 + "\nBye\n" }, { $0.replacing("\n", with: "\n    ") },
            { $0.replacing("\n", with: " ") }, { $0.replacing("\n", with: "") }, { $0 + $0 },
        ] as [@Sendable (String) -> String])
    func everySpellingOfAPEMFileMeansTheSame(_ change: @Sendable (String) -> String) throws {
        let clean = try TLSMaterial(folder.files)
        for name in ["node-1.pem", "node-1.key", "ca.pem"] { try folder.write(change(try text(name)), to: name) }
        let changed = try TLSMaterial(folder.files)
        #expect(changed.chainDetails[0].subject == clean.chainDetails[0].subject)
        #expect(changed.chainDetails[0].notAfter == clean.chainDetails[0].notAfter)
        #expect(changed.authorityDetails[0].subject == clean.authorityDetails[0].subject)
        _ = try changed.context(TLSPolicy(peerCertificate: .required))
    }

    @Test func utf16IsReadToo() throws {
        for name in ["node-1.pem", "node-1.key", "ca.pem"] {
            try text(name).write(toFile: folder.file(name), atomically: true, encoding: .utf16)
        }
        #expect(try TLSMaterial(folder.files).chainDetails.count == 1)
    }

    @Test func anOldEncryptedKeyKeepsItsHead() throws {
        let key =
            "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,AB\n\nMIIB\n-----END RSA PRIVATE KEY-----\n"
        #expect(String(decoding: PEMText.plain(Array(key.replacing("\n", with: "\r\n").utf8)), as: UTF8.self) == key)
    }

    @Test func aBinaryCertificateIsReportedWithTheCommandThatConvertsIt() throws {
        try Data([0x30, 0x82, 1, 1, 0]).write(to: URL(fileURLWithPath: folder.file("node-1.pem")))
        let problem = try #require(throws: TLSProblem.self) { _ = try TLSMaterial(folder.files) }
        #expect("\(problem)".contains("openssl x509 -inform der -in \(folder.file("node-1.pem"))"))
    }
}
