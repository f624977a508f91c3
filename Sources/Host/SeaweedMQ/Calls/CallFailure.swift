import NIOCore
import NIOHPACK
import TextCoding

/// Why a call has failed, in words for an operator.
struct CallFailure: Error, Hashable, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }

    /// Reads a response's trailers; nil if they report success.
    init?(ending headers: HPACKHeaders) {
        if let status = headers.first(name: ":status"), status != "200" {
            self.init("it responded with HTTP status \(Self.plain(status)): is this the address of a SeaweedMQ broker?")
            return
        }
        guard let status = headers.first(name: "grpc-status") else {
            self.init("it ended the call without a status")
            return
        }
        if status == "0" { return nil }
        let reported = Self.plain(headers.first(name: "grpc-message") ?? "")
        let name = Int(status).flatMap { Self.names.indices.contains($0) ? Self.names[$0] : nil } ?? "status \(Self.plain(status))"
        self.init(reported.isEmpty ? name : "\(name): \(reported)")
    }

    /// Whether the call has ended with gRPC's status 16.
    var isUnauthenticated: Bool { description.hasPrefix(Self.names[16]) }

    /// The names of gRPC's status codes, by number.
    private static let names = [
        "ok", "cancelled", "error", "invalid argument", "deadline exceeded", "not found", "already exists", "permission denied",
        "resource exhausted", "failed precondition", "aborted", "out of range", "unimplemented", "internal error", "unavailable",
        "data loss",
        "not authenticated",
    ]

    /// Makes a remote message safe for the log: decodes gRPC's percent escapes, truncates it, and blanks control characters.
    static func plain(_ text: String) -> String {
        let scalars = (PercentEncoding.decode(text) ?? text).unicodeScalars.prefix(300).map { scalar in
            scalar.properties.generalCategory == .control || scalar.properties.generalCategory == .format ? " " : scalar
        }
        return String(String.UnicodeScalarView(scalars))
    }
}
