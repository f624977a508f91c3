package import Environment
import Glibc

/// Why a data directory cannot be used.
package enum DataDirectoryError: Error, Sendable, CustomStringConvertible {
    /// Another process has it open.
    case locked(directory: String)
    /// It cannot be created, opened or locked.
    case unusable(directory: String, DiskError)

    package var description: String {
        switch self {
        case .locked(let directory):
            "the data directory \(directory) is in use by another process: give this node a directory of its own, or stop that process"
        case .unusable(let directory, let error):
            "the data directory \(directory) cannot be used: \(Self.cause(error)): choose another with --data-dir, or give this user write access to it"
        }
    }

    private static func cause(_ error: DiskError) -> String {
        guard case .io(let code) = error.kind else { return "\(error)" }
        return "\(error.operation) \(error.path): \(String(cString: strerror(code)).lowercased())"
    }
}
