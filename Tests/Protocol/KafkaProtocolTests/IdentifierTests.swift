import Environment
import KafkaProtocol
import Testing

@Suite struct IdentifierTests {
    @Test func uuidsHaveKafkasTextForm() {
        // The ids of Kafka's metadata log and of nothing.
        #expect(KafkaUUID(high: 0, low: 1).description == "AAAAAAAAAAAAAAAAAAAAAQ")
        #expect(KafkaUUID.zero.description == "AAAAAAAAAAAAAAAAAAAAAA")
        #expect(KafkaUUID(high: .max, low: .max).description == "_____________________w")
        #expect(KafkaUUID(high: 0x0001_0203_0405_0607, low: 0x0809_0A0B_0C0D_0E0F).description == "AAECAwQFBgcICQoLDA0ODw")
    }

    @Test func namesAreComparedAndOrderedByTheirBytes() {
        let names = ["", "K", "cafe\u{301}", "caf\u{E9}", "\u{212A}"]
        #expect(names[1] == names[4] && names[2] == names[3])
        for (position, name) in names.enumerated() {
            for (place, other) in names.enumerated() {
                #expect((Name(name) == Name(other)) == (position == place))
                #expect((Name(name) < Name(other)) == (position < place))
                #expect(name.hasSameBytes(as: other) == (position == place))
            }
        }
        var table: NameTable<Int> = [:]
        for (position, name) in names.enumerated() { table[name] = position }
        #expect(table.count == names.count && table.names.map(Name.init) == names.map(Name.init))
        #expect(names.map { table[$0] } == Array(names.indices))
        table["K", default: 0] += 10
        table["\u{212A}"] = nil
        #expect(table["K"] == 11 && table.count == 4)
    }

    @Test func aUUIDsTextIsReadAgain() {
        var random = SeededRandom(seed: 1)
        for _ in 0..<1000 {
            let id = KafkaUUID(high: random.next(), low: random.next())
            #expect(KafkaUUID(id.description) == id)
            #expect(KafkaUUID(id.description + "==") == id)
        }
    }

    @Test func otherTextIsNoUUID() {
        for text in [
            "", "AAAAAAAAAAAAAAAAAAAAA", "AAAAAAAAAAAAAAAAAAAAAAA", "AAAAAAAAAAAAAAAAAAAAAB", "AAAAAAAAAA+AAAAAAAAAAA", "ä",
            "AAAAAAAAAAAAAAAAAAAAA=",
        ] {
            #expect(KafkaUUID(text) == nil, "\(text)")
        }
    }

    @Test func aRandomUUIDMayNameATopic() {
        var random = SeededRandom(seed: 2)
        for _ in 0..<2000 {
            let id = KafkaUUID.random(using: &random)
            #expect(!id.isReserved)
            #expect(!id.description.hasPrefix("-"))
            #expect(id.high >> 12 & 0xF == 4)
            #expect(id.low >> 62 == 2)
        }
    }

    @Test func aTimedUUIDContainsItsCreationTime() {
        var random = SeededRandom(seed: 3)
        for time: Int64 in [0, 1, 1_797_750_000_000, 253_402_300_799_999] {
            let id = KafkaUUID.timed(time, using: &random)
            #expect(id.milliseconds == time)
            #expect(KafkaUUID.timed(time, using: &random) != id)
            #expect(!id.isReserved)
            #expect(!id.description.hasPrefix("-"))
            #expect(KafkaUUID.random(using: &random).milliseconds == nil)
        }
        #expect(KafkaUUID.timed(-1, using: &random).milliseconds == 0)
        #expect(!KafkaUUID.timed(.max, using: &random).description.hasPrefix("-"))
        #expect(KafkaUUID.zero.milliseconds == nil)
    }

    @Test func errorCodesAreNamed() {
        #expect(ErrorCode.known.count == 135)
        #expect(ErrorCode.known.first == .unknownServerError)
        #expect(ErrorCode.known.allSatisfy { !$0.message.isEmpty && !$0.name.hasPrefix("ERROR_") })
        #expect(Set(ErrorCode.known.map(\.name)).count == 135)
        #expect(ErrorCode.notCoordinator.name == "NOT_COORDINATOR")
        #expect(ErrorCode.notCoordinator.retriable)
        #expect(!ErrorCode.topicAlreadyExists.retriable)
        #expect(ErrorCode(rawValue: 999).name == "ERROR_999")
        #expect(ErrorCode(rawValue: .min).name == "ERROR_-32768")
        #expect(!ErrorCode(rawValue: .max).retriable)
    }
}
