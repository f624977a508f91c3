import TestTraits
import Testing

@testable import AdminAPI

@Suite(.realTime) struct AccessTests {
    private func admits(_ access: AdminAccess, _ authorization: String? = nil, hasCertificate: Bool = false) -> Bool {
        access.admits(authorization: authorization, hasCertificate: hasCertificate)
    }

    @Test func withoutASecretEverybodyMay() {
        #expect(admits(AdminAccess()))
    }

    @Test func aTokenMustBeBroughtWhole() {
        let access = AdminAccess(token: { "secret" })
        #expect(admits(access, "Bearer secret"))
        #expect(admits(access, "bearer secret"))
        for wrong in [nil, "", "secret", "Bearer", "Bearer ", "Bearer secre", "Bearer secrets", "Bearer Secret", "Basic secret"] {
            #expect(!admits(access, wrong), "\(wrong ?? "nothing")")
        }
        #expect(!admits(access, hasCertificate: true), "certificates were not asked for")
    }

    @Test func aCertificateOrTheTokenWillDoWhereBothAreTaken() {
        let both = AdminAccess(token: { "secret" }, takesCertificates: true)
        #expect(admits(both, hasCertificate: true))
        #expect(admits(both, "Bearer secret"))
        #expect(!admits(both))
        #expect(!admits(AdminAccess(takesCertificates: true), "Bearer secret"))
    }

    @Test func onlyNamesThatNoWebSiteCanHaveAreAccepted() {
        let (local, open) = (AdminHosts(names: ["B1.example.com"], metricsAreOpen: false), AdminHosts(names: [], metricsAreOpen: true))
        let known = [
            "", "localhost", "martlet-1", "10.0.0.1", "::1", "::ffff:10.0.0.1", "b1.example.com.", "m-0.m.kafka.svc.cluster.local",
        ]
        for host in known + ["m.kafka.svc", "host.docker.internal"] { #expect(local.admits(host, to: .status), "\(host)") }
        for host in ["other.test", "localhost.other.test", "10.0.0.1.other.test", "b1.example.com.other.test", "other.test."] {
            let pages: [AdminPage?] = [.live, .ready, .metrics, .status, .connections, .logLevel, nil]
            #expect(pages.filter { local.admits(host, to: $0) } == [.live, .ready], "\(host)")
            #expect(pages.filter { open.admits(host, to: $0) } == [.live, .ready, .metrics], "\(host)")
        }
    }

    @Test func openMetricsOpenNoOtherPage() async throws {
        var access = AdminAccess(token: { "secret" })
        access.metricsAreOpen = true
        let node = try TestNode(access: access)
        #expect(await node.ask("/metrics").status == 200)
        for path in ["/", "/status", "/debug/connections", "/debug/settings", "/debug/logs", "/log-level", "/metrics/../status"] {
            #expect(await node.ask(path).status == 401, "\(path)")
        }
        try await node.close()
    }

    @Test func onlyHealthIsForEverybody() async throws {
        let node = try TestNode(access: AdminAccess(token: { "secret" }))
        #expect(await node.ask("/live").status == 200)
        #expect(await node.ask("/ready").status == 503)
        for path in ["/", "/metrics", "/status", "/debug/connections", "/debug/raft", "/debug/groups/g", "/log-level", "/nothing"] {
            #expect(await node.ask(path).status == 401, "\(path)")
        }
        for path in ["/debug/settings", "/debug/configs", "/debug/logs", "/debug/pprof/profile", "/debug/pprof/heap"] {
            #expect(await node.ask(path).status == 401, "\(path)")
        }
        #expect(await node.ask("/", token: "secret").status == 200)
        try await node.close()
    }
}
