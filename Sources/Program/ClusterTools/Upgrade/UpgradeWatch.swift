import ClusterMetadata
import Environment
import Foundation
import KafkaClient

/// Observes every node over a connection that stays open between observations. That reveals every restart, however quick, in any release.
struct UpgradeWatch {
    private let clusterID: String?
    private let options: ClientOptions
    private var nodes: [ClusterView.Broker]
    private var clients: [Int32: KafkaClient] = [:]

    init(_ view: ClusterView, options: ClientOptions) {
        clusterID = view.clusterID
        nodes = view.brokers
        self.options = options
    }

    mutating func look() async -> UpgradeObservation {
        var once = options
        once.retryTimeout = .zero
        var responses: [(node: Int32, answer: Result<UpgradeObservation.Answer, KafkaClientError>)] = []
        for node in nodes {
            let client = clients[node.id] ?? KafkaClient(bootstrap: [node.address], options: once)
            clients[node.id] = client
            do throws(KafkaClientError) {
                let account = try await client.connection(to: .any).account()
                let view = try await client.wholeCluster()
                let state = try await client.nodeFacts(node.id)[NodeState.setting].flatMap(NodeState.init) ?? .active
                responses.append((node.id, .success(.init(view: view, account: account, state: state))))
                // A node may come back at another address.
                nodes = nodes.map { view.broker($0.id) ?? $0 }
            } catch {
                // Discard the client, because it would fail over to another node.
                await clients.removeValue(forKey: node.id)?.close()
                responses.append((node.id, .failure(error)))
            }
        }
        let now = WallTime(milliseconds: Int64(Date().timeIntervalSince1970 * 1000))
        return UpgradeObservation(clusterID: clusterID, responses, at: now)
    }

    func close() async {
        for client in clients.values { await client.close() }
    }
}
