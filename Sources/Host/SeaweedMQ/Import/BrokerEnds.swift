import NIOCore
import SwiftProtobuf

/// Asks the leaders of a topic's partitions for their end offsets. Confined to one event loop.
final class BrokerEnds {
    private static let requestsMax = 16

    private let brokers: BrokerPool
    private let readiness = SharedRequests<ServerAddress, Bool>()
    private let requests: ConcurrencyLimit
    private let loop: any EventLoop

    init(_ servers: SeaweedServers, on loop: any EventLoop) {
        var patience = PublisherTimeouts()
        // An operator is waiting, and nothing retries in a loop.
        patience.again = .zero
        brokers = BrokerPool(servers, on: loop, patience)
        requests = ConcurrencyLimit(Self.requestsMax, on: loop)
        self.loop = loop
    }

    func ends(of topic: MQTopic, _ assignments: [MQAssignment]) -> EventLoopFuture<[Int64]> {
        let ends = assignments.map { assignment in requests.run { [self] in end(of: topic, assignment) } }
        return EventLoopFuture.whenAllSucceed(ends, on: loop)
    }

    private func end(of topic: MQTopic, _ assignment: MQAssignment) -> EventLoopFuture<Int64> {
        guard let leader = ServerAddress(assignment.leaderBroker) else {
            return loop.makeFailedFuture(CallFailure("a partition has no broker"))
        }
        var request = MQRangeRequest()
        request.topic = topic
        request.partition = assignment.partition
        let broker = NIOLoopBound(brokers.connection(to: leader), eventLoop: loop)
        // A broker can crash if it gets a request about a topic before it has found a filer. `FindBrokerLeader` only fails then.
        let ready = readiness.result(for: leader) {
            broker.value.ask("FindBrokerLeader", Google_Protobuf_Empty()).map { (_: Google_Protobuf_Empty) in true }
        }
        return ready.flatMap { [request] _ -> EventLoopFuture<MQRangeResponse> in
            broker.value.ask("GetPartitionRangeInfo", request)
        }.flatMapThrowing { response -> Int64 in
            guard response.error.isEmpty else { throw CallFailure(CallFailure.plain(response.error)) }
            guard response.hasOffsets else { throw CallFailure("its response has no offsets") }
            return response.offsets.highWaterMark
        }.flatMapErrorThrowing { throw broker.value.failure($0) }
    }
}
