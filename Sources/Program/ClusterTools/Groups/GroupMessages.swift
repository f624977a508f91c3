import DisplayText
package import KafkaClient
import KafkaProtocol
import NodeConfig

/// Error messages about consumer groups that several commands and the console share.
package enum GroupMessages {
    private static let listAdvice = "`martlet groups list` shows the existing groups"
    private static let comparedNamesMax = 200
    private static let comparedBytesMax = 200

    /// - Throws: an error with advice if the group does not exist.
    package static func requireExists(_ group: GroupDescription) throws(KafkaClientError) {
        guard !group.exists else { return }
        throw .refused(.groupIdNotFound, about: "group \(group.id)", detail: "there is no such group; \(listAdvice)")
    }

    package static func requireShare(_ group: GroupDescription) throws(KafkaClientError) {
        if !group.isShare { throw .invalid("group \(group.id) is a \(group.type) group, not a share group") }
    }

    /// - Parameter what: an action that share groups do not support.
    package static func requireNoShare(_ group: GroupDescription, for what: String) throws(KafkaClientError) {
        if group.isShare {
            throw .invalid("\(what) is not available for share group \(group.id); `martlet groups describe` shows its state")
        }
    }

    /// Describes a group that a user has named.
    /// - Throws: the error of ``notFound(_:_:)`` if the group does not exist.
    package static func existing(_ name: String, _ client: KafkaClient) async throws(KafkaClientError) -> GroupDescription {
        if let group = try await client.describeGroups([name]).first, group.exists { return group }
        throw await notFound(name, client)
    }

    /// The error for a group that does not exist, with the names of similar groups.
    package static func notFound(_ name: String, _ client: KafkaClient) async -> KafkaClientError {
        var detail = "there is no such group"
        do throws(KafkaClientError) {
            let suggestion = try await suggestion(for: name, client)
            detail += (suggestion.isEmpty ? "; " : "\(suggestion) ") + listAdvice
        } catch {
            detail += "; listing the groups to check its name failed: \(error)"
        }
        return .refused(.groupIdNotFound, about: "group \(name)", detail: detail)
    }

    /// A suffix for a message, such as `; did you mean orders-app?`. Empty if no existing group has a similar name.
    package static func suggestion(for name: String, _ client: KafkaClient) async throws(KafkaClientError) -> String {
        // Comparing spellings is slow, and a typing error leaves the beginning and the end of a name as they are.
        func sharedBytes(_ other: String) -> Int {
            zip(name.utf8, other.utf8).prefix { $0 == $1 }.reduce(0) { count, _ in count + 1 }
                + zip(name.utf8.reversed(), other.utf8.reversed()).prefix { $0 == $1 }.reduce(0) { count, _ in count + 1 }
        }
        let names = try await client.listGroups().map(\.id).filter { $0.utf8.count <= comparedBytesMax }
        let ranked = names.map { (name: $0, shared: sharedBytes($0)) }.sorted { $0.shared > $1.shared }
        return Spelling.suggestion(for: name, among: ranked.prefix(comparedNamesMax).map(\.name))
    }

    /// Lists at most five members, for an error message.
    package static func names(of members: [GroupDescription.Member]) -> String {
        let names = members.prefix(5).map { member in
            let instance = member.instanceID.map { ", instance \(ShownName($0))" } ?? ""
            let away = member.isAway ? ", which has left but keeps its place until its session ends" : ""
            return "\(ShownName(member.id)) (client \(ShownName(member.clientID)), host \(member.host)\(instance)\(away))"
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
