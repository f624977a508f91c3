import Environment
import Foundation
import Testing

@testable import TransportSecurity

/// Stores that `openssl` writes. Those of `keytool` are in Tests/Clients/deployment/test_kafka_images.py.
@Suite struct PKCS12Tests {
    private let folder: CertificateFolder

    init() throws { folder = try CertificateFolder() }

    private func export(_ arguments: String, password: String = "s\u{E9}cret") throws -> TLSFiles {
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
        process.currentDirectoryURL = URL(fileURLWithPath: folder.path)
        process.arguments = "openssl pkcs12 -export -out store -passout pass:\(password) \(arguments)".split(separator: " ").map(
            String.init)
        try process.run()
        process.waitUntilExit()
        try #require(process.terminationStatus == 0)
        var files = TLSFiles(certificate: folder.file("store"), key: folder.file("store"))
        files.storePassword = password.isEmpty ? nil : password
        return files
    }

    private static let node = "-in node-1.pem -inkey node-1.key -certfile ca.pem"

    @Test func storesWithOldAndNewCiphersAreRead() throws {
        for ciphers in ["", "-legacy", "-legacy -certpbe PBE-SHA1-RC2-128", "-legacy -descert", "-certpbe NONE -keypbe NONE -nomac"] {
            let material = try TLSMaterial(try export("\(Self.node) \(ciphers)"))
            #expect(material.chainDetails.count == 2 && material.chainDetails[0].subject == "CN=node-1", "\(ciphers)")
            _ = try material.context(TLSPolicy())
        }
        #expect(try TLSMaterial(try export(Self.node, password: "")).chainDetails.count == 2)
    }

    @Test func aKeysIssuersAreNotTrustedButAStoreOfCertificatesIs() throws {
        func trusted(_ arguments: String) throws -> [String] {
            let store = try export(arguments)
            var files = folder.files
            (files.authorities, files.authoritiesPassword) = (store.certificate, store.storePassword)
            return try TLSMaterial(files).authorityDetails.map(\.subject)
        }
        #expect(try trusted(Self.node) == ["CN=node-1"])
        #expect(try trusted("-nokeys -in ca.pem") == TLSMaterial(folder.files).authorityDetails.map(\.subject))
    }

    @Test func aProblemNamesTheSettingButNoPassword() throws {
        func problem(_ files: TLSFiles) throws -> String {
            try #require(throws: TLSProblem.self) { _ = try TLSMaterial(files) }.description
        }
        var files = try export(Self.node)
        files.storePassword = "hush"
        #expect(try problem(files).contains("ssl.keystore.password is wrong") && !problem(files).contains("hush"))
        files.storePassword = nil
        #expect(try problem(files).hasSuffix("set ssl.keystore.password"))
        #expect(try problem(export("-nokeys -in ca.pem")).contains("holds no private key"))
        // A JCEKS store.
        try Data([0xCE, 0xCE, 0xCE, 0xCE, 0, 0, 0, 2]).write(to: URL(fileURLWithPath: files.certificate))
        #expect(try problem(files).contains("keytool -importkeystore -srckeystore \(files.certificate)"))
    }

    @Test func aKeyMayHaveItsOwnPassword() throws {
        var files = try export("\(Self.node) -certpbe NONE -nomac", password: "of-key")
        files.storePassword = "of-store"
        #expect(try #require(throws: TLSProblem.self) { _ = try TLSMaterial(files) }.description.contains("set ssl.key.password"))
        files.keyPassword = "of-key"
        #expect(try TLSMaterial(files).chainDetails[0].subject == "CN=node-1")
    }

    @Test func aDamagedStoreIsReadOrRejected() throws {
        var random = SeededRandom(seed: 12)
        var rejected = 0
        for ciphers in ["-legacy -noiter", "-certpbe NONE -keypbe NONE"] {
            let files = try export("\(Self.node) -nomac \(ciphers)")
            let sample = [UInt8](try Data(contentsOf: URL(fileURLWithPath: files.certificate)))
            for _ in 0..<150 {
                var bytes = sample
                // Most of the structure is at the beginning.
                bytes[Int.random(in: 0..<(Bool.random(using: &random) ? 130 : bytes.count), using: &random)] = .random(
                    in: 0...255, using: &random)
                do {
                    let password = PKCS12Store.Password(text: files.storePassword)
                    _ = try PKCS12Store(bytes, path: "store", password: password).identity(keyPassword: nil)
                } catch {
                    rejected += 1
                }
            }
        }
        #expect((1..<300).contains(rejected))
    }
}
