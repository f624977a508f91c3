import ClusterMetadata
import Environment
import Testing

@testable import NodeConfig
@testable import martlet

struct ConfigurationTests {
    private func file(_ text: String) throws -> [Setting] { try ConfigFile.parse(text, path: "m.yaml") }
    private func flag(_ key: String, _ value: String) -> Setting { Setting(key: key, value: value, source: .flag("--\(key)")) }

    @Test func nothingGivenIsOneNodeOnLoopback() throws {
        let options = try ServeOptions(places: [[]])
        #expect(options.listeners.map(\.name) == ["PLAINTEXT"])
        #expect(options.listeners[0].address == HostPort(host: "127.0.0.1", port: 9092))
        #expect(options.dataDirectory == "./martlet-data")
        #expect(options.node.settings.isEmpty)
        #expect(options.listeners[0].advertisedAddress(hostName: "never").address == options.listeners[0].address)
    }

    @Test func flagsWinOverTheEnvironmentAndThatOverTheFile() throws {
        let places = [
            [flag("listen", "c:3"), flag("num.partitions", "4")],
            try EnvironmentSettings.read(["MARTLET_LISTEN": "b:2", "MARTLET_DATA_DIR": "/env", "MARTLET_SET_num_partitions": "3"]).settings,
            try file("listen: a:1\ndata-dir: /file\nnum.partitions: 2\ncores: 1"),
        ]
        let options = try ServeOptions(places: places)
        #expect(options.listeners.map(\.address) == [HostPort(host: "c", port: 3)])
        #expect(options.dataDirectory == "/env")
        #expect(options.node.settings["num.partitions"] == "4")
        #expect(options.cores == 1)
    }

