import Coordination
import Environment
import KafkaProtocol
import Testing

@testable import TransactionCoordinator

/// A shard that may keep 64 KiB.
@Suite struct TransactionMemoryTests {
    private let host = TestTransactions(bytesMax: 64 << 10)

    private func initialize(_ name: String, by user: String) -> ProducerResult? {
        host.ask { $0.initialize(name, timeoutMilliseconds: 60_000, as: nil, by: user, reply: $1, &$2) }
    }

    private func join(_ name: String, _ producer: ProducerIdentity, partitions: UInt64) -> ErrorCode? {
        let participants = Set((0..<partitions).map { RaftGroupID(5000 + $0) })
        let response: OpenTransactionResult? = host.ask { $0.join(name, producer, participants, reply: $1, &$2) }
        guard case .failure(let code)? = response else { return response == nil ? nil : ErrorCode.none }
        return code
    }

    @Test func oneUserGetsHalfAndKeepsUsingItsIDs() throws {
        let responses = (100..<200).map { initialize("t\($0)", by: "mallory") }
        #expect(responses.firstIndex(of: .failure(.policyViolation)) == (32 << 10) / 516)
        let producer = try #require(initialize("t100", by: "mallory")).get()
        #expect(join("t100", producer, partitions: 16) == ErrorCode.none)
        #expect(join("t100", producer, partitions: 100) == .policyViolation)
        let other = try #require(initialize("orders", by: "alice")).get()
        #expect(join("orders", other, partitions: 100) == ErrorCode.none)
    }

    @Test func idsCountAfterAnElectionAndUntilTheyExpire() {
        _ = initialize(String(repeating: "t", count: 30_000), by: "mallory")
        host.changeLeader()
        #expect(host.logic.memory.bytes == 30_512)
        host.advance(.seconds(8 * 24 * 3600))
        #expect(host.logic.memory.bytes == 0)
    }
}
