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
        let process = Process()
        process.executableURL = Self.script
        process.arguments = [path] + arguments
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
