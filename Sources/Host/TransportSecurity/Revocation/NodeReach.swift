import Environment

/// Tells from the certificates of a cluster's nodes whether revocation lists would cut this node off from a majority.
struct NodeReach {
    let node: NodeID
    /// This node's certificate and its issuers, as the other nodes see them.
    var own: [DecodedCertificate] = []
    /// The same for the other nodes, as far as they are known.
    var paths: [NodeID: [DecodedCertificate]] = [:]

    /// Why the node must not replace `current` with `candidate`; nil if it may. One revoked node is never a reason.
    /// - Parameters:
    ///   - voters: those of the metadata.
    ///   - wasWithheld: whether the node has refused such a list before.
    func objection(to candidate: [RevocationList], replacing current: [RevocationList], voters: [NodeID], wasWithheld: Bool) -> String? {
        let revokesOwn = RevocationList.fault(of: own, in: candidate) != nil
        // After a start, a list that may be meant for all nodes waits until their certificates are known.
        let distrustsUnknown = wasWithheld || (revokesOwn && RevocationList.fault(of: own, in: current) == nil)
        let revoked = voters.filter { $0 != node && ((paths[$0] == nil && distrustsUnknown) || isRevoked($0, by: candidate)) }
        let revokedCount = revoked.count + (revokesOwn ? 1 : 0)
        let revokedVoters = voters.contains(node) ? revokedCount : revoked.count
        let keepsMajority = (voters.count - revokedVoters) * 2 > voters.count
        guard revokedCount > 1, !keepsMajority, revoked.contains(where: { !isRevoked($0, by: current) }) else {
            return nil
        }
        let names = revoked.sorted().map { "\($0)" }.joined(separator: ", ")
        return "it would cut this node off from the majority, by revoking the certificates of these nodes: \(names)"
    }

    /// A node that has not been reached probably has this node's issuers, or even its certificate if that names it too.
    private func isRevoked(_ node: NodeID, by lists: [RevocationList]) -> Bool {
        let isShared = own.first?.details.map { TLSPeers.certificate($0, names: node) } ?? false
        return RevocationList.fault(of: paths[node] ?? Array(own.dropFirst(isShared ? 0 : 1)), in: lists) != nil
    }
}
