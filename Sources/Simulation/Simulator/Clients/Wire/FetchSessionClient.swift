import KafkaMessages
import KafkaProtocol

/// The client side of a fetch session with one node (KIP-227). Tracks what the node already knows, so that requests can omit it.
struct FetchSessionClient {
    /// The fetch parameters that the node has for a partition.
    struct Told: Equatable {
        var offset: Int64
        var bytesMax: Int32
        var epoch: Int32
    }

    /// The session id; 0 if there is no session.
    private(set) var id: Int32 = 0
    /// The session epoch of the next request. 0 requests a new session.
    private(set) var epoch: Int32 = 0
    /// Whether the session identifies topics by id (v13 and later) or by name.
    private(set) var usesIDs: Bool
    /// The node incarnation that created the session.
    private(set) var peer: NodeKey?
    /// Keyed by the partition's index in the client's list.
    private(set) var told: [Int: Told] = [:]
    /// Whether a request is in flight. A session has only one at a time.
    var isRequesting = false

    init(usesIDs: Bool) { self.usesIDs = usesIDs }

    var versions: ClosedRange<Int16> { usesIDs ? 13...17 : 7...12 }

    /// Builds the next request with the partitions that changed, or with all partitions for a new session.
    mutating func ask(_ wanted: [(number: Int, place: PartitionPlace, told: Told)]) -> FetchRequest {
        var request = FetchRequest()
        request.sessionId = id
        request.sessionEpoch = epoch
        let known = epoch == 0 ? [:] : told
        for (number, place, new) in wanted where known[number] != new {
            var partition = FetchRequest.FetchPartition()
            partition.partition = place.partition
            partition.fetchOffset = new.offset
            partition.partitionMaxBytes = new.bytesMax
            partition.currentLeaderEpoch = new.epoch
            request.topics.append(
                .with {
                    $0.topic = place.topic
                    $0.topicId = place.topicID
                    $0.partitions = [partition]
                })
        }
        told = Dictionary(uniqueKeysWithValues: wanted.map { ($0.number, $0.told) })
        isRequesting = true
        return request
    }

    /// Adds partitions to the request's forgotten topics.
    static func forget(_ places: [PartitionPlace], in request: inout FetchRequest) {
        request.forgottenTopicsData = places.map { place in
            .with {
                $0.topic = place.topic
                $0.topicId = place.topicID
                $0.partitions = [place.partition]
            }
        }
    }

    /// The partitions in the session.
    var numbers: [Int] { told.keys.sorted() }

    /// Records the session id from a full response. It is 0 if the node created no session.
    mutating func began(_ id: Int32, with peer: NodeKey?) {
        self.id = id
        self.peer = peer
        epoch = id == 0 ? 0 : 1
    }

    mutating func continued() { epoch = epoch == .max ? 1 : epoch + 1 }

    /// Makes the next request start a new session and close any existing one.
    mutating func reset(usesIDs: Bool) {
        self.usesIDs = usesIDs
        epoch = 0
        told = [:]
    }

    /// Records that the session ended because it has no partitions left.
    mutating func ended() {
        id = 0
        epoch = 0
        told = [:]
    }
}
