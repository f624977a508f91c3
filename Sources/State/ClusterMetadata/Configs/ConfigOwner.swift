import Environment

/// The client that configured a share group's dead letters or a topic's publishing. Nodes do that work only while its ACLs allow it.
/// ACLs change, and a group may subscribe to any topic later, so a check at the time of the change is not enough.
package struct ConfigOwner: Equatable, Sendable, CustomStringConvertible {
    package var principal: String
    /// For the ACLs that name a host.
    package var address: String

    package init(principal: String, address: String) {
        self.principal = principal
        self.address = address
    }

    /// Parses `PRINCIPAL at ADDRESS`, or a principal alone. nil if the text is empty.
    package init?(_ text: String) {
        guard !text.isEmpty else { return nil }
        let words = text.split(separator: " ", omittingEmptySubsequences: false)
        if words.count > 2, words[words.count - 2] == "at" {
            self.init(principal: words.dropLast(2).joined(separator: " "), address: String(words[words.count - 1]))
        } else {
            self.init(principal: text, address: "")
        }
    }

    /// The owner that a setting names. A setting from before the ACLs names none, and anybody may have made it.
    package init(setting text: String) { self = Self(text) ?? Self(principal: "User:ANONYMOUS", address: "") }

    package var description: String { address.isEmpty ? principal : "\(principal) at \(address)" }

    /// Sets the owner in a resource's new settings, if it is a group or a published topic.
    static func assign(in new: inout [String: String], after alteration: ConfigAlteration, from old: [String: String]) {
        PublishingSettings.assignOwner(in: &new, after: alteration, from: old)
        guard case .group = alteration.resource else { return }
        new[ShareDeliveryConfigs.deadLetterOwner.name] = setting(after: alteration, from: old, to: new)
    }

    /// A client that changes the topic, turns copies on or deletes the owner becomes the owner. Other changes keep the owner.
    private static func setting(after alteration: ConfigAlteration, from old: [String: String], to new: [String: String]) -> String? {
        let topic = ShareDeliveryConfigs.deadLetterTopic
        let copy = ShareDeliveryConfigs.deadLetterCopyEnable
        let name = ShareDeliveryConfigs.deadLetterOwner.name
        guard !topic.value(in: new).isEmpty else { return nil }
        if alteration.operations.contains(where: { $0.name == name }) { return new[name] ?? alteration.client?.description }
        let exposesMore = topic.value(in: new) != topic.value(in: old) || copy.value(in: new) && !copy.value(in: old)
        return exposesMore ? alteration.client?.description : old[name]
    }
}
