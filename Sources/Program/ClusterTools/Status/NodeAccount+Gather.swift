package import KafkaClient

extension NodeAccount {
    package struct NotAuthorized: Error, CustomStringConvertible {
        package let description = "this user is not authorized: it needs Describe on the cluster"
    }

    /// Each node's report on itself.
    /// - Parameter note: gets the reason for each node that is left out.
    package static func all(from client: KafkaClient, note: (String) -> Void) async throws -> [(node: Int32, account: NodeAccount)] {
        var accounts: [(node: Int32, account: NodeAccount)] = []
        let view = try await client.wholeCluster()
        try view.requireDirectListener()
        for broker in view.brokers {
            let account: NodeAccount
            do throws(KafkaClientError) {
                account = try await client.connection(to: .node(broker.id)).account()
            } catch {
                note("node \(broker.id) does not respond: \(error)")
                continue
            }
            guard account.node != nil else { throw NotAuthorized() }
            if let other = account.node, other != broker.id {
                note(
                    "node \(broker.id) was not asked: its advertised address \(broker.address) leads to node \(other). "
                        + "Use a listener on which every node advertises its own address")
                continue
            }
            accounts.append((broker.id, account))
        }
        for node in Set(accounts.flatMap { $0.account.nodeStates.keys }).sorted() where view.broker(node) == nil {
            note("node \(node) was not asked: it lacks the listener that this command uses")
        }
        return accounts
    }
}
