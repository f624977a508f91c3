import ClusterMetadata
import DisplayText
import Environment
import KafkaProtocol

/// Lists every setting that is stored in the cluster's metadata, one a line.
enum DynamicSettingsPage {
    static func text(of image: MetadataImage) -> String {
        var lines: [String] = []
        func add(_ configs: [String: String], of owner: String, isSecret: (String) -> Bool = { _ in false }) {
            for (key, value) in configs.sorted(by: { $0.key < $1.key }) {
                lines.append("\(owner): \(key)=\(isSecret(key) ? "[hidden]" : value.hidingURLSecrets)".plain())
            }
        }
        for (node, configs) in image.brokerConfigs.sorted(by: { $0.key < $1.key }) {
            // A setting that this release does not know may hold a secret.
            add(configs, of: node == MetadataImage.clusterDefaults ? "all nodes" : "node \(node)") {
                BrokerConfigs.definition($0)?.isSensitive ?? true
            }
        }
        for name in image.topicNamesInOrder { add(image.topics[name]?.configs ?? [:], of: "topic \(name)") }
        for (name, configs) in image.groupConfigs.inOrder { add(configs, of: "group \(name)") }
        return lines.joined(separator: "\n")
    }
}
