import COpenSSL
import Environment
import NIOSSL
import TestTraits
import Testing

@testable import TransportSecurity

struct CertificateTests {
    private func details(_ base64: String) throws -> CertificateDetails {
        try #require(CertificateDetails(try NIOSSLCertificate(bytes: Array(Self.pem(base64).utf8), format: .pem)))
    }

    private static func lines(_ base64: String) -> String {
        stride(from: 0, to: base64.utf8.count, by: 64).map { start in
            String(decoding: Array(base64.utf8)[start..<min(start + 64, base64.utf8.count)], as: UTF8.self) + "\n"
        }.joined()
    }

    /// What `X500Principal.getName()` of Java 17 says of the same certificates.
    @Test(arguments: [
        (
            SampleCertificates.attributes,
            ##"1.2.840.113549.1.9.1=#16056140622e63,CN=Duke \#1 x \<y\>\; a\\b\=c,OU=second,OU=Users \+ Friends,O=Acme\, Inc.,L=Fulton,ST=Some State,C=US"##
        ),
        (
            SampleCertificates.groups,
            "2.5.4.42=#0c0178,2.5.4.12=#0c024472,2.5.4.5=#13023432,STREET=Main 1,UID=u1+CN=Zoë Ünï 日本,DC=example,DC=com"
        ),
        (SampleCertificates.spaces, ##"CN=\ ,CN=\#hash,O=\ lead and trail\ "##),
        (SampleCertificates.alternatives, "CN=alice"),
    ])
    func subjectsAreWrittenAsJavaWritesThem(certificate: String, subject: String) throws {
        #expect(try details(certificate).subject == subject)
    }

    @Test func alternativeNamesUsesAndTimesAreRead() throws {
        let details = try details(SampleCertificates.alternatives)
        #expect(details.issuer == "CN=alice")
        #expect(details.hosts == ["a.b"])
        #expect(details.uris == ["spiffe://x/y"])
        #expect(details.emails == ["a@b"])
        #expect(details.addresses == ["1.2.3.4", "0:0:0:0:0:0:0:1"])
        #expect(details.usages == [CertificateDetails.forClients])
        #expect(details.notAfter.milliseconds - details.notBefore.milliseconds == 30 * CertificateExpiry.day)
        #expect(details.notBefore.day == "2026-12-17")
    }

    @Test func timesAreReadFromBothForms() throws {
        func read(_ tag: Int32, _ text: String) throws(MalformedCertificate) -> Int64 {
            let time = ASN1_STRING_type_new(tag)
            defer { ASN1_STRING_free(time) }
            ASN1_STRING_set(time, text, Int32(text.utf8.count))
            return try ASN1Values.time(time).milliseconds
        }
        #expect(try read(0x17, "700101000000Z") == 0)
        #expect(try read(0x18, "20240229235959Z") == 1_709_251_199_000)
        #expect(try read(0x17, "491231235959Z") == 2_524_607_999_000)
        #expect(try read(0x18, "00010101000000Z") == -62_135_596_800_000)
        for wrong in ["", "Z", "70010100000Z", "701301000000Z", "7001010000000", "70010100000aZ", "7001010000000Z", "7001010000Z"] {
            #expect(throws: MalformedCertificate.self) { _ = try read(0x17, wrong) }
        }
    }

    /// A peer's certificate is read before anybody has vouched for it.
    @Test(.slow) func anyBytesAreReadToAnEndOrRefused() throws {
        var random = SeededRandom(seed: 7)
        let whole = try NIOSSLCertificate(bytes: Array(Self.pem(SampleCertificates.alternatives).utf8), format: .pem).toDERBytes()
        for _ in 0..<20_000 {
            var bytes = whole
            for _ in 0..<Int.random(in: 1...4, using: &random) {
                bytes[Int.random(in: 0..<bytes.count, using: &random)] = .random(in: 0...255, using: &random)
            }
            if Bool.random(using: &random) { bytes.removeLast(Int.random(in: 0..<bytes.count, using: &random)) }
            _ = CertificateDetails(der: bytes)
        }
    }

    private static func pem(_ base64: String) -> String { "-----BEGIN CERTIFICATE-----\n\(lines(base64))-----END CERTIFICATE-----\n" }
}
