import Environment
import Node
import RecordLog
import Testing

@testable import Storage

@Suite struct SharedRollTests {
    @Test func replicasWithDifferentSegmentsComeToEndThemAtTheSameOffset() throws {
        let script = PartitionScript(try ClusterFixture(nodes: 3))
        try script.create(on: [1, 2, 3], policy: "delete")
        let logs = try [1, 2, 3].map { try #require(script.partition(on: $0)).state.log }
        for log in logs { (log.configuration.segmentBytes, log.configuration.segmentTime) = (8 << 20, .seconds(1 << 40)) }
        for number in 0..<20 {
            try script.write("key", String(repeating: "x", count: 500_000))
            try script.cluster.advance(by: .milliseconds(100))
            // As after a snapshot.
            if number == 4 { logs[2].closeLastSegment(ifStartingBelow: .max) }
        }
        #expect(logs.map(\.segmentCount) == [2, 2, 3])
        #expect(logs.map { $0.lastSegment?.baseOffset } == [16, 16, 16])
    }
}
