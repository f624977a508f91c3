import Environment
import Logging
import NodeConfig
import Platform

/// The admin token of a node that protects its clients and has no `admin.token`. Anyone who can read it can read the records beside it too.
enum GeneratedAdminToken {
    private static let bytesMax = 4096

    /// Reads the token from the data directory, or creates it there. A failing or full disk does not keep the node from starting.
    static func load(from disk: any Disk, logger: Logger) -> String {
        let path = AdminToken.generatedFile
        let fresh = (0..<32).map { _ in String(UInt8.random(in: 0...15), radix: 16) }.joined()
        do {
            if try disk.exists(path), let saved = try disk.contents(path, max: bytesMax) {
                return try AdminToken.checked(text: String(decoding: saved, as: UTF8.self))
            }
            try disk.replace(path, with: Array("\(fresh)\n".utf8))
        } catch {
            logger.warning(
                "the file \(path) in the data directory cannot be used, so only the probes, metrics and console are accessible: \(error)")
        }
        return fresh
    }
}
