import Dispatch
import NIOCore
import NIOPosix
import NameResolution
import Synchronization
import TestTraits
import Testing

@Suite(.realTime, .timeLimit(.minutes(1))) struct HostResolverTests {
    /// A DNS server that blocks the look-up of a name for which it has no outcome.
    private final class FakeDNS: Sendable {
        let outcomes = Mutex<[String: HostTable.Outcome]>([:])
        let lookups = Mutex<[String]>([])
        let release = DispatchSemaphore(value: 0)

        func set(_ host: String, _ address: String) throws {
            let address = try SocketAddress(ipAddress: address, port: 0)
            outcomes.withLock { $0[host] = .success([address]) }
        }

        func lookUp(_ host: String) -> HostTable.Outcome {
            lookups.withLock { $0.append(host) }
            if let outcome = outcomes.withLock({ $0[host] }) { return outcome }
            release.wait()
            release.signal()
            return .failure(HostLookupError("timed out", isTemporary: true))
        }
    }

    private let dns = FakeDNS()
    private let table: HostTable
    private let loop = MultiThreadedEventLoopGroup.singleton.next()

    init() { table = HostTable { [dns] in dns.lookUp($0) } }

    private func resolve(_ host: String) async throws -> String? {
        try await HostResolver(host, on: loop, table: table).initiateAQuery(host: host, port: 9094).get().first?.ipAddress
    }

    @Test func namesWithoutAResponseDelayNoOtherNameAndAreLookedUpOnce() async throws {
        defer { dns.release.signal() }
        let blocked = (0..<64).map { HostResolver("dead-\($0 % 32)", on: loop, table: table) }
        while dns.lookups.withLock({ $0.count }) < 32 { try await Task.sleep(for: .milliseconds(5)) }
        try dns.set("live", "127.0.0.2")
        #expect(try await resolve("live") == "127.0.0.2")
        #expect(dns.lookups.withLock { $0.count } == 33)
        for resolver in blocked {
            resolver.cancelQueries()
            await #expect(throws: HostLookupError.self) { try await resolver.resolution.get() }
        }
    }

    @Test func theLastAddressIsUsedWhileDNSFailsOrDoesNotRespond() async throws {
        defer { dns.release.signal() }
        for address in ["127.0.0.2", "127.0.0.3"] {
            try dns.set("node", address)
            // On a busy machine, even this look-up can be slow enough for the former address to be used.
            while try await resolve("node") != address {}
        }
        dns.outcomes.withLock { $0["node"] = .failure(HostLookupError("server failure", isTemporary: true)) }
        #expect(try await resolve("node") == "127.0.0.3")
        dns.outcomes.withLock { $0["node"] = nil }
        #expect(try await resolve("node") == "127.0.0.3")
    }

    @Test func aNameThatNoLongerExistsLosesItsAddress() async throws {
        try dns.set("node", "127.0.0.2")
        #expect(try await resolve("node") == "127.0.0.2")
        dns.outcomes.withLock { $0["node"] = .failure(HostLookupError("no such name", isTemporary: false)) }
        await #expect(throws: HostLookupError.self) { for _ in 0..<20 { _ = try await resolve("node") } }
    }

    @Test func anIPAddressNeedsNoLookUpAndAPortMustBeInRange() async throws {
        let resolver = HostResolver("::1", on: loop, table: table)
        #expect(try await resolver.initiateAAAAQuery(host: "::1", port: 9094).get() == [SocketAddress(ipAddress: "::1", port: 9094)])
        #expect(try await resolver.initiateAQuery(host: "::1", port: 9094).get().isEmpty)
        await #expect(throws: HostLookupError.self) { try await resolver.initiateAAAAQuery(host: "::1", port: -1).get() }
        #expect(dns.lookups.withLock { $0.isEmpty })
    }
}
