import Environment
import NIOCore
import Node
import PeerCalls
import RecordLog
import Replication
import Storage

// Reads the committed offsets, then the log end offsets, then the timestamps of the first unread records. The order matters: if the end
// offset were read first, a consumer could appear to be past it.

extension AdminRouter {
    /// How long to wait for another node's response. After that, the local replica's log end offset is used.
    private static let peerMax: TimeAmount = .milliseconds(400)

    /// Partitions, or offsets in them, in one call to another node. Votes and heartbeats share the connection.
    private static let partitionsPerCallMax = 4096

    /// How long to wait for this node's cores. A healthy core responds within one turn.
    private static let coresMax: TimeAmount = .seconds(10)

    struct UnresponsiveCores: Error, CustomStringConvertible {
        var description: String { "the node's cores have not responded for 10 s" }
    }

    /// A promise for a result from the cores. It has a timeout, because the cores may stall or stop.
    private func answer<Value: Sendable>(_: Value.Type) -> EventLoopPromise<Value> {
        let promise = loop.makePromise(of: Value.self)
        let patience = loop.scheduleTask(in: Self.coresMax) { promise.fail(UnresponsiveCores()) }
        promise.futureResult.whenComplete { _ in patience.cancel() }
        return promise
    }

    /// Fails if the cores do not answer.
    func survey(_ node: Node) -> EventLoopFuture<Survey> {
        let cores = answer([CoreReport].self)
        node.report { cores.succeed($0) }
        return cores.futureResult.flatMap { cores in
            let survey = Survey(
                node: node, version: self.version, isReady: self.obstacle == nil, cores: cores, seriesMax: self.limits.seriesMax)
            let partitions = self.answer([PartitionReport].self)
            node.partitions { partitions.succeed($0) }
            return partitions.futureResult.flatMap { partitions in
                var survey = survey
                survey.partitions = Dictionary(uniqueKeysWithValues: partitions.lazy.map { ($0.group, $0) })
                return self.addLags(to: survey)
            }
        }
    }

    // MARK: - Lag

    private func addLags(to survey: Survey) -> EventLoopFuture<Survey> {
        endsElsewhere(survey).flatMap { ends in
            var lags = survey.lags
            lags.setEnds { group in
                if let reported = ends[group] { return (reported.start, reported.end) }
                return survey.partitions[group].map { ($0.logStart, $0.logEnd) }
            }
            let open = lags.measure(survey.groups, known: self.scrapes.value.times)
            let measured = survey.with(lags)
            return self.times(of: open.places, survey).map { times in
                var lags = measured.lags
                for (time, (place, entry)) in zip(times, zip(open.places, open.entries)) {
                    guard let time else { continue }
                    lags.times[entry] = time.milliseconds
                    // Cache exact timestamps: they never change, and most groups are idle most of the time.
                    if time.isExact || time == .onlyMarkers { self.scrapes.value.times[place] = time.milliseconds }
                }
                if self.scrapes.value.times.count > 2 * lags.times.count + 1000 { self.scrapes.value.times = [:] }
                return measured.with(lags)
            }
        }
    }

    /// Requests the log start and end offsets of partitions that other nodes lead.
    private func endsElsewhere(_ survey: Survey) -> EventLoopFuture<[RaftGroupID: LogEnds]> {
        let elsewhere = survey.lags.partitions.map(\.group).filter { survey.partitions[$0]?.isLeading != true }
        let responses = byLeader(elsewhere, survey.node) { $0 }.map { leader, partitions in
            send(LogEndsCall(groups: partitions), to: leader, by: survey.node)
        }
        return EventLoopFuture.whenAllSucceed(responses, on: loop).map { responses in
            Dictionary(responses.joined().lazy.map { ($0.group, $0) }) { $1 }
        }
    }

    /// Looks up record timestamps: in the local replica if it has the offset, otherwise at the partition's leader.
    private func times(of places: [PartitionOffset], _ survey: Survey) -> EventLoopFuture<[RecordTime?]> {
        guard !places.isEmpty else { return loop.makeSucceededFuture([]) }
        let here = places.indices.filter { places[$0].offset < survey.partitions[places[$0].group]?.logEnd ?? 0 }
        let local = answer([RecordTime?].self)
        let call = RecordTimesCall(offsets: here.map { places[$0] })
        _ = survey.node.peerClient.send(call, to: survey.node.configuration.id) { local.succeed($0 ?? []) }
        var responses = [local.futureResult.map { (here, $0) }]
        if here.count < places.count {
            let hereToo = Set(here)
            let elsewhere = places.indices.filter { !hereToo.contains($0) }
            for (leader, entries) in byLeader(elsewhere, survey.node, { places[$0].group }) {
                let asked = entries.map { places[$0] }
                responses.append(send(RecordTimesCall(offsets: asked), to: leader, by: survey.node).map { (entries, $0) })
            }
        }
        return EventLoopFuture.whenAllSucceed(responses, on: loop).map { responses in
            var times: [RecordTime?] = Array(repeating: nil, count: places.count)
            for (entries, found) in responses { for (entry, time) in zip(entries, found) { times[entry] = time } }
            return times
        }
    }

    // MARK: - Other nodes

    /// Groups the items by remote leader, in chunks of limited size, because votes and heartbeats share the connection.
    private func byLeader<Requested>(_ asked: [Requested], _ node: Node, _ group: (Requested) -> RaftGroupID) -> [(NodeID, [Requested])] {
        var byLeader: [NodeID: [Requested]] = [:]
        for (one, leader) in zip(asked, node.gateway.leaders.leaders(of: asked.map(group))) {
            if let leader, leader.node != node.configuration.id { byLeader[leader.node, default: []].append(one) }
        }
        return byLeader.sorted { $0.key < $1.key }.flatMap { leader, asked in
            stride(from: 0, to: asked.count, by: Self.partitionsPerCallMax).map {
                (leader, Array(asked[$0...].prefix(Self.partitionsPerCallMax)))
            }
        }
    }

    /// Always succeeds: the list is empty if there is no response in time.
    private func send<Call: PeerCall, Element: Sendable>(_ call: Call, to peer: NodeID, by node: Node) -> EventLoopFuture<[Element]>
    where Call.Response == [Element] {
        let response = loop.makePromise(of: [Element].self)
        let cancel = node.peerClient.send(call, to: peer) { response.succeed($0 ?? []) }
        let roundTrip = TimeAmount.nanoseconds(node.nodes.roundTrips.allowance(for: [peer]).nanosecondsSaturating)
        let timeout = loop.scheduleTask(in: Self.peerMax + roundTrip) {
            cancel()
            response.succeed([])
        }
        response.futureResult.whenComplete { _ in timeout.cancel() }
        return response.futureResult
    }
}
