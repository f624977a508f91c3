import ClusterMetadata
import Environment
import Mirror
import PeerCalls

/// Words what differs between an imported topic and SeaweedMQ's.
struct ImportFindings {
    /// They block a planned promotion until the operator accepts them.
    private static let acceptable = [FindingCode.historyUnread.text, FindingCode.importDiffers.text]

    let link: String
    let topic: String

    static func isAcceptable(_ finding: MirrorFinding) -> Bool { acceptable.contains(finding.code) }

    static func blocking(_ finding: MirrorFinding) -> MirrorFinding {
        isAcceptable(finding) ? MirrorFinding(.blocker, finding.code, finding.text, remedy: finding.remedy) : finding
    }

    func findings(in settings: [SourceTopic.Setting], _ image: MetadataImage) -> [MirrorFinding] {
        guard image.mirrors.link(link)?.settings.importedNamespace != nil else { return [] }
        return settings.compactMap { setting in
            ImportDifference.allCases.first { $0.setting == setting.name }.map { finding(about: $0, details: setting.value) }
        }
    }

    private func finding(about difference: ImportDifference, details: String) -> MirrorFinding {
        let commands = TopicRemedy(link: link, topics: [topic])
        let accept = commands.command("promote", "--accept-differences")
        let relink = "Run `martlet mirror delete \(link) --delete-topics` and create the link again, or accept that with \(accept)"
        switch difference {
        case .unchecked:
            return MirrorFinding(
                .historyUnread, "the files and schemas of topic \(topic) have not all been checked yet",
                remedy: "Wait. If that lasts, see the controller's log")
        case .parquetFiles:
            return MirrorFinding(
                .historyUnread, "topic \(topic) has records that are only in Parquet files, which an import cannot read: \(details)",
                remedy: "This cluster lacks them, unless it imported their log files before those were deleted. Accept that with \(accept)")
        case .generations:
            return MirrorFinding(
                .historyUnread, "a link created before feature level 16 leaves out the earlier generations of topic \(topic): \(details)",
                remedy: relink)
        case .offsets:
            let text = "a repartitioning or a broker's crash has given records of topic \(topic) other offsets, in partition \(details)"
            let remedy = "Committed offsets are translated. Reset the applications that store offsets themselves, and run \(accept)"
            return MirrorFinding(.importDiffers, text, remedy: remedy)
        case .jsonRows:
            let remedy =
                "If its consumers need a schema, run `martlet schemas import`, \(commands.delete) and \(commands.command("recopy")). "
                + "Otherwise run \(accept)"
            return MirrorFinding(.importDiffers, "the rows of topic \(topic) are imported as JSON, without a schema id", remedy: remedy)
        case .formerRows:
            let text = "a link created before feature level 16 imports the rows of topic \(topic) as JSON, without a schema id"
            return MirrorFinding(.importDiffers, text, remedy: relink)
        case .missingSchemas:
            let text = "topic \(topic) waits for the schemas of its rows, which this cluster lacks"
            return MirrorFinding(.rowSchemaMissing, text, remedy: ImportRemedies.forRows)
        }
    }
}
