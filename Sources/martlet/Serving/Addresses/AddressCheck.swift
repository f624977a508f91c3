import Environment
import Node
import PeerCalls
import TransportSecurity

/// Soon after a start, has other nodes try the addresses that this one tells clients, and tells the log what clients would find only later.
struct AddressCheck {
    let node: Node
    let addresses: [ClientAddress]

    /// Before each look. A name takes a moment to be known everywhere, and so does a port to be published.
    private static let pause: Duration = .seconds(3)
    /// So many looks in a row must fail, by one other node after the other.
    private static let looks = 3
    /// How long another node may take for all addresses.
    private static let patience: Duration = .seconds(30)

    /// From here on the nodes find out for each other whether clients reach them.
    /// - Parameter certificate: shown to other nodes' listeners that ask for one.
    static func begin(_ node: Node, _ addresses: [ClientAddress], certificate: TLSFiles?) -> Task<Void, Never> {
        let visitor = AddressVisitor(
            own: node.configuration.id, clusterID: { [gateway = node.gateway] in "\(gateway.metadata.current.clusterID)" },
            certificate: certificate)
        node.addresses.setProber { [environment = node.environment] addresses, peer, done in
            Task {
                do {
                    done(try await visitor.troubles(at: addresses, of: peer))
                } catch {
                    environment.log(.warning, "cannot check the advertised addresses of node \(peer): \(error)")
                    done([])
                }
            }
        }
        return Task { await AddressCheck(node: node, addresses: addresses).run() }
    }

    /// Ends when it is known, or cannot be; or when the task is cancelled.
    func run() async {
        guard !addresses.isEmpty else { return }
        var failure: AddressVerdict?
        var look = 0
        while look < Self.looks {
            do { try await Task.sleep(for: Self.pause) } catch { return }
            let living = node.nodes.living
            guard !living.isEmpty else { continue }
            let peer = living[look % living.count]
            look += 1
            guard let troubles = await ask(peer), let verdict = AddressVerdict(addresses, troubles, by: peer) else { continue }
            if verdict.isReached {
                if let note = verdict.note { node.environment.log(.info, note) }
                return
            }
            failure = verdict
        }
        if let note = failure?.note { node.environment.log(.error, note) }
    }

    /// Nil: it does not say, perhaps since it is of an older release.
    private func ask(_ peer: NodeID) async -> [String]? {
        let (answers, answer) = AsyncStream.makeStream(of: [String].self)
        let forget = node.addresses.ask(peer, toTry: addresses) { answer.yield($0) }
        let patience = Task {
            do { try await Task.sleep(for: Self.patience) } catch { return }
            answer.finish()
        }
        defer {
            forget()
            patience.cancel()
        }
        return await answers.first { _ in true }
    }
}
