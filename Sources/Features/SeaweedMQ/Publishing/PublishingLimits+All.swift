// Generated from the settings' declarations. Do not edit. To update: scripts/generate/setting-tables
// swift-format-ignore-file

package import Environment

extension PublishingLimits {
    package static let keys: [String: LimitKey] = [
        "limits.seaweedmq.stall-max-ms": LimitKey(place: .duration(\.seaweedmq.stallMax), isTuning: false, meaning: "The longest that a partition's records wait for SeaweedMQ without any progress before the node reports `publishing_stalled`."),
    ]
}
