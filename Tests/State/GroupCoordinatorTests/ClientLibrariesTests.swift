import Testing

@testable import GroupCoordinator

@Suite struct ClientLibrariesTests {
    private func traits(_ name: String, _ version: String, clientID: String = "app") -> ClientTraits {
        ClientTraits(software: (name, version), clientID: clientID)
    }

    @Test func anUnknownOrMissingNameSelectsNothing() {
        #expect(traits("ClickHouse", "v25.8.1").isEmpty)
        #expect(traits("ClickHouse", "v25.8.1", clientID: "sarama").isEmpty)
        #expect(ClientTraits(software: nil, clientID: "app").isEmpty)
        #expect(ClientTraits(software: nil, clientID: "").isEmpty)
        #expect(traits("karafka", "v2.5.0-rdkafka-ruby-v0.22.0-librdkafka-v2.12.1").isEmpty)
    }

    @Test func noNameOfLibrdkafkaLiftsItsProtections() {
        let known = [traits("librdkafka", "2.16.0"), traits("node-rdkafka", "3.6.0"), ClientTraits(software: nil, clientID: "rdkafka")]
        for traits in known {
            #expect(traits.contains(.membersFollowCoordinator))
            #expect(traits.isDisjoint(with: [.retriesElsewhere, .toleratesEarlyUnlisting, .skipsStoppedNodes, .toleratesShortIntervals]))
        }
    }

    @Test(arguments: ["kafka-python-3.0.12", "aiokafka-0.14.0", "kgo", "sarama", "kafkajs", "app@host (github.com/segmentio/kafka-go)"])
    func aLibraryThatIsNotKnownToRetryItsAdminCallsKeepsTheRelay(clientID: String) {
        let traits = ClientTraits(software: nil, clientID: clientID)
        #expect(traits.contains(.retriesOffsetFetch) && !traits.contains(.retriesElsewhere))
    }

    @Test(arguments: ["apache-kafka-java", "kafka-python", "sarama"])
    func aLibraryThatJoinsTheListsOfAllNodesGetsNoDuplicates(name: String) {
        #expect(!traits(name, "3.0.12").contains(.toleratesDuplicateListings))
    }

    @Test func heartbeatsAreHeldFromTheOldestTestedVersion() {
        #expect(traits("librdkafka", "2.0.2-RC1").contains([.toleratesHeldHeartbeats, .toleratesHeldStaticHeartbeats]))
        #expect(!traits("librdkafka", "1.9.2").contains(.toleratesHeldHeartbeats))
        #expect(ClientTraits(software: nil, clientID: "aiokafka-0.14.0").contains(.toleratesHeldHeartbeats))
        #expect(!ClientTraits(software: nil, clientID: "aiokafka-0.12.0").contains(.toleratesHeldHeartbeats))
        let java = traits("apache-kafka-java", "4.3.0")
        #expect(java.contains(.toleratesHeldHeartbeats) && !java.contains(.toleratesHeldStaticHeartbeats))
        #expect(!traits("apache-kafka-java", "4.3.0", clientID: "app-StreamThread-1-consumer").contains(.toleratesHeldHeartbeats))
    }

    @Test func librdkafkaToleratesOneBrokerOnlyInVersionsThatKeepIt() {
        #expect(traits("librdkafka", "2.14.9").contains(.toleratesOneBroker))
        #expect(!traits("librdkafka", "2.15.0-RC1").contains(.toleratesOneBroker))
        #expect(!traits("confluent-kafka-javascript", "1.9.0-librdkafka-2.16.0").contains(.toleratesOneBroker))
        #expect(!traits("confluent-kafka-python", "2.14.0-rdkafka-2.16.0").contains(.toleratesOneBroker))
        #expect(traits("node-rdkafka", "3.6.0-librdkafka-2.12.0").contains(.toleratesOneBroker))
        #expect(!ClientTraits(software: nil, clientID: "rdkafka").contains(.toleratesOneBroker))
        #expect(ClientTraits(software: nil, clientID: "kgo").contains(.toleratesOneBroker))
    }
}
