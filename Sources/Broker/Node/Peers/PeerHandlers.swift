import ClusterMetadata
import Coordination
import Environment
import Gateway
import GroupCoordinator
import KafkaMessages
import PeerCalls
import RecordLog
import Replication
import Storage
import TransactionCoordinator

/// The handler of every call and notification. A handler runs on the thread that received the request, and posts its work to a core.
struct PeerHandlers: Sendable {
    private typealias Respond<Call: PeerCall> = PeerHandlerTable.Respond<Call>

    let environment: any NodeEnvironment
    let endpoints: [Endpoint]
    let cores: [Inbox<NodeCore>]
    let replicationCores: [Inbox<ReplicationCore>]
    let addresses: AddressProbes
    let sync: SyncTable
    let metadata: MetadataCell
    let features: [any NodeFeature.Type]

    /// The records that one core looks up in files for one request. Each lookup reads a few kB.
    private static let searchesMax = 32

    var table: PeerHandlerTable {
        let members = "a request about Raft group members"
        var table = PeerHandlerTable(environment)
        table.add(LogEndsCall.self, "a request about partitions") { findLogEnds($0, respond: $2) }
        table.add(RecordTimesCall.self, "a request for record timestamps") { findRecordTimes($0, respond: $2) }
        table.add(ProbeAddressesCall.self, "an address check request") { addresses.probe($0.addresses, for: $1, respond: $2) }
        table.add(EndpointsCall.self) { _, _, respond in respond(endpoints) }
        table.add(MemberAddresses.self) { report, _ in home.post { $0.context.connect(to: report.members) } }
        table.add(MemberReportsCall.self, members) { reportMembers($0, respond: $2) }
        table.add(LedGroupsCall.self, members) { findLedGroups($0, respond: $2) }
        table.add(HighestTermsCall.self, members) { call, _, respond in
            home.post { core in respond(call.groups.map(core.context.liveCluster.highestTerm)) }
        }
        table.add(RefoundGroup.self, members) { request, _ in
            cores[owner(of: request.group)].post { $0.salvageCollector.refound(request.group, after: request.after) }
        }
        table.add(SalvagedEntriesCall.self, members) { call, _, respond in
            cores[owner(of: call.group)].post { respond($0.historyRepair.respond(to: call)) }
        }
        table.add(HistoryReport.self) { report, peer in home.post { $0.historyExchange?.receive(report, from: peer) } }
        table.add(ReplicaHistoriesCall.self, members) { call, _, respond in
            gather(from: cores, { $0.historyRepair.respond(to: call) }, done: { respond($0.flatMap { $0 }) })
        }
        table.add(LaggingReplicasReport.self, "the replica status report") { noteLaggingReplicas($0, from: $1) }
        table.add(CompactedOffsetsReport.self, "the compaction progress report") { report, _ in noteCompaction(report) }
        table.add(DiskReport.self, "the disk report") { noteDisk($0, from: $1) }
        table.add(FitnessReport.self) { report, peer in home.post { $0.diskWatch?.receive(report, from: peer) } }
        table.add(LinkReport.self) { report, peer in home.post { $0.brokenLinks?.receive(report, from: peer) } }
        table.add(ClockProbe.self) { probe, peer in home.post { $0.clockWatch?.receive(probe, from: peer) } }
        table.add(ClockReport.self) { report, peer in home.post { $0.clockWatch?.receive(report, from: peer) } }
        table.add(DiskSpaceReport.self) { report, peer in
            home.post { core in
                core.context.liveCluster.conditionTable.note(report.disk, isCordoned: report.isCordoned, of: peer)
                let listeners = Dictionary(report.listeners.map { ($0.name, $0.works) }) { first, _ in first }
                core.context.liveCluster.conditionTable.note(report.address, listeners: listeners, of: peer)
            }
        }
        table.add(ReplicaSizesCall.self) { measureReplicas($0, respond: $2) }
        table.add(RepairCall.self) { serveRepair($0, from: $1, respond: $2) }
        table.add(FutureEpochReport.self, "a report of a leader epoch") { report, _ in raiseLeaderEpoch(report) }
        table.add(LeaveGroupCall.self, "a forwarded LeaveGroup request") { leaveGroup($0, respond: $2) }
        table.add(ClientTracesCall.self, "a request about clients") { traceClients($0, respond: $2) }
        table.add(ListGroupsCall.self) { list($0, respond: $2) }
        table.add(ListTransactionsCall.self) { list($0, respond: $2) }
        table.add(WriteMarkerCall.self) { writeMarker($0, respond: $2) }
        table.add(WriteMarkersCall.self) { writeMarkers($0, respond: $2) }
        table.add(JoinTransactionCall.self) { joinTransaction($0, respond: $2) }
        table.add(AbortTransactionsCall.self) { abortTransactions($0, respond: $2) }
        table.add(OpenTransactionCall.self) { findOpenTransaction($0, respond: $2) }
        table.add(PendingParticipantsCall.self) { findPendingParticipants($0, respond: $2) }
        for feature in features { feature.addPeerHandlers(to: &table, cores: CoreInboxes(environment: environment, all: cores)) }
        return table
    }

