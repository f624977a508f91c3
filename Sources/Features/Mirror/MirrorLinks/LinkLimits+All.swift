// Generated from the settings' declarations. Do not edit. To update: scripts/generate/setting-tables
// swift-format-ignore-file

package import Environment

extension LinkLimits {
    package static let keys: [String: LimitKey] = [
        "limits.links.drain-max-ms": LimitKey(place: .duration(\.links.drainMax), isTuning: false, meaning: "How long a promotion may pause the writes to a topic. After that, writes are forwarded again."),
        "limits.links.group-quiet-ms": LimitKey(place: .duration(\.links.groupQuiet), isTuning: false, meaning: "How long a group that commits without members must have committed nothing before it counts as stopped."),
        "limits.links.offset-interval-ms": LimitKey(place: .duration(\.links.offsetInterval), isTuning: false, meaning: "How often a link copies the offsets of groups."),
        "limits.links.stall-max-ms": LimitKey(place: .duration(\.links.stallMax), isTuning: false, meaning: "How long a mirror may make no progress before that is a health problem."),
        "limits.links.topic-interval-ms": LimitKey(place: .duration(\.links.topicInterval), isTuning: true, meaning: "How often a link looks for new topics, partitions and settings on its source."),
    ]
}
