import Environment
import PeerCalls
import Testing

@testable import Node

@Suite struct ClockAgreementTests {
    /// One node's view. A clock is given in seconds ahead of the true time.
    private struct Observer {
        var agreement = ClockAgreement()
        var now = Instant.origin

        var secondsAhead: Int64? { agreement.calibration.offset.map { $0 / 1000 } }
        var isConfirmed: Bool { now < agreement.calibration.confirmedUntil }

        /// Exchanges reports for long enough to reach a finding.
        /// - Parameter peers: nil for a node that does not respond.
        mutating func compare(own: Int64, with peers: [Int64?], returnDelay: Duration = .zero) {
            let ids = peers.indices.map { NodeID(Int32($0)) }
            for _ in 0..<8 {
                let sentAt = now
                now = now + returnDelay
                for (id, ahead) in zip(ids, peers) {
                    guard let ahead else { continue }
                    let time = sentAt.nanoseconds / 1_000_000 + ahead * 1000
                    let report = ClockReport(probeSentAt: sentAt.nanoseconds, machineTime: time, agreedTime: nil, isWrong: false)
                    agreement.receive(report, from: id, at: now)
                }
                agreement.decide(among: Set(ids), machineTime: WallTime(milliseconds: now.nanoseconds / 1_000_000 + own * 1000), at: now)
                now = now + .seconds(1)
            }
        }
    }

    @Test(arguments: [[0, 0], [0, 0, 0], [0, 0, 0, nil], [0, 0, 0, 900], [0, -900]] as [[Int64?]])
    func aMajorityOverrulesAClock(peers: [Int64?]) {
        var node = Observer()
        node.compare(own: 900, with: peers)
        #expect(node.secondsAhead == 0 && node.isConfirmed)
        #expect(node.agreement.finding == .wrong(ahead: .seconds(900)))
    }

    @Test func inATieTheLaterClockStampsAndNothingExpires() {
        var later = Observer()
        later.compare(own: 900, with: [0, nil])
        #expect(!later.isConfirmed && later.agreement.finding == .disputed(ahead: .seconds(900)))
        var earlier = Observer()
        earlier.compare(own: 0, with: [900, nil])
        #expect(!earlier.isConfirmed && earlier.agreement.finding == .disputed(ahead: .seconds(900)))
        #expect(earlier.secondsAhead == 900 && later.secondsAhead == 900)
    }

    @Test func aNodeThatIsCutOffStaysConfirmedUntilItsMonotonicClockLeaps() {
        var node = Observer()
        node.compare(own: 0, with: [0, 0])
        for _ in 0..<10 { node.compare(own: 0, with: [nil, nil]) }
        #expect(node.isConfirmed)
        node.now = node.now + .seconds(900)
        node.compare(own: 0, with: [nil, nil])
        #expect(!node.isConfirmed && node.agreement.finding == nil)
    }

    @Test(arguments: [4, 600]) func aSlowLinkIsNotAWrongClock(seconds: Int) {
        var node = Observer()
        node.compare(own: 0, with: [0, 0], returnDelay: .seconds(seconds))
        #expect(node.agreement.finding == nil && node.isConfirmed == (seconds == 4))
    }

    @Test func aClockThatDriftsAlongTheLimitStaysWrong() {
        var node = Observer()
        var verdicts: [Bool] = []
        for ahead: Int64 in [29, 31, 29, 10] {
            node.compare(own: ahead, with: [0, 0])
            verdicts.append(node.agreement.isWrong)
        }
        #expect(verdicts == [false, true, true, false])
    }

    @Test(arguments: [Int64.min, Int64.max]) func extremeNumbersInAReportDoNotOverflow(number: Int64) {
        var agreement = ClockAgreement()
        for second: Int64 in 1...4 {
            let now = Instant.origin + .seconds(second)
            for sentAt in [now.nanoseconds, number] {
                let report = ClockReport(probeSentAt: sentAt, machineTime: number, agreedTime: number, isWrong: false)
                agreement.receive(report, from: NodeID(2), at: now)
            }
            agreement.decide(among: [NodeID(2)], machineTime: WallTime(milliseconds: 0), at: now)
        }
        #expect(agreement.finding?.text.contains("days") == true)
    }
}
