/// A response of the schema registry's REST API.
package struct RegistryResponse: Sendable {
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

    package var status: Int
    package var body: String
    /// For the audit log: the subject to which the leader redirected a write, or empty if it followed no alias. Nil if no leader has said.
    package var alias: String?

    package init(status: Int = 200, _ body: String, alias: String? = nil) {
        self.status = status
        self.body = body
        self.alias = alias
    }

    package init(_ code: Code, _ message: String) {
        let number = code.rawValue
        self.init(
            status: number < 1000 ? number : number / 100, #"{"error_code":\#(number),"message":\#(JSONValue.string(message).compactText)}"#
        )
    }
}
