import Foundation

/// Why a file that the user has named cannot be read.
package struct FileProblem: Error, CustomStringConvertible {
    package var description: String

    init(description: String) { self.description = description }

    /// Nil if the file can be read.
    package init?(_ path: String) {
        var isDirectory: ObjCBool = false
        if access(path, R_OK) != 0 {
            self = .system(errno)
        } else if FileManager.default.fileExists(atPath: path, isDirectory: &isDirectory), isDirectory.boolValue {
            description = "it is a directory"
        } else {
            return nil
        }
    }

    /// Whether a file's permissions let everybody on the machine read it.
    static func isReadableByAll(_ path: String) -> Bool {
        var status = stat()
        return stat(path, &status) == 0 && status.st_mode & S_IROTH != 0
    }

    /// Whether a directory's permissions let everybody on the machine open the files in it.
    static func isSearchableByAll(_ path: String) -> Bool {
        var status = stat()
        return stat(path, &status) == 0 && status.st_mode & S_IXOTH != 0
    }

    package static func system(_ code: Int32) -> FileProblem { FileProblem(description: String(cString: strerror(code)).lowercased()) }
}
