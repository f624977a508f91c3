package import KafkaClient

/// The node to which `cluster recover` sends its requests. A node that has lost its data cannot serve them, but names one that can.
package struct RecoveryTarget {
    package var addresses: [BrokerAddress]
    /// Set if the metadata has lost its majority.
    package var lost: RecoveryProbe?

    /// Set if the command has no known address of the node that can serve it.
    package var advice: String? {
        guard let lost, lost.address == nil, let survivor = lost.survivor else { return nil }
        return "the address of node \(survivor) is not known: run this against node \(survivor), by giving its address to --bootstrap"
    }

    /// Nodes that have just started need a few seconds to find out that the majority is lost, and accept no connections until then.
    private static let patience: Duration = .seconds(10)

    package static func find(among given: [BrokerAddress], _ options: ClientOptions) async throws -> RecoveryTarget {
        let deadline = ContinuousClock.now + min(patience, options.retryTimeout)
        var options = options
        options.requestTimeout = min(options.requestTimeout, .seconds(5))
        while true {
            var found: [(address: BrokerAddress, lost: RecoveryProbe?)] = []
            var failure = KafkaClientError.invalid("no address to connect to was given")
            for address in given {
                do throws(KafkaClientError) { found.append((address, try await RecoveryProbe.ask(address, options))) } catch {
                    // A node that says what it waits for explains more than one that is down.
                    if failure.code == nil { failure = error }
                }
            }
            if let target = RecoveryTarget(found, canWait: ContinuousClock.now < deadline) { return target }
            guard ContinuousClock.now < deadline, !found.isEmpty || failure.isRetriable else {
                guard case .cannotConnect(_, .refused) = failure else { throw failure }
                throw KafkaClientError.invalid(
                    "\(failure). Start all nodes, with empty data directories where the disks are lost: a node that has lost data accepts "
                        + "no connections while another may still have that data. It never opens a listener that needs authentication, "
                        + "so give --bootstrap the addresses of all nodes, or that of the node which its log names")
            }
            try await Task.sleep(for: .milliseconds(250))
        }
    }

    /// - Parameters:
    ///   - found: the given addresses that responded.
    ///   - canWait: whether to return nil while the survivor's address is not known yet.
    init?(_ found: [(address: BrokerAddress, lost: RecoveryProbe?)], canWait: Bool) {
        guard !found.isEmpty else { return nil }
        let reports = found.compactMap(\.lost)
        lost = reports.first { $0.address != nil } ?? reports.first
        if let lost, lost.address == nil, canWait { return nil }
        // The given addresses follow, in case the advertised one cannot be reached from here.
        addresses = (lost?.address.map { [$0] } ?? []) + found.map(\.address)
    }
}
