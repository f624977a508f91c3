import Foundation
import TransportSecurity

/// A folder of certificates made by `scripts/certs`, removed with all it holds when released.
final class CertificateFolder: Sendable {
    struct Failed: Error {
        var command: [String]
        var output: String
    }

    let path: String

    private static let script = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent().appendingPathComponent("scripts/certs")

    /// With a CA, `node-1` for localhost and `client`.
    init() throws {
        path = FileManager.default.temporaryDirectory.appendingPathComponent("martlet-certs-\(UUID().uuidString)").path
        try certs()
    }

    deinit {
        do { try FileManager.default.removeItem(atPath: path) } catch { print("left behind: \(path): \(error)") }
    }

    /// Runs `scripts/certs` on this folder.
    func certs(_ arguments: String..., days: Int = 365) throws {
        try run(Self.script, [path] + arguments, days: days)
    }

    /// Runs a shell command in this folder.
    func shell(_ command: String) throws { try run(URL(fileURLWithPath: "/bin/sh"), ["-ec", "cd '\(path)'; \(command)"]) }

    /// Replaces `node-1.pem` with a certificate from the folder's CA.
    /// - Parameters:
    ///   - key: the arguments of `openssl genpkey` for a new key; nil keeps the key.
    ///   - days: negative for a certificate that has expired.
    func issue(
        name: String = "node-1", usage: String = "serverAuth,clientAuth", hosts: String = "DNS:localhost", key: String? = nil,
        days: Int = 365, by issuer: CertificateFolder? = nil
    ) throws {
        if let key { try shell("openssl genpkey \(key) -out node-1.key") }
        try write("extendedKeyUsage=\(usage)\nsubjectAltName=\(hosts)\n", to: "extensions")
        let authority = (issuer ?? self).file("ca/ca")
        try shell(
            "openssl req -new -key node-1.key -subj /CN=\(name) | openssl x509 -req -CA '\(authority).pem' -CAkey '\(authority).key' "
                + "-days \(days) -extfile extensions -out new.pem; mv new.pem node-1.pem")
    }

    private func run(_ program: URL, _ arguments: [String], days: Int = 365) throws {
        let process = Process()
        process.executableURL = program
        process.arguments = arguments
        process.environment = ProcessInfo.processInfo.environment.merging(["DAYS": "\(days)"]) { $1 }
        let output = Pipe()
        process.standardOutput = output
        process.standardError = output
        try process.run()
        let text = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        process.waitUntilExit()
        guard process.terminationStatus == 0 else { throw Failed(command: arguments, output: text) }
    }

    func file(_ name: String) -> String { "\(path)/\(name)" }

    func write(_ text: String, to name: String) throws { try text.write(toFile: file(name), atomically: true, encoding: .utf8) }

    var files: TLSFiles { TLSFiles(certificate: file("node-1.pem"), key: file("node-1.key"), authorities: file("ca.pem")) }
}
