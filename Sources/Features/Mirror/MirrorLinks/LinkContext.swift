import AdminProtocol
import ClusterMetadata
import Coordination
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Mirror
import NIOCore
import PeerCalls
import Replication

/// What the jobs of links use of their node. Confined to the home core.
struct LinkContext {
    /// Only the core runs the jobs' callbacks, so it outlives them.
    unowned let gateway: GatewayCore
    let connector: any SourceConnector

    var node: LocalNode { gateway.shared.localNode }
    var limits: LinkLimits { node.limits.links }
    var image: MetadataImage { gateway.metadata }
    var now: Instant { gateway.runtime.now }
    var isController: Bool { gateway.controller?.isLeading == true }

    func after(_ delay: Duration, _ action: @escaping () -> Void) { _ = gateway.runtime.setTimer(at: now + delay, action) }

    func log(_ level: LogLevel, link: String, _ text: String) { node.environment.log(level, "mirror \(link): \(text)") }

    /// The caller must close the client.
    func connect(_ settings: LinkSettings, clusterID: String?) -> SourceClient {
        var options = SourceOptions(
            bootstrap: settings.bootstrap, security: settings.security, clientID: "martlet-mirror", clusterID: clusterID)
        options.requestTimeout = limits.requestTimeout
        options.connectTimeout = limits.requestTimeout
        return SourceClient(options, connector: connector, runtime: gateway.runtime)
    }

    /// Decides on the controller's newest metadata. When `done` succeeds, this node's metadata is at least that new.
    func decide<Value: Sendable>(
        _ decision: @escaping @Sendable (MetadataImage) -> MetadataDecision<Value>, done: @escaping (Result<Value, MirrorReply>) -> Void
    ) {
        gateway.controllerClient.perform(decision) { result in
            done(
                result.mapError { error in
                    if case .outcomeUnknown = error {
                        return MirrorReply(.requestTimedOut, "the controller has changed; the operation may have taken effect")
                    }
                    guard case .refused(.diskFull) = error else { return MirrorReply(.notController, "the controller is unavailable") }
                    return MirrorReply(ErrorCode(error), "the controller's disk is full")
                })
        }
    }

    /// For a job that compares with the metadata in each round, and so repeats a change that has failed.
    func change(_ changes: @escaping @Sendable (MetadataImage) -> [MirrorChange], done: @escaping (_ isCommitted: Bool) -> Void) {
        decide({ MetadataDecision(changes($0).map(MetadataCommand.mirror), ()) }) {
            if case .success = $0 { done(true) } else { done(false) }
        }
    }

    /// Sends a call to all nodes that are up. `done` gets the responses that came in time.
    func askAll<Call: PeerCall>(_ call: Call, timeout: Duration, done: @escaping ([Call.Response]) -> Void) {
        let nodes = Set(gateway.shared.liveCluster.living + [node.id]).sorted()
        ask(nodes.map { ($0, call) }, timeout: timeout, done: done)
    }

    func coversAllGroups(_ shards: [RaftGroupID]) -> Bool { Set(shards).isSuperset(of: image.shards?.groups ?? []) }

    /// Asks the partitions' leaders. A partition without a responding leader is missing from the result.
    func progress(of groups: [RaftGroupID], link: String, timeout: Duration? = nil, done: @escaping (LinkProgress) -> Void) {
        var byNode: [NodeID: [RaftGroupID]] = [:]
        for case (let group, let leader?) in zip(groups, gateway.shared.liveCluster.leaders(of: groups)) {
            byNode[leader.node, default: []].append(group)
        }
        let calls = byNode.sorted { $0.key < $1.key }.map { ($0.key, PartitionProgressCall(link: link, groups: $0.value)) }
        ask(calls, timeout: timeout ?? limits.requestTimeout) { done(LinkProgress($0.flatMap { $0 })) }
    }

    func progress(of topics: [LinkedTopic], timeout: Duration? = nil, done: @escaping (LinkProgress) -> Void) {
        progress(
            of: topics.flatMap { $0.record.partitions.map(\.group) }, link: topics.first?.state.link ?? "", timeout: timeout, done: done)
    }

    func ask<Call: PeerCall>(_ calls: [(NodeID, Call)], timeout: Duration, done: @escaping ([Call.Response]) -> Void) {
        let responses = Collector<[Call.Response]>(count: calls.count) { done($0.flatMap { $0 }) }
        for (position, (node, call)) in calls.enumerated() {
            gateway.runtime.ask(for: timeout) {
                gateway.shared.peerClient.send(call, to: node, done: $0)
            } done: { (response: Call.Response??) in
                responses.set(position, (response ?? nil).map { [$0] } ?? [])
            }
        }
    }
}

/// The reports of partitions' leaders.
struct LinkProgress {
    private let byGroup: [RaftGroupID: PartitionProgress]

    init(_ reports: [PartitionProgress] = []) { byGroup = Dictionary(reports.map { ($0.group, $0) }) { first, _ in first } }

    subscript(group: RaftGroupID) -> PartitionProgress? { byGroup[group] }

    /// In order of partition.
    func of(_ topic: LinkedTopic) -> [PartitionProgress?] { topic.record.partitions.map { byGroup[$0.group] } }

    /// The partitions that have reported, as `topic-index`.
    func named(_ topics: [LinkedTopic]) -> [(name: String, report: PartitionProgress)] {
        topics.flatMap { topic in of(topic).enumerated().compactMap { index, report in report.map { ("\(topic.name)-\(index)", $0) } } }
    }

    /// Whether all partitions have logged the topic's current phase, and have no write in flight.
    func isDrained(_ topic: LinkedTopic) -> Bool { of(topic).allSatisfy { $0?.stage == .drained && $0?.serial == topic.state.serial } }

    func isWritable(_ topic: LinkedTopic) -> Bool { of(topic).allSatisfy { $0?.stage == .promoted } }
}

extension LinkedTopic {
    var name: String { record.name }
}

extension SourceClient {
    /// Sends an operation to a source that is a Martlet cluster.
    func perform(_ operation: MirrorOperation, timeout: Duration? = nil, done: @escaping (MirrorReply) -> Void) {
        administer(ManageLinks.with { $0.mirrorOperation = operation.encodedValue() }, timeout: timeout) { [self] result in
            switch result {
            case .failure(let failure): done(MirrorReply(failure))
            case .success(.failure(let refusal)):
                done(MirrorReply(refusal.code, refusal.message ?? "the source is not a Martlet cluster that supports mirrors"))
            case .success(.success(let response)):
                do throws(EntryCodingError) {
                    let reply = try MirrorReply.decodeValue(response.mirrorReply)
                    if reply.code == .notController || reply.code == .requestTimedOut { rotate() }
                    done(reply)
                } catch {
                    done(MirrorReply(.unsupportedVersion, "the source's response cannot be decoded: \(error)"))
                }
            }
        }
    }
}

extension MirrorReply {
    init(_ failure: SourceFailure) { self.init(failure.kind == .unsupported ? .unsupportedVersion : .brokerNotAvailable, "\(failure)") }
}

/// Parts of sentences for operators.
enum Phrase {
    static func count(_ number: some BinaryInteger, _ noun: String) -> String { "\(number) \(noun)\(number == 1 ? "" : "s")" }

    static func list(_ names: [String], shown: Int = 5) -> String {
        names.prefix(shown).joined(separator: ", ") + (names.count > shown ? " and \(names.count - shown) more" : "")
    }
}
