import Testing

@testable import NodeConfig

struct QueueOptionsTests {
    private func read(_ lines: String) throws -> QueueOptions? {
        try QueueOptions.read(try ConfigFile.parse("seaweedmq: {\(lines)}", path: "m.yaml"))
    }

    @Test func brokersAndFilersAreLists() throws {
        let options = try #require(try read("broker: ['SSL://a:1', 'ssl://b:2', 'SSL://a:1'], filer: 'c:3, http://d:4'"))
        #expect(options.brokers.addresses.map { "\($0)" } == ["a:1", "b:2"])
        #expect(options.filers.addresses.map { "\($0)" } == ["c:3", "d:4"])
        #expect(options.brokers.usesTLS && !options.filers.usesTLS && options.checksHostName)
    }

    @Test(arguments: [
        ("broker: 'a:1'", "seaweedmq.broker is set, but seaweedmq.filer is not"),
        ("filer: 'a:1'", "seaweedmq.filer is set, but seaweedmq.broker is not"),
        ("signing-key-file: key", "seaweedmq.signing-key-file is set, but seaweedmq.broker is not"),
        ("broker: ',', filer: 'b:2'", "is not valid"),
        ("broker: 'https://a:1', filer: 'b:2'", "is not valid"),
        ("broker: 'a:1,SSL://c:3', filer: 'b:2'", "mixes addresses with and without TLS"),
        ("broker: 'a:1', filer: 'b:2', tls.ca: ca.pem", "no address uses TLS"),
        ("broker: 'SSL://a:1', filer: 'b:2', tls.key: key", "but seaweedmq.tls.certificate is not"),
        ("broker: 'SSL://a:1', filer: 'b:2', tls.verify-host-name: false", "but seaweedmq.tls.ca is not"),
        ("broker: 'SSL://a:1', filer: 'b:2', tls.verify-host-name: never", "expected true or false"),
        ("broker: 'a:1', filer: 'b:2', signing-key-file: /no/such/file", "cannot be read"),
    ])
    func anIncompleteConfigurationIsRejected(lines: String, reason: String) {
        let error = #expect(throws: ConfigurationError.self) { try read(lines) }
        #expect(error?.description.contains(reason) == true, "\(String(describing: error))")
    }
}
