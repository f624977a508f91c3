import TestTraits
import Testing

@testable import KafkaClient

@Suite(.realTime, .timeLimit(.minutes(1))) struct KeepAliveTests {
    @Test func aBusyMemberStaysInItsGroupPastThePollInterval() async throws {
        try await withConsumer { other, _ in
            var options = ConsumerOptions()
            options.start = .earliest
            options.heartbeatInterval = .milliseconds(50)
            options.pollIntervalMax = .seconds(2)
            let client = await other.client
            let consumer = try KafkaConsumer(client, group: "g", topics: ["t"], options: options)
            try #expect(await pollOffsets(consumer) == Array(0..<10))
            for _ in 0..<30 {
                try await Task.sleep(for: .milliseconds(100))
                let isStable = try await consumer.keepAlive()
                #expect(isStable)
            }
            await consumer.close()
        }
    }
}
