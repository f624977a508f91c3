import Environment

/// The requests that a snapshot fetch has in flight. They share one number, and ask for consecutive pieces. Pure.
struct SnapshotRequests {
    /// The most pieces that one fetch has in flight.
    static let piecesMax = 32

    let number: UInt64
    /// The pieces that were requested and have not arrived.
    private(set) var pending = 1
    /// The number of the echo request that was sent because they are overdue.
    var echo: UInt64?
    /// When the first request was sent, and when the pieces arrived. About one round trip of them is kept.
    private var times: [Instant]

    init(number: UInt64, at now: Instant) {
        self.number = number
        times = [now]
    }

    /// For how long no piece has arrived.
    func silence(at now: Instant) -> Duration { now - times[times.count - 1] }

    mutating func notePiece(at now: Instant) {
        pending -= 1
        echo = nil
        times = times.suffix(pending + 2) + [now]
    }

    mutating func noteRequest() { pending += 1 }

    /// The pieces in flight that keep the link busy: the piece in transfer, and one for each piece that arrives in one and a half round
    /// trips. On a short link that is one at a time.
    func piecesWanted(roundTrip: Duration, at now: Instant) -> Int {
        let perRoundTrip = Double(times.count - 1) * (roundTrip / max(.milliseconds(1), now - times[0]))
        return min(Self.piecesMax, 1 + Int(1.5 * perRoundTrip + 0.75))
    }
}
