import ClusterMetadata
import KafkaProtocol
import PeerCalls

/// Replaces the remedies that need a Kafka cluster as the source, such as the commands that ``ImportRules`` rejects.
enum ImportRemedies {
    static let forRows =
        "Copy the gateway's schemas with `martlet schemas import --from URL`. A row needs its version in the subject TOPIC-key or "
        + "TOPIC-value. The import resumes by itself. If the leader's log names an unknown type, upgrade Martlet"

    static func adapt(_ findings: [MirrorFinding], to link: MirrorLink?) -> [MirrorFinding] {
        guard let link, link.settings.importedNamespace != nil else { return findings }
        return findings.map { MirrorFinding($0.severity, $0.code, $0.text, remedy: remedy(for: $0, of: link.name) ?? $0.remedy) }
    }

    private static func remedy(for finding: MirrorFinding, of link: String) -> String? {
        switch finding.code {
        case FindingCode.partitionStalled.text where finding.text.hasSuffix("\(ErrorCode.invalidRecord)"): forRows
        case FindingCode.partitionStalled.text where finding.text.hasSuffix("\(ErrorCode.unsupportedForMessageFormat)"):
            "An import cannot read some files of the partition. `martlet mirror status \(link)` names them"
        case FindingCode.sourceUnavailable.text:
            "Check the filers in seaweedmq.filer. If they are lost, run `martlet mirror promote \(link) --force`"
        case FindingCode.partitionStalled.text: "Check SeaweedFS, and the log of the partition's leader. The import resumes by itself"
        case FindingCode.forgottenProducer.text: "Move the publisher to this cluster, and send these records again"
        case FindingCode.groupMoved.text: "To keep them, promote the topics instead"
        case FindingCode.noTopics.text:
            "Check the namespace and the names with mq.topic.list in weed shell. An expression must match a whole name"
        default: nil
        }
    }
}