    // MARK: - Lag

    private func findLogEnds(_ call: LogEndsCall, respond: @escaping Respond<LogEndsCall>) {
        gather(from: cores) { core in
            call.groups.compactMap { group -> LogEnds? in
                guard core.context.owns(group), let partition = core.engine.report(group), partition.isLeading else { return nil }
                return LogEnds(group: group, start: partition.logStart, end: partition.logEnd)
            }
        } done: {
            respond($0.flatMap { $0 })
        }
    }

    private func findRecordTimes(_ call: RecordTimesCall, respond: @escaping Respond<RecordTimesCall>) {
        let offsets = call.offsets
        gather(from: cores) { core in
            let own = offsets.indices.filter { core.context.owns(offsets[$0].group) }
            return (own, core.engine.times(of: own.lazy.map { offsets[$0] }, searchesMax: Self.searchesMax))
        } done: { (results: [([Int], [RecordTimeLookup])]) in
            environment.readLane.run {
                var times: [RecordTime?] = Array(repeating: nil, count: offsets.count)
                for (own, lookups) in results { for (position, lookup) in zip(own, lookups) { times[position] = lookup.time() } }
                respond(times)
            }
        }
    }

    // MARK: - Raft groups

    private func reportMembers(_ call: MemberReportsCall, respond: @escaping Respond<MemberReportsCall>) {
        gather(from: cores, { core in call.groups.compactMap(core.memberReport) }, done: { respond($0.flatMap { $0 }) })
    }

    private func findLedGroups(_ call: LedGroupsCall, respond: @escaping Respond<LedGroupsCall>) {
        if call.electsPreferred { for core in cores { core.post { $0.steering.electPreferredLeaders(of: call.groups) } } }
        gather(from: replicationCores, { core in call.groups.filter(core.isLed) }, done: { respond($0.flatMap { $0 }) })
    }

    private func noteLaggingReplicas(_ report: LaggingReplicasReport, from peer: NodeID) {
        let lacking = SyncTable.Lacking(report.groups.map { ($0.group, $0.nodes) }, uniquingKeysWith: { first, _ in first })
        let changing = SyncTable.Changing(report.changing.map { ($0.group, $0) }, uniquingKeysWith: { first, _ in first })
        sync.note(lacking, changing: changing, from: peer, core: Int(report.core))
        for writes in report.writes {
            replicationCores[owner(of: writes.group)].post { core in
                let reception = core.snapshotProgress(of: writes.group)
                core.throttle.ledger.noteWritten(writes.bytes, to: writes.group, reception, at: core.environment.clock.now)
            }
        }
    }

    // MARK: - Storage

    private func noteCompaction(_ report: CompactedOffsetsReport) {
        for progress in report.partitions {
            cores[owner(of: progress.group)].post {
                $0.engine.partition(progress.group)?.compactionAgreement.noteCleaned(upTo: progress.end, by: report.voter)
            }
        }
    }

    private func noteDisk(_ report: DiskReport, from peer: NodeID) {
        home.post { $0.diskWatch?.receive(report, from: peer) }
    }

    private func measureReplicas(_ call: ReplicaSizesCall, respond: @escaping Respond<ReplicaSizesCall>) {
        gather(from: cores) { core in
            core.engine.sizes.map { ReplicaSize(group: $0.group, bytes: $0.bytes) }
        } done: { (byCore: [[ReplicaSize]]) in
            let sizes = byCore.flatMap { $0 }
            respond(ReplicaSizes(bytes: sizes.reduce(0) { $0 + $1.bytes }, replicas: call.listsReplicas ? sizes : []))
        }
    }

    private func serveRepair(_ call: RepairCall, from peer: NodeID, respond: @escaping Respond<RepairCall>) {
        cores[owner(of: call.group)].post { core in
            guard let partition = core.engine.partition(call.group) else {
                return respond(core.selfRepair.lostManifests.respond(to: call.request, of: call.group))
            }
            if case .checksums(let offsets, isDisputed: true) = call.request { core.selfRepair.disputes.open(offsets, of: partition) }
            RepairSource(partition).respond(to: call.request, of: peer, done: respond)
        }
    }

    private func raiseLeaderEpoch(_ report: FutureEpochReport) {
        cores[owner(of: report.group)].post { core in
            if let partition = core.engine.partition(report.group) { core.engine.futureEpochs.raise(above: report.epoch, in: partition) }
        }
    }

