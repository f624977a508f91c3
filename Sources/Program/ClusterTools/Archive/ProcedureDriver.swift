package import ArchiveRestore
package import Environment
import Foundation
package import KafkaClient
package import ObjectStorage

/// Runs an `ArchiveProcedure` against a real cluster and a real store. Its steps block, so they get a thread of their own.
package struct ProcedureDriver: Sendable {
    private let store: S3Store
    private let cluster: ConnectedCluster
    private let clock: any Environment.Clock

    /// - Parameter report: gets the progress, line by line.
    package init(_ store: S3Store, _ client: KafkaClient, clock: any Environment.Clock, report: @escaping @Sendable (String) -> Void) {
        self.store = store
        self.clock = clock
        cluster = ConnectedCluster(client: client, address: store.address, report: report)
    }

    /// - Returns: what could not be restored, and why.
    /// - Throws: if a check fails. The archive and the cluster are then unchanged.
    package func restore(_ request: RestoreRequest) async throws -> [String] {
        try await run { context in
            var random = SystemRandomNumberGenerator()
            return ClusterRestore(request, context, using: &random)
        }
    }

    package func reclaim(takesOver: Bool, acceptsLoss: Bool, isDryRun: Bool) async throws {
        // A reclaim has no partial result: it throws.
        _ = try await run { ArchiveReclaim(takesOver: takesOver, acceptsLoss: acceptsLoss, isDryRun: isDryRun, $0) }
    }

    private func run(_ make: @escaping @Sendable (RestoreContext) -> any ArchiveProcedure) async throws -> [String] {
        try await withCheckedThrowingContinuation { continuation in
            Thread.detachNewThread { continuation.resume(with: Result { try takeSteps(make) }) }
        }
    }

    private func takeSteps(_ make: (RestoreContext) -> any ArchiveProcedure) throws -> [String] {
        let context = try RestoreContext(store: store, address: "\(store.address)", cluster: cluster, clock: clock, report: cluster.report)
        var procedure = make(context)
        while true {
            switch try procedure.step() {
            case .proceed: continue
            case .wait(let pause): Thread.sleep(forTimeInterval: pause / .seconds(1))
            case .finished(let failures): return failures
            }
        }
    }
}
