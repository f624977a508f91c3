package import KafkaClient
import KafkaProtocol

/// Error messages about consumer groups that several commands and the console share.
package enum GroupMessages {
    /// - Throws: an error with advice if the group does not exist.
    package static func requireExists(_ group: GroupDescription) throws(KafkaClientError) {
        guard !group.exists else { return }
        throw .refused(
            .groupIdNotFound, about: "group \(group.id)", detail: "there is no such group; `martlet groups list` shows the existing groups"
        )
    }

    /// Lists at most five members, for an error message.
    package static func names(of members: [GroupDescription.Member]) -> String {
        let names = members.prefix(5).map { member in
            let instance = member.instanceID.map { ", instance \($0)" } ?? ""
            let away = member.isAway ? ", which has left but keeps its place until its session ends" : ""
            return "\(member.id) (client \(member.clientID), host \(member.host)\(instance)\(away))"
        }
        return names.joined(separator: "; ") + (members.count > 5 ? "; and \(members.count - 5) more" : "")
    }

    /// - Throws: an error that lists the members, unless the group is empty.
    package static func requireNoMembers(_ group: GroupDescription, to what: String) throws(KafkaClientError) {
        guard !group.members.isEmpty || (group.exists && group.state != "Empty") else { return }
        let members = group.members.isEmpty ? "it is \(group.state)" : "its members are \(names(of: group.members))"
        throw .refused(
            .nonEmptyGroup, about: "group \(group.id)", detail: "\(what) needs a group without members; \(members). Stop them first")
    }
}
