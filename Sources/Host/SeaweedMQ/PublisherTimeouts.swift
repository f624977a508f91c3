import NIOCore

/// A publisher's timeouts, intervals and limits.
struct PublisherTimeouts: Sendable {
    /// The connect timeout.
    var connecting = TimeAmount.seconds(5)
    /// The delay before reconnecting to a lost broker, or retrying a lookup.
    var again = TimeAmount.seconds(1)
    /// The delay between reconnecting to a lost broker and the first topic lookup. A broker that has just started knows no brokers, not
    /// even itself, and caches that for 30 s.
    var settling = TimeAmount.seconds(5)
    /// The timeout for topic creation and partition assignment.
    var searching = TimeAmount.seconds(35)
    /// The timeout for a simple request.
    var answer = TimeAmount.seconds(20)
    /// The wait for an earlier stream to the same partition. A closed one ends within ``answer``, so any other is still in use.
    var ending = TimeAmount.seconds(25)
    /// The timeout for the next acknowledgement. A broker that cannot flush stops accepting records after about 100 MB, until it can.
    var taking = TimeAmount.seconds(30)
    /// The timeout for more records to reach the disk. Brokers flush every 5 s by default.
    var storing = TimeAmount.seconds(60)
    /// The interval for polling the filer.
    var looking = TimeAmount.seconds(1)
    /// The interval for checking that an open stream's topic was not deleted or recreated.
    var checking = TimeAmount.seconds(10)
    /// The calls on one connection, after which another is opened. A broker allows 1,000, and each partition's call stays open.
    var callsPerConnection = 500
    /// Concurrent requests to the filers, and connections to each. Further requests wait.
    var filerRequestsMax = 32
    /// Streams that are being opened. Further ones wait, because a broker that gets hundreds at once opens none in time.
    var openingsMax = 4
}

extension TimeAmount {
    /// For messages.
    var text: String { "\(nanoseconds / 1_000_000_000) s" }
    var duration: Duration { .nanoseconds(nanoseconds) }
}
