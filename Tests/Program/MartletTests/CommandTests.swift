import ArgumentParser
import DisplayText
import Environment
import Journal
import KafkaRecords
import NIOCore
import Testing
import TransportSecurity

@testable import ClusterTools
@testable import martlet

struct CommandTests {
    @Test func everyCommandHasAnAbstractAndExamples() {
        func check(_ command: any ParsableCommand.Type, _ path: String) {
            let configuration = command.configuration
            #expect(!configuration.abstract.isEmpty, "\(path)")
            #expect(configuration.subcommands.isEmpty || !configuration.abstract.isEmpty)
            if path != "martlet" { #expect(configuration.discussion.contains("EXAMPLES"), "\(path)") }
            for sub in configuration.subcommands { check(sub, "\(path) \(sub._commandName)") }
        }
        check(Martlet.self, "martlet")
    }

    @Test func theBootstrapIsTheFlagThenTheEnvironmentThenLoopback() throws {
        let flagged = try ClusterOptions.parse(["--bootstrap", "a:1,b:2"])
        #expect(try flagged.addresses(environment: ["MARTLET_BOOTSTRAP": "c:3"]).map(\.description) == ["a:1", "b:2"])
        let bare = try ClusterOptions.parse([])
        #expect(try bare.addresses(environment: ["MARTLET_BOOTSTRAP": "c:3"]).map(\.description) == ["c:3"])
        #expect(try bare.addresses(environment: [:]).map(\.description) == ["127.0.0.1:9092"])
        #expect(throws: (any Error).self) { _ = try ClusterOptions.parse(["--bootstrap", "nonsense"]) }
        #expect(try ClusterOptions.parse(["--bootstrap-server", "c:3"]).addresses().map(\.description) == ["c:3"])
        #expect(throws: (any Error).self) { _ = try ClusterOptions.parse(["--bootstrap", "http://a:1"]) }
    }

    @Test func tlsIsSpokenWhereTheAddressOrAFlagSaysSo() throws {
        func speaksTLS(_ arguments: [String], _ environment: [String: String] = [:]) throws -> Bool {
            try ClusterOptions.parse(arguments).client(environment: environment).tls != nil
        }
        #expect(try speaksTLS(["--bootstrap", "SSL://a:1,b:2"]))
        #expect(try ClusterOptions.parse(["--bootstrap", "ssl://a:1, SSL://b:2"]).addresses().map(\.description) == ["a:1", "b:2"])
        #expect(try speaksTLS([], ["MARTLET_BOOTSTRAP": "SSL://a:1"]))
        // A node's own variables are no reason.
        #expect(try !speaksTLS(["--bootstrap", "a:1"], ["MARTLET_TLS_CA": "/nowhere/ca.pem"]))
        #expect(throws: TLSProblem.self) { try speaksTLS(["--bootstrap", "SSL://a:1"], ["MARTLET_TLS_CA": "/nowhere/ca.pem"]) }
        #expect(throws: TLSProblem.self) { try speaksTLS(["--bootstrap", "a:1", "--tls-ca", "/nowhere/ca.pem"]) }
        #expect(throws: (any Error).self) { try ClusterOptions.parse(["--bootstrap", "SSL://a:1,PLAINTEXT://b:2"]) }
    }

    @Test func aStartIsAWordAnOffsetOrATime() {
        #expect(StartPoint(argument: "earliest") == .earliest)
        #expect(StartPoint(argument: "latest") == .latest)
        #expect(StartPoint(argument: "42") == .offset(42))
        #expect(StartPoint(argument: "1970-01-01T00:00:01Z") == .timestamp(1000))
        #expect(StartPoint(argument: "1970-01-01T01:00:01.500+01:00") == .timestamp(1500))
        #expect(StartPoint(argument: "1970-01-02") == .timestamp(86_400_000))
        #expect(StartPoint(argument: "1970-01-01 00:00:01Z") == .timestamp(1000))
        #expect(StartPoint(argument: "@1500") == .timestamp(1500))
        #expect(StartPoint.time("-1h30m500ms", after: 10_000_000) == 4_599_500)
        #expect(StartPoint.time("-1w", after: 5) == 0)
        for wrong in ["-1", "soon", "", "2026-13-40T00:00:00Z", "2026-02-31", "+1h", "-h", "-1y", "@-1", "-9223372036854775807s"] {
            #expect(StartPoint(argument: wrong) == nil)
        }
        for day in ["2026-02-31", "2026-02-29", "2100-02-29", "2026-04-31", "2026-01-00"] {
            #expect(StartPoint(argument: "\(day)T00:00:00Z") == nil)
        }
        for time in ["24:00:00", "10:60:00", "10:00:61"] { #expect(StartPoint(argument: "2026-01-01T\(time)Z") == nil) }
        #expect(StartPoint(argument: "2000-02-29T23:59:59Z") == .timestamp(951_868_799_000))
    }

    @Test func aSettingIsSplitAtItsFirstEqualsSign() {
        #expect(KeyValue(argument: "a=b=c").map { [$0.key, $0.value] } == ["a", "b=c"])
        #expect(KeyValue(argument: "a=").map { [$0.key, $0.value] } == ["a", ""])
        #expect(KeyValue(argument: "=b") == nil && KeyValue(argument: "a") == nil)
    }

    @Test func columnsAreAsWideAsTheirWidestCell() {
        #expect(TextLayout.table(["A", "B"], [["long", "1"], ["x", "22"]]) == ["A     B", "long  1", "x     22"])
    }

    @Test func namesDoNotSteerTheTerminal() {
        #expect(
            TextLayout.table(["A", "B"], [["\u{1B}[31m", "1"], ["x\r\n", "2"]]) == ["A           B", "\\u001b[31m  1", "x\\r\\n       2"])
    }
}
