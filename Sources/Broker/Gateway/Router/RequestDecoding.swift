import Environment
import KafkaProtocol

extension DecodingLimits {
    /// For the requests of clients.
    ///
    /// A request with too many names gets an error for each of them, which is work too. Well above the limit the node therefore closes
    /// the connection, before it allocates anything. A lower `requestWorkMax` than the default does not lower these limits.
    init(requests limits: ConnectionLimits) {
        self.init()
        let work = min(max(limits.requestWorkMax, 100_000), Int(Int32.max))
        stringBytesMax = Self.kafkaStringBytesMax
        arrayElementsMax = 2 * work
        // Each name may have details, such as a partition's replicas or a topic's settings.
        elementsMax = 5 * work
    }
}

extension CloseReason {
    /// Why a request's body cannot be decoded.
    init(_ error: ProtocolError, decoding request: Request) {
        let name = "\(request.apiKey) v\(request.version)"
        switch error {
        case .invalidLength(let bytes) where bytes > DecodingLimits.kafkaStringBytesMax:
            self = .oversizedRequest("\(name) has a string of \(bytes) bytes; the limit is \(DecodingLimits.kafkaStringBytesMax)")
        case .tooMuchMemory:
            let limits = DecodingLimits(requests: request.connection.coreConnections.limits)
            self = .oversizedRequest(
                """
                \(name) has too many elements. It may not have more than \(limits.arrayElementsMax) elements in one list, or \
                \(limits.elementsMax) in all; see limits.connections.request-work-max
                """)
        default: self = .server("\(name) cannot be decoded: \(error)")
        }
    }
}