    @Test func theFileHasNestedKeysAndLists() throws {
        let settings = try file(
            "limits:\n  journal.total-bytes-max: 2GiB\n  connections:\n    requests-in-flight-max: 7\nlog.cleanup.policy: [compact, delete]"
        )
        #expect(
            settings.map(\.key) == ["limits.journal.total-bytes-max", "limits.connections.requests-in-flight-max", "log.cleanup.policy"])
        let options = try ServeOptions(places: [settings])
        #expect(options.node.limits.journal.totalBytesMax == 2 << 30)
        #expect(options.node.limits.connections.requestsInFlightMax == 7)
        #expect(options.node.settings["log.cleanup.policy"] == "compact,delete")
    }

    @Test func kafkasNamesMeanTheSame() throws {
        let options = try ServeOptions(places: [
            try file(
                """
                node.id: 3
                broker.rack: a
                listeners: PLAINTEXT://:9192
                advertised.listeners: PLAINTEXT://broker.example.com:9092
                log.dirs: /var/lib/martlet
                socket.request.max.bytes: 1MiB
                """)
        ])
        #expect(options.node.id == NodeID(3))
        #expect(options.node.rack == "a")
        #expect(options.listeners[0].address == HostPort(host: "0.0.0.0", port: 9192))
        #expect(options.listeners[0].advertised == HostPort(host: "broker.example.com", port: 9092))
        #expect(options.dataDirectory == "/var/lib/martlet")
        #expect(options.node.settings["socket.request.max.bytes"] == "1048576")
        #expect(options.node.settings["node.id"] == "3")
    }

    @Test(arguments: [
        ("num.partitions: zero", "m.yaml: num.partitions=zero is not valid: expected a number, at least 1"),
        ("nun.partitions: 1", "m.yaml: nun.partitions is not a known setting; did you mean num.partitions?"),
        ("nonsense: 1", "m.yaml: nonsense is not a known setting"),
        ("num_partitions: 1", "m.yaml: num_partitions is not a known setting; did you mean num.partitions?"),
        (
            "listen: 0.0.0.0",
            "m.yaml: listen=0.0.0.0 is not valid: expected HOST:PORT, for instance 0.0.0.0:9092, or NAME://HOST:PORT for each of several listeners"
        ),
        ("log.retention.ms: 7d", "m.yaml: log.retention.ms=7d is not valid: expected milliseconds, at least -1"),
        (
            "log.segment.bytes: 64MB",
            "m.yaml: log.segment.bytes=64MB is not valid: expected bytes, at least 1048576; sizes such as 64KiB, 64MiB or 1GiB are also accepted"
        ),
        (
            "log.segment.bytes: 4GiB",
            "m.yaml: log.segment.bytes=4294967296 is not valid: expected at most 2147483647; sizes such as 64KiB, 64MiB or 1GiB are also accepted"
        ),
        ("auto.create.topics.enable: perhaps", "m.yaml: auto.create.topics.enable=perhaps is not valid: expected true or false"),
        (
            "group.min.session.timeout.ms: 9\ngroup.max.session.timeout.ms: 8",
            "m.yaml: group.min.session.timeout.ms=9 is not valid: expected at most group.max.session.timeout.ms (8)"
        ),
        (
            "max.connections.per.ip: 0",
            "m.yaml: max.connections.per.ip=0 is not valid: expected 0 only together with max.connections.per.ip.overrides: otherwise no client could connect"
        ),
        ("connections.max.idle.ms: 0", "m.yaml: connections.max.idle.ms=0 is not valid: expected milliseconds, -1, or at least 1"),
        ("limits.connections.max: 9", "m.yaml: limits.connections.max is not a known setting; did you mean max.connections?"),
        (
            "node.state: drained",
            "m.yaml: node.state is stored in the cluster's metadata and cannot be set here: see martlet cluster --help"
        ),
        ("broker.id: 2\nnode.id: 1", "m.yaml: broker.id and node.id are the same setting: give only one of them"),
        (
            "listener.name.PLAINTEXT.ssl.key.password: a\nlistener.name.plaintext.ssl.key.password: b",
            "m.yaml: listener.name.PLAINTEXT.ssl.key.password and listener.name.plaintext.ssl.key.password are the same setting: give only one of them"
        ),
        ("cores: 0", "m.yaml: cores=0 is not valid: expected 1 to 256"),
        ("log-level: loud", "m.yaml: log-level=loud is not valid: expected debug, info, warning or error"),
        (
            "limits.journal.total-bytes-max: much",
            "m.yaml: limits.journal.total-bytes-max=much is not valid: expected bytes, for instance 65536 or 64MiB"
        ),
        ("data-dir: a\nlog.dir: b", "m.yaml: data-dir and log.dir are the same setting: give only one of them"),
        ("cores:", "m.yaml: cores has no value; remove the line to use the default"),
        ("- a", "m.yaml: expected lines of KEY: VALUE, for instance num.partitions: 6"),
    ])
    func aWrongSettingIsNamedWithItsPlaceAndWhatIsAllowed(text: String, message: String) throws {
        let error = #expect(throws: ConfigurationError.self) { _ = try ServeOptions(places: [try file(text)]) }
        #expect(error?.description == message)
    }

    @Test func aKeyMayNotStandTwice() {
        #expect(throws: ConfigurationError.self) { _ = try file("cores: 1\ncores: 2") }
        #expect(throws: ConfigurationError.self) { _ = try file("cores: 1\nlimits: {x: 1}\nlimits.x: 2") }
        #expect(throws: ConfigurationError.self) { _ = try ServeOptions(places: [[flag("cores", "1"), flag("cores", "2")]]) }
    }

    @Test func anEmptyFileSetsNothing() throws {
        #expect(try file("").isEmpty)
        #expect(try file("# only this\n").isEmpty)
    }

    @Test func anUnknownVariableIsReportedAndAnUnknownKeyInOneIsAnError() throws {
        #expect(
            try EnvironmentSettings.read(["MARTLET_DATADIR": "x", "PATH": "y", "MARTLET_BOOTSTRAP": "z"]).unknown == ["MARTLET_DATADIR"])
        #expect(throws: ConfigurationError.self) { _ = try EnvironmentSettings.read(["MARTLET_SET_nothing_like_it": "1"]) }
        let own = try EnvironmentSettings.read(["MARTLET_SET_LISTENER_NAME_EU_WEST_SSL_CLIENT_AUTH": "required"]).settings
        #expect(own.map(\.key) == ["listener.name.eu_west.ssl.client.auth"])
        let limit = try EnvironmentSettings.read(["MARTLET_SET_LIMITS_JOURNAL_SEGMENT_BYTES": "1MiB"]).settings
        #expect(limit.map(\.key) == ["limits.journal.segment-bytes"])
    }

    @Test func secretSettingsAreHidden() {
        let error = #expect(throws: ConfigurationError.self) {
            _ = try ServeOptions(places: [[flag("ssl.key.password", "one"), flag("ssl.key.password", "two")]])
        }
        #expect(error?.description == "--ssl.key.password: ssl.key.password is given twice: as [hidden] and as [hidden]")
    }

    @Test func kafkasWordsForNoLimitAndNobodyAreTaken() throws {
        let text = "connections.max.idle.ms: -1\nmax.connections.per.ip: 0\nmax.connections.per.ip.overrides: 10.0.0.1:5"
        #expect(try ServeOptions(places: [try file(text)]).node.settings["connections.max.idle.ms"] == "-1")
    }

    @Test func aSettingWithoutEffectIsReported() throws {
        #expect(
            try ServeOptions(places: [try file("num.io.threads: 8\nnum.partitions: 2")]).warnings == [
                "without effect in Martlet: num.io.threads"
            ])
    }

    @Test func everySettingOfMartletsOwnIsAFlag() throws {
        for key in OwnKey.allCases {
            let isSwitch = [.ephemeral, .acceptDataLoss, .acceptRevocationLists, .joinOnly].contains(key)
            let flags = try Serve.parse(isSwitch ? [key.flagName] : [key.flagName, "x"]).flags
            #expect(flags == [Setting(key: key.rawValue, value: isSwitch ? "true" : "x", source: .flag(key.flagName))])
        }
    }

    @Test(arguments: [
        ("log.retention.sm", ["log.retention.ms"]), ("MARTLET_DATADIR", ["MARTLET_DATA_DIR"]), ("listners", ["listeners"]),
        ("limits.connections.max", ["max.connections"]),
        ("partitions.num", ["num.partitions"]),
        ("group.max.sessions.timeout.ms", ["group.max.session.timeout.ms"]), ("xy", []), ("entirely.different", []),
    ])
    func aNameThatIsNearlyRightIsFound(wrong: String, right: [String]) {
        let near = Spelling.near(wrong, among: SettingTable.names + OwnKey.allCases.map(\.environmentName))
        #expect(near.prefix(1) == right.prefix(1))
    }

    @Test func sizesAreWrittenAsPeopleReadThem() {
        for text in ["1KiB", "64MiB", "3GiB", "1025"] { #expect(ByteSize(text)?.description == text) }
        #expect(ByteSize("1024KiB")?.description == "1MiB")
    }

    @Test func everyLimitThatIsNamedCanBeSet() throws {
        for key in LimitKeys.all.keys.sorted() {
            var limits = Limits()
            #expect(try LimitKeys.set(flag(key, "12345"), in: &limits))
            let changed = LimitKeys.all.filter { $0.value.place.text(in: limits) != $0.value.place.text(in: Limits()) }
            #expect(changed.mapValues { $0.place.text(in: limits) } == [key: "12345"])
            #expect(throws: ConfigurationError.self) { _ = try LimitKeys.set(flag(key, "0"), in: &limits) }
        }
    }

    @Test func theLimitsOfFeaturesKeepEachOthersValues() throws {
        let given = ["limits.shares.group-sessions-max": "7", "limits.shares.ordered-records-max": "8", "limits.links.stall-max-ms": "9"]
        let limits = try ServeOptions(places: [given.map { flag($0, $1) }]).node.limits
        for (key, value) in given { #expect(LimitKeys.all[key]?.place.text(in: limits) == value) }
    }

    @Test func aListenerOnAllAddressesAdvertisesTheMachinesNameAndSaysSo() throws {
        let options = try ServeOptions(places: [[flag("listen", "0.0.0.0:9092")]])
        let reported = options.listeners[0].advertisedAddress(hostName: "here")
        #expect(reported.address == HostPort(host: "here", port: 9092))
        #expect(reported.warning?.contains("here:9092") ?? false)
        let given = try ServeOptions(places: [[flag("listen", "0.0.0.0:9092"), flag("advertised", "broker")]])
        #expect(given.listeners[0].advertisedAddress(hostName: "here").address == HostPort(host: "broker", port: 9092))
        #expect(given.listeners[0].advertisedAddress(hostName: "here").warning == nil)
    }

    @Test func addressesAreReadAsPeopleWriteThem() {
        #expect(HostPort("[::1]:9092") == HostPort(host: "::1", port: 9092))
        #expect("\(HostPort(host: "::1", port: 1))" == "[::1]:1")
        for wrong in ["", "a", ":1", "a:b", "a:99999", "::1:9092"] { #expect(HostPort(wrong) == nil) }
    }
}
