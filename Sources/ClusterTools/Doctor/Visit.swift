package import KafkaClient
import KafkaProtocol

/// What became of a connection to one address, made as a client makes it.
package enum Visit: Hashable, Sendable {
    case answered(Answer)
    case failed(ConnectFailure)
    /// TLS was not tried, and is what is spoken there.
    case speaksTLS
    /// TLS was tried, and is not spoken there.
    case speaksPlaintext
    /// The connection came about, and nothing that a Kafka listener says came back.
    case mute(String)
    /// The listener rejected the user's credentials or mechanism, with this message.
    case loginRejected(String)
    /// No credentials were given, and the listener requires them with one of these SASL mechanisms.
    case loginRequired([String])

    package struct Answer: Hashable, Sendable {
        package var account: NodeAccount
        /// It says that it is another node than the one expected, and not which.
        var isOther = false
        /// What clients need and the node does not serve.
        var lacks: [ApiKey] = []
    }

    var answer: Answer? { if case .answered(let answer) = self { answer } else { nil } }
}
