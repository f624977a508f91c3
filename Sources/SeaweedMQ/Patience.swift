import NIOCore

/// How long a publisher waits for what.
struct Patience: Sendable {
    /// For a connection.
    var connecting = TimeAmount.seconds(5)
    /// Before a broker that was lost is dialled again.
    var again = TimeAmount.seconds(1)
    /// Before a broker that was lost is asked for topics. One that has just begun knows of no broker, not even of itself, and goes by that for
    /// 30 s.
    var settling = TimeAmount.seconds(5)
    /// For a topic that is being made, and for a broker that takes on a partition.
    var searching = TimeAmount.seconds(35)
    /// For an answer that needs no work.
    var answer = TimeAmount.seconds(20)
    /// For the next acknowledgement. A broker that cannot write its buffers takes no more records after some 100 MB, and goes on as soon as it
    /// can.
    var taking = TimeAmount.seconds(30)
    /// For the next records to be on disk: brokers write every 5 s, unless they are told otherwise.
    var storing = TimeAmount.seconds(60)
    /// Between two looks at what is on disk.
    var looking = TimeAmount.seconds(1)
}

extension TimeAmount {
    /// For messages.
    var text: String { "\(nanoseconds / 1_000_000_000) s" }
    var duration: Duration { .nanoseconds(nanoseconds) }
}
