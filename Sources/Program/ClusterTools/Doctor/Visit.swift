package import KafkaClient
import KafkaProtocol

/// The result of connecting to one address as a client.
package enum Visit: Hashable, Sendable {
    case answered(Answer)
    case failed(ConnectFailure)
    /// The client used plaintext, but the listener uses TLS.
    case speaksTLS
    /// The client used TLS, but the listener uses plaintext.
    case speaksPlaintext
    /// The connection was established, but no valid Kafka response arrived.
    case mute(String)
    /// The listener rejected the user's credentials or mechanism, with this message.
    case loginRejected(String)
    /// No credentials were given, and the listener requires them with one of these SASL mechanisms.
    case loginRequired([String])

    package struct Answer: Hashable, Sendable {
        package var account: NodeAccount
        /// The server is not the expected node, and does not report its own id.
        var isOther = false
        /// The APIs that clients need and the node does not serve.
        var lacks: [ApiKey] = []
    }

    var answer: Answer? { if case .answered(let answer) = self { answer } else { nil } }
}
