import ClusterMetadata
import Environment
import GroupCoordinator
import Testing
import TransactionCoordinator

@testable import Node

@Suite struct SettingsTests {
    @Test func theReportedDefaultIsTheRealDefault() {
        var limits = Limits()
        let defaults = BrokerConfigs.all.compactMap { config in config.defaultValue.map { (config.name, $0) } }
        limits.adopt(BrokerSettings(staticConfigs: Dictionary(uniqueKeysWithValues: defaults)))
        #expect("\(limits)" == "\(Limits())")
    }

    @Test func groupsHaveKafkasDefaultsExceptForTheInitialDelay() {
        var expected = GroupSettings(
            sessionTimeoutMilliseconds: 6000...1_800_000, membersMax: .max, offsetMetadataMax: 4096,
            offsetsRetentionMilliseconds: 7 * 24 * 3600 * 1000, historyRetentionMilliseconds: 7 * 24 * 3600 * 1000,
            expiryInterval: .seconds(600))
        expected.initialRebalanceDelay = .milliseconds(100)
        #expect(GroupSettings(BrokerSettings(staticConfigs: [:])) == expected)
    }

    @Test func theCleanupIntervalOfTransactionalIDsFollowsItsSetting() {
        let name = "transaction.remove.expired.transaction.cleanup.interval.ms"
        func interval(_ configs: [String: String]) -> Duration {
            TransactionSettings(BrokerSettings(staticConfigs: configs), firstEpoch: 0).expiryInterval
        }
        #expect(BrokerConfigs.definition(name)?.effect == .honoured)
        #expect(interval([:]) == .seconds(3600))
        #expect(interval([name: "250"]) == .milliseconds(250))
    }

    @Test func aLimitThatHasKafkasNameFollowsIt() {
        var limits = Limits()
        let settings = [
            "socket.request.max.bytes": "1", "connections.max.idle.ms": "2", "max.connections": "3", "max.connections.per.ip": "4",
            "max.connections.per.ip.overrides": "10.0.0.1:5,::1:6", "fetch.max.bytes": "7",
            "max.incremental.fetch.session.cache.slots": "8",
            "max.request.partition.size.limit": "9",
        ]
        limits.adopt(BrokerSettings(staticConfigs: settings))
        #expect(limits.connections.frameBytesMax == 1)
        #expect(limits.connections.idleMax == .milliseconds(2))
        #expect(limits.connections.connectionsMax == 3)
        #expect(limits.connections.connectionsPerAddressMax == 4)
        #expect(limits.connections.connectionsOfAddressMax == ["10.0.0.1": 5, "::1": 6])
        #expect(limits.fetchBytesMax == 7)
        #expect(limits.fetchSessionsMax == 8)
        #expect(limits.metadata.describedPartitionsMax == 9)
    }

    @Test func kafkasWordsForNoLimitAndNobodyAreUnderstood() {
        var limits = Limits()
        limits.adopt(BrokerSettings(staticConfigs: ["connections.max.idle.ms": "-1", "max.connections.per.ip": "0"]))
        #expect(limits.connections.idleMax == nil)
        #expect(limits.connections.connectionsPerAddressMax == 0)
    }
}
