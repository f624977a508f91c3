import KafkaProtocol

extension LiveGroup {
    /// Whether a new or existing member is compatible with the group. It needs the group's protocol type and one protocol that all members
    /// support. A group without members accepts any non-empty type and protocol list.
    func supports(type: String, _ protocols: [MemberProtocol]) -> Bool {
        guard !type.isEmpty, !protocols.isEmpty else { return false }
        if members.isEmpty { return true }
        return Name(type) == protocolType.map(Name.init) && protocols.contains { supporters[$0.name] == members.count }
    }

    /// Selects the protocol by vote. Each member votes for the first of its protocols that all members support. The group leader's order of
    /// preference breaks a tie.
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
