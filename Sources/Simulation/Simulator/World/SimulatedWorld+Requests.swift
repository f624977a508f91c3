import Environment
import KafkaProtocol
import Replication
import Storage

// Clients that call the storage engine and the transaction coordinator directly.

extension SimulatedWorld {
    func serve(_ request: ClientRequest, on index: Int) {
        guard let alive = nodes[index].alive else { return }
        let queue = queue
        let network = network
        let environment = alive.environment
        let leaders = alive.node.gateway.leaders
        let node = nodes[index].configuration.id
        let shared = alive.node.gateway
        @Sendable func respond(_ outcome: SimulatedResponse.Outcome) {
            // A node that has crashed or lost power sends nothing.
            guard environment.crashReason == nil, !environment.simulatedDisk.isDead else { return }
            let reply = SimulatedResponse(client: request.client, number: request.number, from: index, outcome: outcome)
            queue.post(after: network.clientDelay(), .reply(reply))
        }
        shared.inboxes[shared.owner(of: request.group)].post { core in
            switch request.operation {
            case .append(let batch): core.partitions.engine.append(batch, to: request.group) { respond(.append($0)) }
            case .endTransaction(let end): core.partitions.engine.endTransaction(end, in: request.group) { respond(.endTransaction($0)) }
            case .transaction(let call):
                guard let shard = core.transactions[request.group] else {
                    return respond(.transaction(.failure(.notCoordinator(leader: nil))))
                }
                call.perform(on: shard) { respond(.transaction($0)) }
            case .read(let read):
                core.partitions.engine.read(read, from: request.group) { result in
                    respond(.read(result.flatMap { $0.inMemory }))
                }
            case .offset(let query): core.partitions.engine.offset(query, in: request.group) { respond(.offset($0)) }
            case .deleteRecords(let before):
                core.partitions.engine.deleteRecords(before: before, in: request.group) { respond(.deleteRecords($0)) }
            case .leader: respond(.leader(leaders.leader(of: request.group) ?? leaders.readOnlyServer(of: request.group, on: node)))
            }
        }
    }
}

extension LeaderTable {
    /// This node, if it serves reads for a partition that has lost its majority.
    fileprivate func readOnlyServer(of group: RaftGroupID, on node: NodeID) -> Leader? {
        readOnlyTerm(group).map { Leader(node: node, term: $0) }
    }
}

extension ReadOutcome {
    /// The result with its file regions read into memory, as a socket would send them.
    var inMemory: Result<ReadOutcome, StorageError> {
        var outcome = self
        var bytes = WireBytes()
        do throws(StorageError) {
            outcome.records = .bytes(try bytes.gather(records))
            return .success(outcome)
        } catch {
            return .failure(error)
        }
    }
}
