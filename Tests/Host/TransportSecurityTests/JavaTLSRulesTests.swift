import NIOSSL
import Testing

@testable import TransportSecurity

@Suite struct JavaTLSRulesTests {
    private static let authority = "basicConstraints=CA:TRUE"
    private static let untrusted = "CERTIFICATE_VERIFY_FAILED"

    private let folder: CertificateFolder

    init() throws { folder = try CertificateFolder() }

    /// Writes NAME.key, NAME.pem, and NAME.chain with the certificate and its issuer's.
    private func issue(
        _ name: String, by issuer: String = "ca/ca", _ extensions: String = "basicConstraints=CA:FALSE",
        key: String = "EC -pkeyopt ec_paramgen_curve:P-256", days: Int = 1
    ) throws {
        try folder.shell(
            """
            echo '\(extensions)' > extensions
            openssl genpkey -algorithm \(key) -out \(name).key
            openssl req -new -key \(name).key -subj /CN=\(name) -out request
            openssl x509 -req -in request -CA \(issuer).pem -CAkey \(issuer).key -days \(days) -extfile extensions -out \(name).pem
            cat \(name).pem \(issuer).pem > \(name).chain
            """)
    }

    /// Like `issue`, but without the key identifiers that tell issuers of one name apart. Without an issuer, it is self-signed.
    private func issue(_ name: String, subject: String, by issuer: String? = nil, isAuthority: Bool = false, days: Int = 1) throws {
        let signer = issuer.map { "-CA \($0).pem -CAkey \($0).key" } ?? "-signkey \(name).key"
        try folder.shell(
            """
            echo basicConstraints=CA:\(isAuthority ? "TRUE" : "FALSE") > extensions
            echo subjectKeyIdentifier=none >> extensions
            echo authorityKeyIdentifier=none >> extensions
            test -f \(name).key || openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out \(name).key
            openssl req -new -key \(name).key -subj /CN=\(subject) -out request
            openssl x509 -req -in request \(signer) -days \(days) -extfile extensions -out \(name).pem
            cat \(name).pem \(issuer.map { $0 + ".pem" } ?? "") > \(name).chain
            """)
    }

    /// BoringSSL's reason; nil if the handshake succeeds.
    private func failure(client: NIOSSLContext, server: NIOSSLContext) -> String? {
        do {
            try MemoryHandshake.run(client: client, server: server)
            return nil
        } catch {
            return HandshakeFailure.word(error) ?? "\(error)"
        }
    }

    /// The distinct results of verifying a certificate as a client's and as a server's, in both versions of TLS.
    private func failures(of name: String, trusting anchor: String) throws -> Set<String?> {
        var own = folder.files
        own.authorities = folder.file("\(anchor).pem")
        let other = TLSFiles(certificate: folder.file("\(name).chain"), key: folder.file("\(name).key"), authorities: folder.file("ca.pem"))
        var results: Set<String?> = []
        for version in [TLSPolicy.Version.tls12, .tls13] {
            let policy = TLSPolicy(versions: version...version, peerCertificate: .required)
            let verifier = try TLSMaterial(own).context(policy).native
            let peer = try TLSMaterial(other).context(policy).native
            results.formUnion([failure(client: peer, server: verifier), failure(client: verifier, server: peer)])
        }
        return results
    }

