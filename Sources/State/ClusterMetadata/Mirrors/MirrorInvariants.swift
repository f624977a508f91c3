package import Environment
import HashTreeCollections
import KafkaProtocol

/// The rules of the links and their topics. They hold after every command.
package enum MirrorInvariants {
    package static func check(_ table: MirrorTable, _ audit: inout InvariantAudit) {
        let contents = table.contents
        audit.check(Set(contents.links.keys) == Set(contents.ledgers.keys), "each link must have a ledger, and each ledger a link")
        for state in contents.topics.values {
            audit.check(state.link.isEmpty || contents.links[state.link] != nil, "a topic's link must exist")
            audit.check(!state.link.isEmpty || state.groupRule == .none, "a topic without a link must hold no group")
            audit.check(state.adoption <= contents.adoptions, "a group that moves now must move in all topics")
            audit.check(state.mirroredSince <= state.serial, "a copy must not begin with a future serial")
        }
    }
}
