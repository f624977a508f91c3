import Testing

@testable import TransportSecurity

@Suite struct HostPatternTests {
    @Test func hostNamesMatchAsInClients() {
        var details = CertificateDetails()
        details.subject = "CN=plain,O=example"
        #expect(details.isValid(forHost: "plain"))
        details.hosts = ["*.Example.com", "exact"]
        details.addresses = ["0:0:0:0:0:0:0:1", "10.0.0.1"]
        for host in ["a.example.com", "EXACT", "::1", "10.0.0.1"] { #expect(details.isValid(forHost: host), "\(host)") }
        for host in ["plain", "example.com", "a.b.example.com", "10.0.0.2"] { #expect(!details.isValid(forHost: host), "\(host)") }
    }

    @Test(arguments: [
        ("kafka-*.example", "kafka-1.example", true), ("a*b*c.example", "a1b2c.example", true), ("a.example", "a.example.", true),
        ("kafka-*.example", "other.example", false), ("ab*ba.example", "aba.example", false), ("*", "localhost", false),
        ("local*", "localhost", false), ("a.*.example", "a.b.example", false), ("*.example", ".example", false),
        ("x*.example", "xn--bcher-kva.example", false), ("a_b.example", "a_b.example", false), ("\u{212A}afka", "kafka", false),
        ("127.0.0.1", "127.0.0.1", false),
    ])
    func aPatternMatchesAsInJava(pattern: String, host: String, matches: Bool) {
        var details = CertificateDetails()
        details.hosts = [pattern]
        #expect(details.isValid(forHost: host) == matches)
    }
}
