import Environment
import Gateway
import KafkaProtocol
import NIOCore
import Storage
import Synchronization

/// The node's end of a client connection: an ordered byte stream with latency in each direction.
final class SimulatedSocket: ConnectionOutput {
    let number: UInt64
    let client: Int
    let core: Int
    weak var connection: Connection?
    private let environment: SimulatedEnvironment
    private let queue: EventQueue
    private let network: SimulatedNetwork
    private var unsent = ByteBuffer()
    private var lastArrival: Int64 = 0
    private var isReading = true
    /// Bytes that arrived while reading was paused.
    private var unread = ByteBuffer()
    /// Whether the client has closed the connection. The node cannot tell that from a half-close until it sends something.
    private var hasEnded = false
    private(set) var isClosed = false

    init(number: UInt64, client: Int, core: Int, environment: SimulatedEnvironment, queue: EventQueue, network: SimulatedNetwork) {
        self.number = number
        self.client = client
        self.core = core
        self.environment = environment
        self.queue = queue
        self.network = network
    }

    func write(_ piece: WirePiece) {
        switch piece {
        case .bytes(let bytes): unsent.writeImmutableBuffer(bytes)
        case .file(let region):
            guard let region = region as? DiskRegion else { violated("a simulated node's files are its disk's") }
            do throws(DiskError) {
                unsent.writeImmutableBuffer(try region.read())
            } catch {
                environment.crash("a file that is being sent cannot be read: \(error)")
            }
        }
    }

    func flush() {
        guard unsent.readableBytes > 0 else { return }
        post(.toClient(client, connection: number, unsent))
        unsent = ByteBuffer()
        if hasEnded { postReset() }
    }

    func setReading(_ reading: Bool) {
        isReading = reading
        // Deliver in a later event, to avoid reentering the connection.
        if reading, unread.readableBytes > 0 { queue.post(after: 1, .toNode(environment.key, connection: number, ByteBuffer())) }
    }

    func close(afterSending: Bool) {
        if afterSending { flush() }
        isClosed = true
        post(.closed(client, connection: number))
        if hasEnded { postReset() }
    }

    /// Handles bytes from the client.
    func receive(_ bytes: ByteBuffer, at now: Instant) {
        unread.writeImmutableBuffer(bytes)
        guard isReading, !isClosed, unread.readableBytes > 0, let connection else { return }
        let all = unread
        unread = ByteBuffer()
        connection.received(all, at: now)
        if hasEnded { connection.receivedEnd(at: now) }
    }

    /// Handles the client's close, or the reset that follows it.
    /// - Returns: whether the socket is gone.
    func hangUp(at now: Instant) -> Bool {
        guard network.closesInOrder.load(ordering: .relaxed), !hasEnded, !isClosed, let connection else {
            connection?.closedByPeer()
            return true
        }
        hasEnded = true
        if connection.requestsInFlight > 0 { network.closesDuringRequests.add(1, ordering: .relaxed) }
        connection.peerHungUp(unreachable: nil)
        if unread.readableBytes == 0 { connection.receivedEnd(at: now) }
        return false
    }

    private func postReset() { queue.post(after: network.clientDelay(), .hungUp(environment.key, connection: number)) }

    /// Sends an event to the client, in stream order. Sends nothing once the process has crashed.
    private func post(_ event: Event) {
        guard environment.crashReason == nil, !environment.simulatedDisk.isDead else { return }
        lastArrival = max(lastArrival, queue.now + network.clientDelay())
        queue.post(at: lastArrival, event)
    }
}
