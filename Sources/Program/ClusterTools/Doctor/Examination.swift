import ClusterMetadata
import Environment
import Foundation
package import KafkaClient
import KafkaMessages
import KafkaProtocol
package import NIOCore
import NIOPosix
import TransportSecurity

/// Connects to a cluster as a client does, first to the bootstrap servers and then to the advertised addresses, and records the results.
package struct Examination: Sendable {
    /// The group whose coordinator is looked up. Nothing is stored under this id.
    private static let group = "martlet-doctor"

    /// The APIs that producers and consumers require.
    private static let needed: [ApiKey] = [
        .produce, .fetch, .listOffsets, .metadata, .findCoordinator, .joinGroup, .syncGroup, .heartbeat, .leaveGroup, .offsetCommit,
        .offsetFetch,
    ]

    private static let loginErrors: [ErrorCode] = [.saslAuthenticationFailed, .unsupportedSaslMechanism, .illegalSaslState]

    let addresses: [BrokerAddress]
    let options: ClientOptions
    private let loops: any EventLoopGroup

    package init(addresses: [BrokerAddress], options: ClientOptions, loops: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton) {
        self.addresses = addresses
        self.options = options
        self.loops = loops
    }

    package func facts() async -> DoctorFacts {
        let visits = await visitAll(addresses.map { ($0, nil) })
        var facts = DoctorFacts(
            now: WallTime(milliseconds: Int64(Date().timeIntervalSince1970 * 1000)),
            bootstrapServers: zip(addresses, visits).map { DoctorFacts.BootstrapServer(address: $0, visit: $1) })
        guard let open = facts.bootstrapServers.first(where: { $0.visit.answer != nil }) else { return facts }
        let client = KafkaClient(bootstrap: [open.address], options: options)
        do throws(KafkaClientError) {
            let view = try await ClusterView.surveyed(by: client)
            facts.view = view
            if view.isSingleAddress {
                facts.singleAddressVisits = await visitNodes(behind: view.brokers[0].address)
            } else {
                let visits = await visitAll(view.brokers.map { ($0.address, $0.id) })
                facts.nodes = Dictionary(uniqueKeysWithValues: zip(view.brokers.map(\.id), visits))
            }
            facts.view = try await facts.survey(of: view).confirmedView { () async throws(KafkaClientError) in
                try await .surveyed(by: client)
            }
            facts.coordinatorFailure = await coordinatorFailure(client)
            // Older servers do not support ListTransactions.
            if facts.coordinatorFailure == nil, try await client.version(of: ListTransactionsRequest.self, at: .any) != nil {
                // Skip unresponsive nodes: their transactions have moved to other coordinators.
                let nodes = facts.nodes.filter { node, visit in visit.answer.map { Diagnosis.isIt(node, $0, view) } ?? false }
                let isReached = facts.singleAddressVisits.contains { $0.answer != nil }
                facts.openTransactions = try await client.openTransactions(on: isReached ? view.brokers.map(\.id) : nodes.keys.sorted())
            }
        } catch {
            facts.viewFailure = "\(error)"
        }
        await client.close()
        return facts
    }

    private func coordinatorFailure(_ client: KafkaClient) async -> String? {
        do throws(KafkaClientError) {
            _ = try await client.coordinators(of: [Self.group])
            return nil
        } catch {
            // A missing ACL for the group is not a fault of the cluster.
            return error.code == .groupAuthorizationFailed ? nil : "\(error)"
        }
    }

    // MARK: Visits

    /// Visits all addresses concurrently.
    private func visitAll(_ places: [(address: BrokerAddress, node: Int32?)]) async -> [Visit] {
        await withTaskGroup(of: (Int, Visit).self) { group in
            for (index, place) in places.enumerated() { group.addTask { (index, await visit(place.address, expecting: place.node)) } }
            var visits: [Int: Visit] = [:]
            for await (index, visit) in group { visits[index] = visit }
            return visits.sorted { $0.key < $1.key }.map(\.value)
        }
    }

    /// A load balancer may pick nodes at random, or always the same one.
    private static let visitsPerNodeMax = 8

    /// Visits a single-address listener's address until all running nodes have responded, or a visit fails.
    func visitNodes(behind address: BrokerAddress) async -> [Visit] {
        var visits: [Visit] = []
        var running: Set<Int32> = []
        var reached: Set<Int32> = []
        repeat {
            visits.append(await visit(address, expecting: nil))
            guard let account = visits.last?.answer?.account, let node = account.node else { break }
            reached.insert(node)
            running.formUnion([node] + (account.hears ?? []))
        } while reached != running && visits.count < Self.visitsPerNodeMax * running.count
        return visits
    }

    package func visit(_ address: BrokerAddress, expecting node: Int32?) async -> Visit {
        let connection: KafkaConnection
        do throws(KafkaClientError) {
            connection = try await connect(address, options)
        } catch {
            return await explain(error, connectingTo: address)
        }
        defer { connection.close() }
        do throws(KafkaClientError) {
            return .answered(try await queryNode(connection, expecting: node))
        } catch {
            if case .closed = error, options.login == nil, let mechanisms = await requiredMechanisms(at: address) {
                return .loginRequired(mechanisms)
            }
            return .mute("\(error)")
        }
    }

    package func explain(_ error: KafkaClientError, connectingTo address: BrokerAddress) async -> Visit {
        if case .cannotConnect(_, let failure) = error, failure != .tls(.noTLS) { return .failed(failure) }
        if let code = error.code, Self.loginErrors.contains(code) { return .loginRejected("\(error)") }
        // A TLS listener closes a plaintext connection, and the reverse.
        return await speaksOtherwise(address) ?? .mute("\(error)")
    }

    /// A SASL listener closes the connection of a client that has not authenticated. It lists its mechanisms to one that asks for an
    /// unknown one.
    /// - Returns: nil if it is no SASL listener.
    private func requiredMechanisms(at address: BrokerAddress) async -> [String]? {
        do throws(KafkaClientError) {
            let connection = try await connect(address, options)
            defer { connection.close() }
            let response = try await connection.send(SaslHandshakeRequest.with { $0.mechanism = "MARTLET-DOCTOR" })
            return response.errorCode == .unsupportedSaslMechanism && !response.mechanisms.isEmpty ? response.mechanisms : nil
        } catch {
            return nil
        }
    }

    private func connect(_ address: BrokerAddress, _ options: ClientOptions) async throws(KafkaClientError) -> KafkaConnection {
        try await KafkaConnection.connect(to: address, on: loops, options: options)
    }

    /// Retries with the other protocol: TLS instead of plaintext, or the reverse. Nil if that fails too.
    private func speaksOtherwise(_ address: BrokerAddress) async -> Visit? {
        var other = options
        // This connection is unencrypted or unverified, so it must not carry a password.
        other.login = nil
        do throws(TLSProblem) {
            other.tls = options.tls == nil ? try TLSDialler.trustingAnybody() : nil
        } catch {
            return .mute("\(error)")
        }
        do throws(KafkaClientError) {
            try await connect(address, other).close()
            return options.tls == nil ? .speaksTLS : .speaksPlaintext
        } catch .cannotConnect(_, .tls(let refusal)) where refusal != .noTLS {
            // The listener uses TLS, but the handshake needs more, such as a client certificate.
            return .speaksTLS
        } catch {
            return nil
        }
    }

    private func queryNode(_ connection: KafkaConnection, expecting node: Int32?) async throws(KafkaClientError) -> Visit.Answer {
        var response = Visit.Answer(account: try await connection.account())
        response.lacks = Self.needed.filter { connection.versions[$0] == nil }
        if let node, response.account.node == nil, connection.versions[.describeConfigs] != nil {
            response.isOther = try await isOther(than: node, connection)
        }
        return response
    }

    /// A Kafka-protocol server rejects DescribeConfigs for a node other than itself. Returns false if the user is not authorized.
    private func isOther(than node: Int32, _ connection: KafkaConnection) async throws(KafkaClientError) -> Bool {
        let request = DescribeConfigsRequest.with { request in
            request.resources = [
                .with {
                    $0.resourceType = 4
                    $0.resourceName = "\(node)"
                    $0.configurationKeys = [BrokerConfigs.brokerID.name]
                }
            ]
        }
        return try await connection.send(request).results.first?.errorCode == .invalidRequest
    }
}
