package import KafkaProtocol

/// The sending side of a connection: a real socket or a simulated one. Confined to the connection's core.
///
/// Events in the other direction are calls on ``Connection``: `received`, `peerHungUp`, `receivedEnd`, `closedByPeer` and
/// `writabilityChanged`.
package protocol ConnectionOutput: AnyObject {
    /// How long ago this node last sent the client anything, its part of the TCP handshake included.
    var timeSinceLastSend: Duration { get }

    /// Appends a piece to the output. It may stay buffered until ``flush()``.
    ///
    /// When more than `ConnectionLimits.answerBytesMax` bytes are unsent, the output calls ``Connection/writabilityChanged(_:)`` with
    /// false. It calls it with true when half of that is left. Either call may happen during this method.
    func write(_ piece: WirePiece)

    /// Sends as much of the written data as the peer accepts. The rest is sent later without another call.
    func flush()

    /// Turns reading on or off. Bytes that are already in transit may still be delivered after it is turned off.
    func setReading(_ reading: Bool)

    /// Closes the connection. Call once. Neither side calls the other afterwards.
    /// - Parameter afterSending: whether the written data is sent first. If the peer does not read it, the socket stays open until it
    ///   breaks or the output times out.
    func close(afterSending: Bool)
}

extension ConnectionOutput {
    /// An output without a socket has not waited in the kernel's queue.
    package var timeSinceLastSend: Duration { .zero }
}
