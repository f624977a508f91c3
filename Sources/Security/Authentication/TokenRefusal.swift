/// Why an OAUTHBEARER token is rejected.
public struct TokenRefusal: Error, Hashable, Sendable {
    /// The required scopes, if the token lacks one of them; nil if it is rejected for another reason.
    var scopes: String?
    /// Only for the node's log. The detail could help a client to guess a valid token.
    public let cause: String

    /// The maximum length of the cause, which may quote the token.
    private static let causeMax = 500

    init(_ cause: String, lacking scopes: String? = nil) {
        self.cause = String(cause.unicodeScalars.prefix(Self.causeMax))
        self.scopes = scopes
    }

    /// The error that the client receives (RFC 7628, section 3.2.2), formatted as Kafka does.
    var answer: String {
        guard let scopes else { return #"{"status":"invalid_token"}"# }
        return #"{"status":"insufficient_scope", "scope":"\#(scopes)"}"#
    }
}
