package import Environment

/// A resource that has settings.
package enum ConfigTarget: Hashable, Sendable {
    case topic(String)
    case node(NodeID)
    /// The defaults for all nodes.
    case clusterDefaults
    /// A consumer group.
    case group(String)
}

/// Changes to the settings of one resource, which are applied atomically.
package struct ConfigAlteration: Sendable {
    package var resource: ConfigTarget
    package var operations: [ConfigOperation]
    /// True for AlterConfigs, which resets the settings that it omits. False for IncrementalAlterConfigs, which keeps them (KIP-339).
    package var replacesAll: Bool
    /// The client that changes a group's or a topic's settings; nil if authorization is disabled.
    package var client: ConfigOwner?
    /// Whether the client becomes a topic's `seaweedmq.owner` even if the destination stays the same.
    package var takesOverPublishing = false

    package init(resource: ConfigTarget, operations: [ConfigOperation], replacesAll: Bool) {
        self.resource = resource
        self.operations = operations
        self.replacesAll = replacesAll
    }
}

package struct ConfigOperation: Hashable, Sendable {
    /// The raw values are those of IncrementalAlterConfigs.
    package enum Verb: Int8, Sendable {
        case set = 0
        /// Resets the setting to its default.
        case delete
        /// Adds the elements that a list does not have yet.
        case append
        /// Removes elements from a list.
        case subtract
    }

    package var name: String
    package var verb: Verb
    package var value: String?

    package init(name: String, verb: Verb, value: String?) {
        self.name = name
        self.verb = verb
        self.value = value
    }
}
