import Environment
import NIOSSL
import Testing

@testable import TransportSecurity

@Suite struct TrialTests {
    private static let mutual = TLSPolicy(peerCertificate: .required)
    private static let listener = TLSRole.listener(TLSPolicy())
    private static let peer = TLSRole.peer(mutual, NodeID(1))
    private static let p521 = "-algorithm EC -pkeyopt ec_paramgen_curve:P-521"

    private let folder: CertificateFolder

    init() throws { folder = try CertificateFolder() }

    private func problem(_ contexts: TLSContexts) -> NodeProblem? { contexts.refresh(always: false, at: TLSTrial.now) { _, _ in } }

    /// Expects that a change is not adopted in any role, that the problem has the text, and that the remedy works.
    private func expectRejected(_ roles: [TLSRole], _ text: String, after change: () throws -> Void) throws {
        try folder.shell("mkdir -p saved; cp ca.pem node-1.pem node-1.key saved")
        let contexts = try TLSContexts(folder.files, roles, hosts: { ["localhost"] })
        #expect(problem(contexts) == nil)
        try change()
        let found = try #require(problem(contexts))
        #expect(found.kind == .reloadFailed && found.text.contains(text), "\(found.text)")
        #expect(contexts.generation == 0)
        try folder.shell("cp saved/* .")
        #expect(problem(contexts) == nil)
    }

    private func expectAdopted(_ roles: [TLSRole], after change: () throws -> Void) throws {
        let contexts = try TLSContexts(folder.files, roles, hosts: { ["localhost"] })
        try change()
        #expect(problem(contexts) == nil)
        #expect(contexts.generation == 1)
    }

    @Test func aCertificateThatNodesCannotUseWithEachOtherIsRejected() throws {
        let both = [Self.listener, Self.peer]
        let foreign = try CertificateFolder()
        try expectRejected(both, "lacks the extended key usage clientAuth") { try folder.issue(usage: "serverAuth") }
        try expectRejected(both, "which is not a valid CA in") { try folder.issue(by: foreign) }
        try expectRejected(both, "which is not a valid CA in") { try folder.shell("cp '\(foreign.file("ca.pem"))' ca.pem") }
        try expectRejected(both, "does not name node-1") { try folder.issue(name: "node-2") }
        let ecdsaOnly = TLSPolicy(versions: .tls12 ... .tls12, suites: [.ecdsaAES128GCM], peerCertificate: .required)
        try expectRejected([.peer(ecdsaOnly, NodeID(1))], "fails a handshake between nodes") { try folder.issue(key: "-algorithm RSA") }
        try expectAdopted(both) { try folder.issue(key: Self.p521) }
    }

    @Test func aCertificateThatClientsCannotUseIsRejected() throws {
        try expectRejected([Self.listener], "lacks the extended key usage serverAuth") { try folder.issue(usage: "clientAuth") }
        try expectRejected([Self.listener], "expired on") { try folder.issue(days: -1) }
        try expectRejected([Self.listener], "is not valid for localhost") { try folder.issue(hosts: "DNS:other") }
        let ecdsaOnly = TLSPolicy(suites: CipherSuite.allCases.filter { $0.rawValue.contains("ECDSA") })
        try expectRejected([.listener(ecdsaOnly)], "fails a TLSv1.2 handshake") { try folder.issue(key: "-algorithm RSA") }
        try expectRejected([.listener(Self.mutual)], "every CA in") {
            try folder.shell("openssl x509 -in ca/ca.pem -signkey ca/ca.key -days -1 -out ca.pem")
        }
    }

    @Test func aListenerAloneNeedsNeitherClientAuthNorAKnownCA() throws {
        let roles = [Self.listener, .listener(Self.mutual)]
        try expectAdopted(roles) { try folder.issue(name: "public", usage: "serverAuth", by: CertificateFolder()) }
        for key in [Self.p521, "-algorithm ED25519", "-algorithm RSA"] { try expectAdopted(roles) { try folder.issue(key: key) } }
    }

    @Test func aCheckThatTheCurrentCertificateFailsTooRejectsNothing() throws {
        try folder.issue(hosts: "DNS:other")
        try expectAdopted([Self.listener]) { try folder.issue(hosts: "DNS:another") }
    }

    @Test func anExpiredCertificateGivesWayToOneWithAFaultWhichIsReported() throws {
        try folder.issue(days: -1)
        let contexts = try TLSContexts(folder.files, [Self.listener, Self.peer])
        try folder.issue(usage: "clientAuth")
        #expect(problem(contexts)?.kind == .certificateRejected)
        #expect(contexts.generation == 1)
        try folder.issue()
        #expect(problem(contexts) == nil)
    }

    @Test func aCertificateThatLosesTheNodesNameIsReportedIfItIsAdopted() throws {
        try folder.issue(days: -1)
        let contexts = try TLSContexts(folder.files, [Self.peer])
        try folder.issue(name: "other")
        #expect(problem(contexts)?.text.contains("does not name node-1") == true)
        try folder.issue()
        #expect(problem(contexts) == nil)
    }

    @Test(arguments: [["node-1.pem", "node-1.key", "ca.pem"], ["ca.pem", "node-1.key", "node-1.pem"]])
    func filesOfANewCAAreAdoptedWhenTheLastHasArrived(order: [String]) throws {
        let next = try CertificateFolder()
        let contexts = try TLSContexts(folder.files, [Self.listener, Self.peer])
        for name in order {
            try folder.shell("cp '\(next.file(name))' .")
            #expect((problem(contexts) == nil) == (name == order.last), "after \(name)")
        }
        #expect(contexts.generation == 1)
    }
}
