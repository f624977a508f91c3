/// Whether a ``Connection`` starts requests.
enum ConnectionState {
    /// Each request starts as soon as it is complete.
    case serving
    /// A limit is reached. Received bytes wait, and no request starts.
    case paused
    /// No further request starts. The connection closes for this reason after its last response.
    case finishing(CloseReason)
    case closed

    var isServing: Bool { if case .serving = self { true } else { false } }

    var isPaused: Bool { if case .paused = self { true } else { false } }

    /// Whether further requests will start, now or after a pause.
    var acceptsRequests: Bool {
        switch self {
        case .serving, .paused: true
        case .finishing, .closed: false
        }
    }
}
