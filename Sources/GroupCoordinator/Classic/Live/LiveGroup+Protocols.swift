import KafkaProtocol

extension LiveGroup {
    /// Whether a member (that is in it or not) could take part with these: the group's type, and one protocol that all members support. A group
    /// without members takes any type and any protocols, but not none.
    func supports(type: String, _ protocols: [MemberProtocol]) -> Bool {
        guard !type.isEmpty, !protocols.isEmpty else { return false }
        if members.isEmpty { return true }
        return Name(type) == protocolType.map(Name.init) && protocols.contains { supporters[$0.name] == members.count }
    }

    /// The vote: each member names the first of its protocols that all support; most votes win. In a tie the leader's own order decides.
    func chooseProtocol() -> String {
        var votes = NameTable<Int>()
        for member in members.unordered {
            if let choice = member.info.protocols.first(where: { supporters[$0.name] == members.count }) {
                votes[choice.name, default: 0] += 1
            }
        }
        let most = votes.unordered.max()
        let judge = leader.flatMap { members[$0] } ?? members.unordered.min { $0.order < $1.order }
        let winner = judge?.info.protocols.first { votes[$0.name] == most } ?? nil
        // The judge supports every candidate, so one of its protocols won.
        return winner?.name ?? ""
    }
}
