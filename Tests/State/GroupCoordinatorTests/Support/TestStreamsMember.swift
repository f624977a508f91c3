import Coordination
import Environment
import KafkaMessages
import KafkaProtocol

@testable import GroupCoordinator

/// One thread of an application. Like Kafka Streams, it names its tasks only after a change or an error.
final class TestStreamsMember {
    typealias Request = StreamsGroupHeartbeatRequest

    let coordinator: TestCoordinator
    let id: String
    let process: String
    var client: GroupClient
    var topology = Request.Topology.counting
    var port: UInt16?
    var instance: String?
    var epoch: Int32 = 0
    /// The last assignment that it was told, the one that it is switching to, and the one that it runs.
    private(set) var told: Set<StreamsTask> = []
    private(set) var starting: Set<StreamsTask>?
    private(set) var running: Set<StreamsTask> = []
    private var named: Set<StreamsTask>?
    private var endpointEpoch: Int32 = 0
    private(set) var last = StreamsHeartbeatResult(response: .failed(.unknownServerError))

    init(_ coordinator: TestCoordinator, _ id: String, process: String? = nil) {
        self.coordinator = coordinator
        self.id = id
        self.process = process ?? id
        let serial = id.utf8.reduce(UInt64(0)) { $0 &* 257 &+ UInt64($1) }
        client = GroupClient(connection: ConnectionID(core: 1, serial: serial), clientID: "client-\(id)", host: "/127.0.0.1")
        client.traits = .toleratesShortIntervals
    }

    var active: [Int32] { running.filter { !$0.isStandby }.map(\.partition).sorted() }
    var statuses: [StreamsStatus?] { (last.response.status ?? []).map { StreamsStatus(rawValue: $0.statusCode) } }

    /// Joins if its epoch is 0.
    /// - Parameter isLost: the client gets an error instead of the response.
    @discardableResult
    func beat(isLost: Bool = false, _ change: (inout Request) -> Void = { _ in }) -> ErrorCode {
        var request = Request()
        (request.groupId, request.memberId, request.memberEpoch, request.endpointInformationEpoch) = ("g", id, epoch, endpointEpoch)
        (request.instanceId, request.rackId, request.taskOffsets, request.taskEndOffsets, request.clientTags) = (nil, nil, nil, nil, nil)
        request.instanceId = instance
        let isJoin = epoch == 0
        (request.topology, request.processId, request.rebalanceTimeoutMs) = isJoin ? (topology, process, 300_000) : (nil, nil, -1)
        request.userEndpoint = isJoin ? port.map { port in .with { ($0.host, $0.port) = ("host", port) } } : nil
        let namesTasks = isJoin || named != running
        request.activeTasks = namesTasks ? wire(isStandby: false) : nil
        request.standbyTasks = namesTasks ? wire(isStandby: true) : nil
        request.warmupTasks = namesTasks ? [] : nil
        change(&request)
        let answer = Answer<StreamsHeartbeatResult>()
        coordinator.perform { $0.streams.heartbeats.heartbeat(request, from: client, reply: answer.reply, &$1) }
        last = answer.value ?? StreamsHeartbeatResult(response: .failed(.unknownServerError))
        if isLost || !last.response.errorCode.isNone { named = nil } else { take(last.response) }
        return last.response.errorCode
    }

    private func take(_ response: StreamsGroupHeartbeatResponse) {
        (epoch, endpointEpoch, named) = (response.memberEpoch, response.endpointInformationEpoch, running)
        guard let active = response.activeTasks, let standby = response.standbyTasks else { return }
        told = []
        for (list, isStandby) in [(active, false), (standby, true)] {
            for entry in list {
                let position = Int32(entry.subtopologyId) ?? -1
                told.formUnion(entry.partitions.map { StreamsTask(subtopology: position, partition: $0, isStandby: isStandby) })
            }
        }
        if starting == nil, told != running { starting = told }
    }

    private func wire(isStandby: Bool) -> [Request.TaskIDs] {
        running.filter { $0.isStandby == isStandby }.sorted().map { task in
            .with { ($0.subtopologyId, $0.partitions) = ("\(task.subtopology)", [task.partition]) }
        }
    }

    /// The switch of tasks that is under way ends, and the next one begins.
    func finishSwitch() {
        running = starting ?? running
        starting = told == running ? nil : told
    }

    func reconnect() {
        client.connection = ConnectionID(core: 2, serial: client.connection.serial &+ 1 << 32)
        client.connectedAt = coordinator.now
        named = nil
    }

    @discardableResult
    func leave(shutsDown: Bool = false) -> ErrorCode {
        beat { ($0.memberEpoch, $0.shutdownApplication, $0.topology) = (-1, shutsDown, nil) }
    }

    /// A static member's client closes, and its place is kept.
    @discardableResult
    func stop(shutsDown: Bool = false) -> ErrorCode {
        beat { ($0.memberEpoch, $0.shutdownApplication, $0.topology) = (-2, shutsDown, nil) }
    }
}

extension StreamsGroupHeartbeatRequest.Topology {
    /// Reads `t`, and has one store.
    static let counting = Self.with {
        $0.subtopologies = [.with { ($0.subtopologyId, $0.sourceTopics, $0.stateChangelogTopics) = ("0", ["t"], [.named("changes")]) }]
    }

    /// Writes `t` to a repartition topic, whose reader has one store.
    static let regrouping = Self.with {
        $0.subtopologies = [
            .with { ($0.subtopologyId, $0.sourceTopics, $0.repartitionSinkTopics) = ("0", ["t"], ["regrouped"]) },
            .with {
                ($0.subtopologyId, $0.repartitionSourceTopics, $0.stateChangelogTopics) = ("1", [.named("regrouped")], [.named("changes")])
            },
        ]
    }
}

extension StreamsGroupHeartbeatRequest.TopicInfo {
    static func named(_ name: String) -> Self { .with { $0.topic = name } }
}

extension TestCoordinator {
    /// A coordinator with streams groups, in a cluster with the topics of both topologies.
    static func forStreams(partitions: Int32 = 4, standbys: Int = 0, bytesMax: Int = .max) -> TestCoordinator {
        let coordinator = TestCoordinator.withTopic(partitions: partitions, bytesMax: bytesMax)
        for topic in ["regrouped", "changes"] { coordinator.metadata.create(topic, partitions: partitions) }
        coordinator.metadata.change { $0.standbys = standbys }
        return coordinator
    }

    var streamsGroup: StreamsMembership? { committed.groups["g"]?.membership.streams }

    /// Members, each in a process of its own, that run their targets.
    func stableStreamsMembers(_ ids: String...) -> [TestStreamsMember] {
        let members = ids.map { TestStreamsMember(self, $0) }
        settle(members)
        return members
    }

    func settle(_ members: [TestStreamsMember]) {
        for _ in 0..<8 {
            for member in members {
                member.beat()
                member.finishSwitch()
            }
        }
    }
}
