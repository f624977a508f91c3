/// Whether a member waits for the response to a held heartbeat.
///
/// A client does not report its request timeout, so the coordinator learns of a short one only when the client hangs up. A connection that
/// breaks looks the same. That member then learns of changes at its next heartbeat, as it would with Kafka.
struct HoldTolerance {
    private enum State {
        case idle
        /// The member's last request was a heartbeat that was held. The hold may be over, but the response may have come too late.
        case held
        case abandoned
    }

    private var state = State.idle

    /// False once the member has hung up on a held heartbeat.
    var allowsHold: Bool { state != .abandoned }

    mutating func noteHold() { if state == .idle { state = .held } }

    /// - Parameter abandonsHold: the request came on a new connection, while a heartbeat is still held on the old one. The news of a close
    ///   can arrive after the client has reconnected, or never.
    mutating func noteRequest(abandonsHold: Bool) {
        if state == .held { state = abandonsHold ? .abandoned : .idle }
    }

    /// The client has closed the connection of the member's last request.
    mutating func noteClose() { if state == .held { state = .abandoned } }
}