    // MARK: - Consumer groups

    private func leaveGroup(_ call: LeaveGroupCall, respond: @escaping Respond<LeaveGroupCall>) {
        // The client's connection is on another node, so its id must not match any connection here.
        let client = GroupClient(connection: ConnectionID(core: .max, serial: .max), clientID: call.clientID, host: call.host)
        home.post { core in
            core.gateway.coordinatorClient.leave(GroupLeave(call.message, version: call.version, client: client)) { result in
                if case .success(let response) = result { respond(response) } else { respond(nil) }
            }
        }
    }

    private func list<Call: ShardListCall>(_ call: Call, respond: @escaping Respond<Call>) {
        cores[owner(of: call.shard)].post { call.run(on: $0.gateway.coordinatorClient, done: respond) }
    }

    private func traceClients(_ call: ClientTracesCall, respond: @escaping Respond<ClientTracesCall>) {
        gather(from: cores) { core in
            core.gateway.clientTracer.traces(of: call.clients)
        } done: { (traces: [[ClientTrace]]) in
            let combined = call.clients.indices.map { position in
                ClientTrace(
                    hasLostOthers: traces.contains { $0[position].hasLostOthers }, isBack: traces.contains { $0[position].isBack })
            }
            respond(combined)
        }
    }

    // MARK: - Transactions

    private func writeMarker(_ call: WriteMarkerCall, respond: @escaping Respond<WriteMarkerCall>) {
        cores[owner(of: call.participant)].post { core in
            core.gateway.transactionParticipants.endTransaction(call.marker, in: call.participant) { respond($0) }
        }
    }

    private func writeMarkers(_ call: WriteMarkersCall, respond: @escaping Respond<WriteMarkersCall>) {
        guard !call.participants.isEmpty else { return respond([]) }
        let results = Answers<RaftGroupID?>(count: call.participants.count)
        for (index, participant) in call.participants.enumerated() {
            writeMarker(WriteMarkerCall(participant: participant, marker: call.marker)) { isWritten in
                if let all = results.add(isWritten ? participant : nil, at: index) { respond(all.compactMap { $0 }) }
            }
        }
    }

    private func joinTransaction(_ call: JoinTransactionCall, respond: @escaping Respond<JoinTransactionCall>) {
        let join = TransactionJoin(call.transactionalID, call.producer, call.participants, adds: call.adds)
        let shard = metadata.read { $0.transactionShards }?.group(for: join.name)
        cores[owner(of: shard ?? .metadata)].post { $0.gateway.transactionJoiner.enterLocally(join, done: respond) }
    }

    private func abortTransactions(_ call: AbortTransactionsCall, respond: @escaping Respond<AbortTransactionsCall>) {
        cores[owner(of: call.shard)].post { core in
            guard let shard = core.gateway.transactions[call.shard] else { return respond(false) }
            let reply: Reply<Void> = { if case .success = $0 { respond(true) } else { respond(false) } }
            shard.perform(onFullDisk: true, reply: reply) { transactions, decision in
                transactions.recoveryFence.abortTransactions(in: Set(call.participants), &decision)
                decision.respond(reply, ())
            }
        }
    }

    private func findOpenTransaction(_ call: OpenTransactionCall, respond: @escaping Respond<OpenTransactionCall>) {
        cores[owner(of: call.participant)].post {
            $0.gateway.transactionParticipants.hasOpenTransaction(of: call.producerID, in: call.participant, done: respond)
        }
    }

    private func findPendingParticipants(_ call: PendingParticipantsCall, respond: @escaping Respond<PendingParticipantsCall>) {
        cores[owner(of: call.shard)].post { core in
            guard let shard = core.gateway.transactions[call.shard] else { return respond(nil) }
            let reply: Reply<[PendingParticipants]> = { if case .success(let found) = $0 { respond(found) } else { respond(nil) } }
            shard.perform(onFullDisk: true, reply: reply) { $0.pendingParticipants(of: Set(call.producerIDs), reply: reply, &$1) }
        }
    }

    // MARK: - Cores

    private var home: Inbox<NodeCore> { cores[owner(of: .metadata)] }

    private func owner(of group: RaftGroupID) -> Int { LocalNode.owner(of: group, cores: cores.count) }

    /// Runs `work` on every core, and passes the results to `done` in order of core.
    private func gather<Core, Value: Sendable>(
        from inboxes: [Inbox<Core>], _ work: @escaping @Sendable (Core) -> Value, done: @escaping @Sendable ([Value]) -> Void
    ) {
        let results = Answers<Value>(count: inboxes.count)
        for (index, inbox) in inboxes.enumerated() {
            inbox.post { core in if let all = results.add(work(core), at: index) { done(all) } }
        }
    }
}
