import Foundation
import NodeConfig

/// Describes errors for people. Foundation's own descriptions of file errors consist of domains and codes.
package enum ErrorText {
    /// The cause, preceded by the file's path if the error has one.
    package static func message(for error: any Error) -> String {
        guard isOfFoundation(error), let path = (error as NSError).userInfo[NSFilePathErrorKey] as? String else { return cause(of: error) }
        return "\(path): \(cause(of: error))"
    }

    package static func cause(of error: any Error) -> String {
        if let code = systemCode(of: error) { return "\(FileProblem.system(code))" }
        return isOfFoundation(error) ? error.localizedDescription : "\(error)"
    }

    package static func isOfFoundation(_ error: any Error) -> Bool {
        [NSCocoaErrorDomain, NSPOSIXErrorDomain].contains((error as NSError).domain)
    }

    /// The `errno` value that caused a Foundation error.
    package static func systemCode(of error: any Error) -> Int32? {
        let outer = error as NSError
        let inner = (outer.userInfo[NSUnderlyingErrorKey] as? any Error).map { $0 as NSError }
        return [outer, inner].compactMap { $0 }.first { $0.domain == NSPOSIXErrorDomain }.map { Int32(clamping: $0.code) }
    }
}
