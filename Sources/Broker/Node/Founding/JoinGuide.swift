import ClusterMetadata
import Environment
import Gateway
import PeerCalls
import Replication

/// Sends the members' addresses to each connected node that is not registered. Runs on the home core.
///
/// Only the controller can admit a node, and the node may have the address of just one other member.
final class JoinGuide: CoreService {
    private static let interval: Duration = .seconds(1)

    private let context: CoreContext
    private let addresses: PeerAddressUpdater
    private var next = Instant.origin

    init(_ context: CoreContext, addresses: PeerAddressUpdater) {
        self.context = context
        self.addresses = addresses
    }

    /// The heartbeats between the nodes cause enough turns.
    func turn(at now: Instant) -> Instant? {
        guard now >= next, context.hasCaughtUp else { return nil }
        next = now + Self.interval
        let image = context.gateway.metadata
        let newcomers = context.acquaintances.filter { image.voter(on: $0.node) != $0 }
        guard !newcomers.isEmpty else { return nil }
        let members = addresses.members
        guard !members.isEmpty else { return nil }
        for peer in newcomers { context.peerClient.notify(peer.node, of: MemberAddresses(members: members)) }
        return nil
    }
}
