import RecordFormats

/// A response of the REST API.
package struct RegistryResponse: Sendable {
    package var status: Int
    package var body: String

    package init(status: Int = 200, _ body: String) { (self.status, self.body) = (status, body) }

    package init(_ code: RegistryError.Code, _ message: String) {
        let number = code.rawValue
        self.init(status: number < 1000 ? number : number / 100, #"{"error_code":\#(number),"message":\#(message.quoted)}"#)
    }

    package init(failure: any Error) {
        switch failure {
        case let error as RegistryError: self.init(error.code, error.description)
        case let error as FormatError: self.init(error.isOverLimit ? .tooLarge : .invalidSchema, "Invalid schema: \(error)")
        default: self.init(.store, "\(failure)")
        }
    }
}

/// Why a request failed. Clients match the first words of some messages, so those are the usual ones.
package struct RegistryError: Error, CustomStringConvertible {
    /// Confluent's codes. The first three digits are the HTTP status.
    package enum Code: Int, Sendable {
        case badRequest = 400
        case unauthenticated = 401
        case denied = 40301
        case noRoute = 404
        case noSubject = 40401
        case noVersion, noSchema, subjectSoftDeleted, subjectNotSoftDeleted, versionSoftDeleted, versionNotSoftDeleted, noConfig, noMode
        case wrongMethod = 405
        case incompatible = 409
        case wrongMediaType = 415
        case invalidSchema = 42201
        case invalidVersion, invalidLevel, invalidMode, notPermitted, referenced, idMismatch, invalidSubject, tooLarge, invalidRuleSet,
            contextNotEmpty
        case busy = 429
        case store = 50001
        case timeout, forwarding, noLeader
        case unavailable = 503
    }

    package let code: Code
    package let description: String

    package init(_ code: Code, _ message: String) { (self.code, description) = (code, message) }

    static func missing(_ subject: Subject) -> RegistryError { RegistryError(.noSubject, "Subject '\(subject)' not found.") }

    static func missing(version: Int32?) -> RegistryError { RegistryError(.noVersion, "Version \(version ?? -1) not found.") }
}
