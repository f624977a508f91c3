import Environment

// Every node keeps all settings in memory. A change that makes settings no larger is always accepted, even above a limit.
extension MetadataImage {
    static func checkSize(ofConfig name: String, _ value: String, _ limits: MetadataLimits) throws(OperationError) {
        guard value.utf8.count > limits.configValueBytesMax else { return }
        throw OperationError(
            .invalidConfig, "the value of \(name) has \(value.utf8.count) bytes; the limit is \(limits.configValueBytesMax)")
    }

    /// - Parameter current: the resource's settings before the change.
    func checkSize(
        of configs: [String: String], for resource: ConfigTarget, current: [String: String], _ limits: MetadataLimits
    ) throws(OperationError) {
        switch resource {
        case .topic:
            let growth = TopicTable.largeBytes(of: configs) - TopicTable.largeBytes(of: current)
            guard growth > 0, topics.largeConfigBytes + growth > limits.largeTopicConfigBytesMax else { return }
            throw OperationError(
                .limitExceeded,
                "topics with more than 1 KiB of settings have reached their limit of \(limits.largeTopicConfigBytesMax) bytes in total")
        case .group(let name):
            let growth = Self.footprint(of: configs, ofGroup: name) - Self.footprint(of: current, ofGroup: name)
            if growth > 0, groupConfigBytes + growth > limits.allGroupConfigBytesMax {
                throw OperationError(
                    .limitExceeded, "the settings of all groups have reached their limit of \(limits.allGroupConfigBytesMax) bytes")
            }
            let new = configs.values.reduce(0) { $0 + $1.utf8.count }
            let old = current.values.reduce(0) { $0 + $1.utf8.count }
            guard new > old || configs.count > current.count, name.utf8.count + new > limits.groupConfigBytesMax else { return }
            throw OperationError(.limitExceeded, "a group's name and settings may have at most \(limits.groupConfigBytesMax) bytes")
        case .node, .clusterDefaults: return
        }
    }

    /// Only replay and decoding may call it.
    mutating func setConfigs(_ configs: [String: String], ofGroup name: String) {
        groupConfigBytes += Self.footprint(of: configs, ofGroup: name) - Self.footprint(of: groupConfigs[name] ?? [:], ofGroup: name)
        groupConfigs[name] = configs.isEmpty ? nil : configs
    }

    private static func footprint(of configs: [String: String], ofGroup name: String) -> Int {
        configs.isEmpty ? 0 : configs.reduce(192 + name.utf8.count) { $0 + 96 + $1.value.utf8.count }
    }
}
