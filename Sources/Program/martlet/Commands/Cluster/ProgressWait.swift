import ArgumentParser
import Foundation
import KafkaClient

/// Waits for the cluster, and prints a line whenever it makes progress.
enum ProgressWait {
    /// Waits until `count` returns 0.
    /// - Parameter timeout: seconds.
    static func wait(
        _ what: String, _ client: KafkaClient, timeout: Double, count: (ClusterView) async throws -> Int
    ) async throws {
        let began = ContinuousClock.now
        var last: Int?
        while true {
            let view = try await client.retrying { () async throws(KafkaClientError) in try await client.cluster(topics: nil) }
            let left = try await count(view)
            if left == 0 { return }
            if left != last { Console.note("remaining \(what): \(left)") }
            last = left
            if ContinuousClock.now - began > .seconds(timeout) {
                throw ValidationError(
                    "remaining \(what) after \(timeout) s: \(left). Is another node available for them? See martlet cluster status")
            }
            try await Task.sleep(for: .milliseconds(200))
        }
    }
}
