import Environment
import KafkaProtocol
import Testing

@testable import Gateway

@Suite struct OffenderLogTests {
    @Test func aClientIsNamedOnceInAPeriodForEachOffence() {
        let log = OffenderLog()
        #expect((0..<5).count { _ in log.admits(.decompression, of: .address("a"), at: .origin) } == 1)
        #expect(log.admits(.requestMemory, of: .address("a"), at: .origin))
        #expect(log.admits(.decompression, of: .address("b"), at: .origin))
        #expect(log.admits(.decompression, of: .address("a"), at: .origin + OffenderLog.period))
    }

    @Test func theLogRemembersABoundedNumberOfClients() {
        let log = OffenderLog()
        #expect((0..<3000).count { log.admits(.requestMemory, of: .address("\($0)"), at: .origin) } == OffenderLog.entriesMax)
    }

    @Test(arguments: [(ApiKey.offsetCommit, Offence.offsetCommits, 5000), (.joinGroup, .groupJoins, 100)])
    func onlyRequestsWithoutPauseAreNoticed(apiKey: ApiKey, offence: Offence, count: Int) {
        var (hasty, calm) = (RequestRates(), RequestRates())
        let noticed = (0..<count).compactMap { hasty.count(apiKey, at: .origin + .milliseconds($0))?.offence }
        let unnoticed = (0..<count).compactMap { calm.count(apiKey, at: .origin + .seconds($0))?.offence }
        #expect(noticed == [offence] && unnoticed.isEmpty)
    }
}
