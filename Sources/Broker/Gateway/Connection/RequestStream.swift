import Environment
import KafkaProtocol
import NIOCore
import Storage

/// The bytes that a client sends on one connection, split into requests, and how the client has ended them.
///
/// A close looks like a half-close until a response is sent. So the requests before the end are served in either case, as in Kafka.
struct RequestStream {
    /// A half-close directly follows the last request. A client that closes its side later than this has probably stopped waiting.
    private static let halfCloseWithin = Duration.milliseconds(25)

    private var splitter = FrameSplitter()
    /// Received bytes, length prefixes included, that belong to no request that has started.
    private var unstartedBytes = 0
    /// The next request, if it waits for the responses to all earlier ones.
    private(set) var deferred: ByteBuffer?
    /// The latest request that a group's coordinator may keep waiting for a long time.
    private var latestGroupWait: ResponseSlot?

    /// Whether the client will send nothing more. Its last bytes may still be in the socket.
    private(set) var hasHungUp = false
    /// Whether its last byte has been received.
    private(set) var hasEnded = false
    /// Why no response can reach the client. Nil if one may.
    private(set) var unreachable: CloseReason?
    /// Set once the client has probably closed the connection, rather than half-closed it. Its reads that still wait for the disk are
    /// then skipped. Otherwise, clients that time out and retry would queue reads faster than a slow disk serves them.
    let abandonment = Abandonment()

    var isMidFrame: Bool { splitter.isMidFrame }
    /// The announced length of the incomplete request, and the bytes received of it.
    var partialFrame: (length: Int, received: Int) { (splitter.bytesBegun, splitter.bytesReceived) }
    /// False if the received bytes certainly contain no further request.
    var mayHoldRequest: Bool { unstartedBytes >= 4 + splitter.bytesBegun }

    mutating func noteRequest(_ apiKey: ApiKey, in slot: ResponseSlot) {
        switch apiKey {
        case .heartbeat, .consumerGroupHeartbeat, .joinGroup, .syncGroup: latestGroupWait = slot
        default: break
        }
    }

    /// Whether a heartbeat, a JoinGroup or a SyncGroup is in flight.
    func awaitsGroup(in responses: ResponseQueue) -> Bool { latestGroupWait.map { $0.rawValue >= responses.first } ?? false }

    mutating func append(_ bytes: ByteBuffer) {
        unstartedBytes += bytes.readableBytes
        splitter.append(bytes)
    }

    mutating func next(frameBytesMax: Int) -> FrameSplitter.Step {
        let step = deferred.take().map(FrameSplitter.Step.frame) ?? splitter.next(frameBytesMax: frameBytesMax, trustsLength: false)
        if case .frame(let frame) = step { unstartedBytes -= 4 + frame.readableBytes }
        return step
    }

    /// Undoes ``next(frameBytesMax:)``.
    mutating func putBack(_ frame: ByteBuffer) {
        deferred = frame
        unstartedBytes += 4 + frame.readableBytes
    }

    /// Drops the received bytes.
    mutating func clear() {
        deferred = nil
        splitter.clear()
        unstartedBytes = 0
    }

    mutating func noteHangUp(unreachable reason: CloseReason?) {
        hasHungUp = true
        unreachable = unreachable ?? reason
        if unreachable != nil { abandonment.set() }
    }

    mutating func noteEnd() {
        hasHungUp = true
        hasEnded = true
    }

    /// Whether the end of the stream is probably a close, and not a half-close.
    /// - Parameters:
    ///   - quiet: the time between the last byte and the end.
    ///   - isLibrary: whether the client is one of Kafka's client libraries, which do not half-close.
    func looksClosed(after quiet: Duration, isLibrary: Bool) -> Bool { !mayHoldRequest && (isLibrary || quiet > Self.halfCloseWithin) }
}
