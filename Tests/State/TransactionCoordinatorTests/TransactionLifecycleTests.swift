import Environment
import KafkaProtocol
import Replication
import TestTraits
import Testing

@testable import TransactionCoordinator

/// Producers that share ids, are fenced, come late and ask again, while leaders change and decisions are lost.
@Suite struct TransactionLifecycleTests {
    @Test(.slow, arguments: 1...90 as ClosedRange<UInt64>) func everyParticipantHearsOneOutcome(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        let host = TestTransactions()
        let names = ["a", "b"]
        var clients = (0..<4).map { (name: names[$0 % 2], producer: ProducerIdentity?.none, joined: Set<UInt64>(), raisesEpoch: $0 < 2) }
        host.hasRecords = { doubtful, participant in
            clients.contains {
                $0.name == doubtful.name && $0.producer?.id == doubtful.producerID && $0.joined.contains(participant.rawValue)
            }
        }
        /// What a client was told to be committed: the participants of it, by name and serial.
        var acknowledged: [String: [UInt64: Set<UInt64>]] = [:]
        for step in 0..<1500 {
            host.carriesOver = seed > 60 && step < 500
            let index = Int.random(in: clients.indices, using: &random)
            let client = clients[index]
            switch Int.random(in: 0..<16, using: &random) {
            case 0:
                host.changeLeader()
            case 1: host.advance(.milliseconds(Int64.random(in: 0...4000, using: &random)))
            case 2, 3, 4:
                // Some of those who were told write it; some say so twice, or late.
                guard let outcome = host.told.suffix(8).randomElement(using: &random) else { break }
                let some = outcome.participants.filter { _ in random.chance(0.7) }
                host.perform { $0.markersWritten(outcome.name, outcome.serial, by: some, &$1) }
            case 5:
                guard
                    case .success(let producer) = host.initialize(
                        client.name, timeout: 3000, as: random.chance(0.3) ? client.producer : nil)
                else { break }
                clients[index].producer = producer
                clients[index].joined = []
            case 6, 7, 8, 9, 10:
                guard let producer = client.producer else { break }
                let group = UInt64.random(in: 5000...5005, using: &random)
                if host.join(producer, [group], of: client.name) == .none { clients[index].joined.insert(group) }
            default:
                guard let producer = client.producer else { break }
                let commits = random.chance(0.7)
                let before = host.committed.transactions[client.name]?.serial
                guard case .success(let next) = host.end(producer, commits: commits, raisesEpoch: client.raisesEpoch, of: client.name)
                else {
                    break
                }
                clients[index].producer = next
                if commits, let serial = host.committed.transactions[client.name]?.serial, serial != before {
                    acknowledged[client.name, default: [:]][serial] = client.joined
                }
                clients[index].joined = []
            }
        }
        for _ in 0..<5 {
            host.advance(.seconds(5))
            for name in names { host.write(name) }
        }
        for name in names { #expect(host.committed.transactions[name]?.endedAs == nil, "\(name) hangs") }
        var outcomes: [String: [UInt64: Bool]] = [:]
        var heard: [String: [UInt64: Set<UInt64>]] = [:]
        for outcome in host.told {
            let before = outcomes[outcome.name, default: [:]].updateValue(outcome.commits, forKey: outcome.serial)
            #expect(before ?? outcome.commits == outcome.commits, "\(outcome.name) \(outcome.serial) has two outcomes")
            heard[outcome.name, default: [:]][outcome.serial, default: []].formUnion(outcome.participants.map(\.rawValue))
        }
        for (name, transactions) in acknowledged {
            for (serial, participants) in transactions {
                #expect(
                    outcomes[name]?[serial] == true && participants.isSubset(of: heard[name]?[serial] ?? []),
                    "\(name) \(serial) was told to be committed")
            }
        }
        #expect(host.told.contains { $0.commits })
    }
}