    @Test func anIssuingCAAdmitsOnlyItsOwnValidCertificates() throws {
        for name in ["issuing", "other"] { try issue(name, Self.authority) }
        try issue("alice", by: "issuing")
        try issue("bob", by: "other")
        try issue("expired", by: "issuing", days: -1)
        try issue("mail", by: "issuing", "extendedKeyUsage=emailProtection")
        #expect(try failures(of: "alice", trusting: "issuing") == [nil])
        #expect(try failures(of: "bob", trusting: "ca") == [nil])
        for name in ["bob", "expired", "mail"] { #expect(try failures(of: name, trusting: "issuing") == [Self.untrusted], "\(name)") }
    }

    @Test func aPinnedCertificateAdmitsOnlyItself() throws {
        try issue("issuing", Self.authority)
        for name in ["alice", "bob"] { try issue(name, by: "issuing") }
        try issue("admin", by: "alice")
        try folder.shell("cp alice.pem pinned.pem")
        #expect(try failures(of: "alice", trusting: "pinned") == [nil])
        // The same name with another key.
        try issue("alice", by: "issuing")
        for name in ["alice", "bob", "admin"] { #expect(try failures(of: name, trusting: "pinned") == [Self.untrusted], "\(name)") }
    }

    @Test func eachPinnedCertificateOfOneSubjectIsAccepted() throws {
        for name in ["first", "second", "unknown"] { try issue(name, subject: "client") }
        try issue("expired", subject: "client", days: -1)
        try issue("issuing", subject: "issuing", isAuthority: true)
        try issue("namesake", subject: "issuing", isAuthority: true)
        for name in ["third", "fourth", "sibling"] { try issue(name, subject: "client", by: "issuing") }
        try folder.shell("cat expired.pem first.pem second.pem third.pem fourth.pem namesake.pem > all.pem")
        for name in ["first", "second", "third", "fourth"] { #expect(try failures(of: name, trusting: "all") == [nil], "\(name)") }
        for name in ["unknown", "expired", "sibling"] { #expect(try !failures(of: name, trusting: "all").contains(nil), "\(name)") }
    }

    @Test(arguments: [nil, "ca/ca"] as [String?])
    func eachTrustedCAOfOneSubjectAdmitsItsCertificates(root: String?) throws {
        for name in ["old", "new", "unknown"] {
            try issue(name, subject: "issuing", by: root, isAuthority: true)
            try issue("of-\(name)", subject: "client", by: name)
        }
        try folder.shell("cat old.pem new.pem > all.pem")
        for name in ["of-old", "of-new"] { #expect(try failures(of: name, trusting: "all") == [nil], "\(name)") }
        #expect(try !failures(of: "of-unknown", trusting: "all").contains(nil))
    }

    @Test func aSecondRootOfOneSubjectNeitherBreaksNorWeakensAChain() throws {
        for name in ["old", "new"] { try issue(name, subject: "root", isAuthority: true) }
        try issue("issuing", subject: "issuing", by: "old", isAuthority: true)
        try folder.shell("cp issuing.key reissued.key")
        try issue("reissued", subject: "issuing", by: "new", isAuthority: true)
        try issue("alice", subject: "alice", by: "reissued")
        try issue("pinned", subject: "pinned", by: "new")
        try issue("bob", subject: "bob", by: "pinned")
        try folder.shell("cat old.pem new.pem issuing.pem pinned.pem > all.pem")
        #expect(try failures(of: "alice", trusting: "all") == [nil])
        #expect(try !failures(of: "bob", trusting: "all").contains(nil))
    }

    @Test func aRenewedCAIsPreferredToItsExpiredCertificate() throws {
        try issue("root", subject: "root", isAuthority: true, days: -1)
        try folder.shell("cp root.pem expired.pem")
        try issue("root", subject: "root", isAuthority: true)
        try issue("alice", subject: "alice", by: "root")
        try folder.shell("cat expired.pem root.pem > before.pem; cat root.pem expired.pem > after.pem")
        for store in ["before", "after"] { #expect(try failures(of: "alice", trusting: store) == [nil], "\(store)") }
        #expect(try failures(of: "alice", trusting: "expired") == [Self.untrusted])
    }

    @Test func anExpiredIssuerOfATrustedIntermediateIsALeftover() throws {
        try issue("expired", Self.authority, days: -1)
        try issue("issuing", by: "expired", Self.authority)
        try issue("alice", by: "issuing")
        try folder.shell("cat issuing.pem expired.pem ca.pem > all.pem")
        for store in ["all", "issuing"] { #expect(try failures(of: "alice", trusting: store) == [nil], "\(store)") }
    }

    @Test func aChainWithAnInsecureDigestOrAnUnusualCurveIsRejected() throws {
        try issue("rsa", Self.authority, key: "RSA")
        try issue("alice", by: "rsa")
        try folder.shell("openssl x509 -req -in request -CA rsa.pem -CAkey rsa.key -md5 -extfile extensions -out md5.pem")
        try issue("koblitz", Self.authority, key: "EC -pkeyopt ec_paramgen_curve:secp256k1")
        try issue("bob", by: "koblitz")
        let verifier = ChainVerifier(try TrustStore(NIOSSLCertificate.fromPEMFile(folder.file("ca.pem"))))
        func fault(_ names: String...) throws -> String? {
            verifier.verify(try names.flatMap { try NIOSSLCertificate.fromPEMFile(folder.file("\($0).pem")) }, of: .client)?.description
        }
        #expect(try fault("alice", "rsa") == nil)
        #expect(try fault("md5", "rsa") == "its certificate (CN=alice) is signed with an insecure or unsupported digest")
        #expect(
            try fault("bob", "koblitz")?.hasPrefix("the CA certificate (CN=koblitz) in the chain of its certificate (CN=bob) has a key")
                == true)
    }

    @Test func onlyARootOfVersion1IsACA() throws {
        for name in ["root", "pinned"] {
            try issue(name)
            let signer = name == "root" ? "-signkey root.key" : "-CA ca/ca.pem -CAkey ca/ca.key"
            try folder.shell("openssl x509 -req -in request \(signer) -out \(name).pem")
            try issue("of-\(name)", by: name)
        }
        #expect(try failures(of: "of-root", trusting: "root") == [nil])
        #expect(try failures(of: "of-pinned", trusting: "pinned") == [Self.untrusted])
    }

    @Test func aHashedDirectoryServesAsABundle() throws {
        try folder.shell("mkdir hashed; cp ca.pem client.pem hashed; cd hashed; openssl rehash .; rm client.pem")
        let store = try TrustStore(TLSDialler(bundle: folder.file("hashed")).configuration)
        #expect(store.all.map { $0.subject.hasPrefix("CN=Martlet CA") } == [true])
    }

    @Test func aPinnedCertificateKeepsItsLimits() throws {
        try issue("server", "extendedKeyUsage=serverAuth")
        try issue("admin", by: "server")
        #expect(try failures(of: "server", trusting: "server") == [nil, Self.untrusted])
        #expect(try failures(of: "admin", trusting: "server") == [Self.untrusted])
    }

    @Test func nodesThatShareASelfSignedServerCertificateAcceptEachOther() throws {
        try issue("node", "extendedKeyUsage=serverAuth")
        try folder.shell("openssl x509 -req -in request -signkey node.key -extfile extensions -out node.pem")
        let files = TLSFiles(certificate: folder.file("node.pem"), key: folder.file("node.key"), authorities: folder.file("node.pem"))
        let peer = try TLSMaterial(files).context(TLSPolicy(peerCertificate: .required)).native
        #expect(failure(client: peer, server: peer) == nil)
        try issue("admin", by: "node")
        #expect(try failures(of: "admin", trusting: "node") == [Self.untrusted])
    }

    @Test func aRootThatIsNoCAIssuesNothingEvenToItsOwnNodes() throws {
        try issue("root")
        try folder.shell("openssl x509 -req -in request -signkey root.key -extfile extensions -out root.pem")
        try issue("alice", by: "root")
        #expect(try failures(of: "alice", trusting: "root") == [Self.untrusted])
        let files = TLSFiles(certificate: folder.file("alice.pem"), key: folder.file("alice.key"), authorities: folder.file("root.pem"))
        let listener = try TLSMaterial(files).context(TLSPolicy(peerCertificate: .required)).native
        #expect(failure(client: listener, server: listener) == Self.untrusted)
    }

    @Test(arguments: ["EC -pkeyopt ec_paramgen_curve:P-521", "ED25519"])
    func keysThatJavaAcceptsAreAccepted(key: String) throws {
        try issue("alice", key: key)
        #expect(try failures(of: "alice", trusting: "ca") == [nil])
    }

    @Test func aShortRSAKeyIsRejected() throws {
        try issue("weak", Self.authority, key: "RSA -pkeyopt rsa_keygen_bits:768")
        try issue("alice", by: "weak")
        #expect(try !failures(of: "alice", trusting: "ca").contains(nil))
    }

    @Test func onlyTheListedTLS13SuitesAreUsed() throws {
        func context(_ suites: [TLS13Suite]) throws -> NIOSSLContext {
            var policy = TLSPolicy(versions: .tls13 ... .tls13)
            policy.tls13Suites = suites
            return try TLSMaterial(folder.files).context(policy).native
        }
        for suite in TLS13Suite.allCases {
            #expect(try failure(client: context([suite]), server: context([])) == nil)
            #expect(try failure(client: context([suite]), server: context([.aes256])) == (suite == .aes256 ? nil : "NO_SHARED_CIPHER"))
        }
    }

    @Test func theTrustedCAsAreAdvertisedIfTheyFit() throws {
        let material = try TLSMaterial(folder.files)
        #expect(try material.context(TLSPolicy(peerCertificate: .required)).native.configuration.sendCANameList)
        #expect(!JavaTLSRules.canAdvertise(Array(repeating: material.authorityDetails[0], count: 1000)))
    }

    @Test func pemTextsNeedNoFiles() throws {
        var files = TLSFiles(certificate: "node-1.pem", key: "node-1.key", authorities: "ca.pem")
        for name in files.paths { files.texts[name] = try TLSFiles.contents(of: folder.file(name)) }
        let policy = TLSPolicy(peerCertificate: .required)
        let context = try TLSContexts(files, [.listener(policy)])[policy]
        #expect(files.paths.isEmpty && failure(client: context, server: context) == nil)
    }
}
