import KafkaMessages
import KafkaProtocol
import Storage

/// WriteTxnMarkers, v1-v2: writes transaction markers to partitions. Martlet's coordinators do not use this API. Administrators use it to
/// abort hanging transactions (`kafka-transactions.sh abort`).
///
/// - v2: transaction version.
struct WriteTxnMarkersHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 1...2
    static let forwarding = ForwardingRule { $0.start($0.partitions.writeTxnMarkers) }

    let partitions: PartitionClient

    private struct Marker: Sendable {
        var end: TransactionEnd
        var topic: String
        var partition: Int32
    }

    static func admit(_ message: inout WriteTxnMarkersRequest, for access: Access) -> Admission<WriteTxnMarkersResponse> {
        if access.hasOnCluster(.clusterAction) { return .served }
        let markers = message.markers
        return access.toCluster(.alter) { code in answer(to: markers) { code } }
    }

    func handle(_ message: WriteTxnMarkersRequest, _ request: Request) {
        let markers = message.markers.flatMap { marker in
            let end = TransactionEnd(
                producerID: marker.producerId, producerEpoch: marker.producerEpoch, commits: marker.transactionResult, serial: 0,
                coordinatorEpoch: marker.coordinatorEpoch)
            return marker.topics.flatMap { topic in topic.partitionIndexes.map { Marker(end: end, topic: topic.name, partition: $0) } }
        }
        partitions.fanOut(markers, for: request, partition: { ($0.topic, $0.partition) }) { engine, group, marker, done in
            engine.endTransaction(marker.end, in: group, done: done)
        } done: { (outcomes: [PartitionOutcome<Void>]) in
            var next = outcomes.makeIterator()
            request.respond(Self.answer(to: message.markers) { next.next()?.code ?? .unknownServerError })
        }
    }

    ///
    /// - Parameter code: returns the error code of the next partition, in request order.
    static func answer(
        to markers: [WriteTxnMarkersRequest.WritableTxnMarker], _ code: () -> ErrorCode
    ) -> WriteTxnMarkersResponse {
        .with {
            $0.markers = markers.map { marker in
                .with {
                    $0.producerId = marker.producerId
                    $0.topics = marker.topics.map { topic in
                        .with {
                            $0.name = topic.name
                            $0.partitions = topic.partitionIndexes.map { index in
                                .with {
                                    $0.partitionIndex = index
                                    $0.errorCode = code()
                                }
                            }
                        }
                    }
                }
            }
        }
    }
}
