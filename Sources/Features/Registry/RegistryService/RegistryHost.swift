import ClusterMetadata
import Environment
import FeatureInterfaces
import Gateway
import KafkaProtocol
import Node
import PeerCalls
import RecordFormats
import Replication
import SchemaRegistry

/// Serves the registry's requests that need its leader. A node creates it on its home core when the registry is first used.
final class RegistryHost {
    typealias Respond = @Sendable (RegistryResponse) -> Void

    private struct Call {
        var request: RegistryRequest
        var caller: RegistryCaller
        var deadline: Instant
        var respond: Respond
        /// When a repeatable write is sent again, because it or its response may have been lost with a connection.
        var resendAfter = Duration.seconds(2)
    }

    let follower: RegistryFollower
    let upkeep: RegistryUpkeep
    private let writer: RegistryWriter
    private let context: CoreContext
    private let log: RegistryLog
    private let gate: RegistryGate

    init(_ context: CoreContext) {
        self.context = context
        log = RegistryLog(context)
        gate = context.gateway.shared.registry
        follower = RegistryFollower(context, gate: gate)
        writer = RegistryWriter(context, gate: gate, follower: follower)
        upkeep = RegistryUpkeep(context, gate: gate, follower: follower, writer: writer)
    }

    private var runtime: CoreRuntime { context.gateway.runtime }
    private var deadline: Instant { runtime.now + context.limits.schemaRegistry.waitMax }

    func serve(_ request: RegistryRequest, from caller: RegistryCaller, respond: @escaping Respond) {
        let call = Call(request: request, caller: caller, deadline: deadline, respond: respond)
        if request.isWrite { return forward(call) }
        let operation = gate.operation(request, of: caller)
        if operation.readsKnownSchema { return read(operation, respond: respond) }
        catchUp { [weak self] isCurrent in
            guard let self else { return }
            guard isCurrent else { return serveWithoutLeader(call) }
            read(gate.operation(request, of: caller), respond: respond)
        }
    }

    private func read(_ operation: RegistryOperation, respond: @escaping Respond) {
        let clusterID = context.gateway.metadata.clusterID
        log.lane.run { respond(operation.response(clusterID: "\(clusterID)")) }
    }

    func catchUp(done: @escaping (Bool) -> Void) {
        // The full wait is meant for an election. In a longer outage it would delay each reference of a schema, and each Produce request
        // with an unknown id, together with the later requests of its connection.
        let now = runtime.now
        let waitMax = context.limits.schemaRegistry.waitMax
        let outage: Duration = follower.trouble.map { now - $0.since } ?? .zero
        let wait: Duration = outage > waitMax ? waitMax / 10 : waitMax
        follower.catchUp(until: now + wait) { [weak self] outcome in
            switch outcome {
            case .current: done(true)
            // A restore may be about to create the topic, and "not found" is final for a client.
            case .noTopic: done(self?.upkeep.isRestoring == false)
            case .unavailable: done(false)
            }
        }
    }

    func handle(_ call: RegistryWriteCall, respond: @escaping @Sendable (RegistryWriteResult?) -> Void) {
        let reply: @Sendable (RegistryResponse?) -> Void = {
            respond($0.map { RegistryWriteResult(status: Int32($0.status), body: $0.body, alias: $0.alias) })
        }
        do {
            let request = try RegistryRequest(method: call.method, target: call.target, body: call.body)
            writer.submit(request, from: RegistryCaller(Principal(Name(call.principal)), at: call.address), respond: reply)
        } catch {
            reply(RegistryResponse(failure: error))
        }
    }

    private func forward(_ call: Call) {
        guard upkeep.prepareTopic(), let leader = log.leader, !context.liveCluster.isLost(leader) else { return retry(call) }
        let request = call.request
        let caller = call.caller
        let write = RegistryWriteCall(
            method: request.method, target: request.target, body: request.body, principal: "\(caller.principal)", address: caller.address)
        let timeoutMax = RegistryWriter.queueTimeMax + context.limits.schemaRegistry.checkMax + context.limits.schemaRegistry.waitMax
        let resends = request.isRepeatable && call.resendAfter < timeoutMax / 2
        runtime.ask(for: resends ? call.resendAfter : timeoutMax, { context.peerClient.send(write, to: leader, done: $0) }) {
            [weak self] (reply: RegistryWriteResult???) in
            guard let self else { return }
            if case .none = reply, resends {
                var again = call
                again.resendAfter *= 2
                return forward(again)
            }
            guard let delivered = reply ?? nil else { return request.isRepeatable ? retry(call) : call.respond(.outcomeUnknown) }
            guard let result = delivered else { return retry(call) }
            let response = RegistryResponse(status: Int(result.status), result.body, alias: result.alias)
            // Look-ups by id do not ask the leader, and the client may check its deletion with one.
            if request.method == "DELETE" { catchUp { _ in call.respond(response) } } else { call.respond(response) }
        }
    }

    private func retry(_ call: Call) {
        guard runtime.now < call.deadline else { return serveWithoutLeader(call) }
        _ = runtime.setTimer(at: runtime.now + RegistryFollower.retryPause) { [weak self] in self?.forward(call) }
    }

    private func serveWithoutLeader(_ call: Call) {
        let cause = upkeep.obstacle ?? follower.trouble?.cause ?? "its leader is changing, or its schemas are being loaded"
        let refusal = RegistryResponse(.noLeader, "The schema registry is unavailable: \(cause). Retry, or run `martlet doctor`")
        let operation = gate.operation(call.request, of: call.caller)
        let respond = call.respond
        log.lane.run { respond(operation.responseWithoutLeader() ?? refusal) }
    }
}
