import Coordination
import Environment
import KafkaProtocol

/// The members that have given up on a held heartbeat. It is replicated, so that no later coordinator holds their heartbeats.
///
/// It is kept outside the memberships, because a member keeps its request timeout when its group changes the protocol.
struct ImpatientMembers: Equatable, Sendable {
    /// No set is empty.
    private var byGroup = NameTable<Set<Name>>()

    init() {}

    func contains(_ member: String, of group: String) -> Bool { byGroup[group]?.contains(Name(member)) ?? false }

    mutating func insert(_ member: String, of group: String) { byGroup[group, default: []].insert(Name(member)) }

    /// Forgets the members that the record removes. A static member's successor is another process, which may have other settings.
    mutating func forgetMembers(removedBy record: GroupRecord) {
        let group = record.group
        guard byGroup[group] != nil else { return }
        switch record.change {
        case .generation(let generation): byGroup[group]?.formIntersection(generation.members.map { Name($0.id) })
        case .membersRemoved(let ids, _), .consumer(.removed(let ids, _)): for id in ids { byGroup[group]?.remove(Name(id)) }
        case .memberReplaced(let old, _), .consumer(.replaced(let old, _)): byGroup[group]?.remove(Name(old))
        case .deleted: byGroup[group] = nil
        default: return
        }
        if byGroup[group]?.isEmpty == true { byGroup[group] = nil }
    }

    func write(to packed: inout PackedWriter) {
        packed.count(byGroup.count)
        for (group, members) in byGroup.inOrder {
            packed.text(group)
            packed.count(members.count)
            for member in members.sorted() { packed.text(member.text) }
        }
    }

    init(from packed: inout PackedReader) throws(EntryCodingError) {
        for _ in 0..<(try packed.count(elementBytes: 3)) {
            let group = try packed.text()
            for _ in 0..<(try packed.count()) { insert(try packed.text(), of: group) }
        }
    }
}
