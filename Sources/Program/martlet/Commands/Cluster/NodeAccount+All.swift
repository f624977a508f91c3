import ArgumentParser
import ClusterTools
import KafkaClient

extension NodeAccount {
    /// Each node's report on itself. Prints a note for each node that is left out.
    static func all(from client: KafkaClient) async throws -> [(node: Int32, account: NodeAccount)] {
        do { return try await all(from: client) { Console.note($0) } } catch let denial as NotAuthorized {
            throw ValidationError(denial.description)
        }
    }
}
