import Environment
import NIOCore
import Node
import Platform
import Synchronization

// Liveness and readiness probes.

extension AdminRouter {
    /// How long a core may take to respond. A healthy core takes microseconds.
    private static let lifeMax: Duration = .seconds(2)

    /// Checks that every core responds. A node that is still loading its data counts as live: a restart would only repeat the loading.
    func checkLife(_ reply: @escaping @Sendable (AdminResponse) -> Void) {
        guard let cores = stage.running?.cores else { return reply(.text(.ok, "the node is starting")) }
        let signs = (0..<cores.coreCount).map { core in
            let sign = loop.makePromise(of: Void.self)
            cores.loop(of: core).execute { sign.succeed() }
            let patience = loop.scheduleTask(in: .nanoseconds(Self.lifeMax.nanosecondsSaturating)) { sign.fail(NoSign(core: core)) }
            sign.futureResult.whenComplete { _ in patience.cancel() }
            return sign.futureResult
        }
        EventLoopFuture.andAllSucceed(signs, on: loop).whenComplete { result in
            switch result {
            case .success: reply(.text(.ok, "all \(signs.count) cores are responsive"))
            case .failure(let error): reply(.text(.serviceUnavailable, "\(error)"))
            }
        }
    }

    private struct NoSign: Error, CustomStringConvertible {
        var core: Int
        var description: String { "core \(core) has not responded for \(AdminRouter.lifeMax)" }
    }

    /// 200 if the node is ready for clients, otherwise 503 with the reason.
    /// - Parameter needsLeaders: false behind a load balancer, which would otherwise lose several nodes to one leaderless partition.
    func readiness(needsLeaders: Bool) -> AdminResponse {
        guard let reason = findObstacle(needsLeaders: needsLeaders) else { return .text(.ok, "ready") }
        return .text(.serviceUnavailable, "not ready: \(reason)")
    }

    /// 200 if the node serves clients and another node may stop, otherwise 503 with the reason.
    /// - Parameter retries: a check polls the leaders for the next one, so a failure is checked again before it is reported.
    func checkInSync(retries: Int = 3, _ reply: @escaping @Sendable (AdminResponse) -> Void) {
        let partial = readiness(needsLeaders: false)
        guard partial.status == .ok else { return reply(partial) }
        guard case .serving(_, _, let check) = stage else { return reply(readiness(needsLeaders: false)) }
        guard let reason = check.obstacle() else { return reply(partial) }
        guard retries > 0 else { return reply(.text(.serviceUnavailable, "not ready: \(reason)")) }
        loop.scheduleTask(in: TimeAmount(InSyncCheck.interval)) { self.checkInSync(retries: retries - 1, reply) }
    }

    /// Why the node is not ready for clients; nil if it is ready.
    var obstacle: String? { findObstacle(needsLeaders: true) }

    private func findObstacle(needsLeaders: Bool) -> String? {
        switch stage {
        case .starting: initRequests.obstacle
        case .opened(let node, _): node.obstacle() ?? "this node is about to accept clients"
        case .serving(let node, _, _): node.obstacle(needsLeaders: needsLeaders, isServing: true)
        case .stopping: "this node is stopping"
        }
    }
}
