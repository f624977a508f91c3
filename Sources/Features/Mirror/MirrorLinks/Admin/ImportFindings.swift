import ClusterMetadata
import Environment
import Mirror
import PeerCalls

/// Words what differs between an imported topic and SeaweedMQ's.
struct ImportFindings {
    /// They block a planned promotion until the operator accepts them.
    private static let acceptable = [FindingCode.historyUnread, .importDiffers, .brokerAhead, .brokerUnavailable].map(\.text)

    let link: String
    let topic: String

    static func isAcceptable(_ finding: MirrorFinding) -> Bool { acceptable.contains(finding.code) }

    /// The finding as a planned promotion reports it. Nobody can accept what has not been checked.
    static func inPromotion(_ finding: MirrorFinding, acceptsDifferences: Bool) -> MirrorFinding {
        let blocks = finding.code == FindingCode.importUnchecked.text || isAcceptable(finding) && !acceptsDifferences
        return blocks ? MirrorFinding(.blocker, finding.code, finding.text, remedy: finding.remedy) : finding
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
                .importUnchecked, "the files and schemas of topic \(topic) have not all been checked yet",
                remedy: "Wait. If that lasts, see the controller's log")
        case .parquetFiles:
            return MirrorFinding(
                .historyUnread, "topic \(topic) has records that are only in Parquet files, which an import cannot read: \(details)",
                remedy: "This cluster lacks them, unless it imported their log files before those were deleted. Accept that with \(accept)")
        case .unreadableFiles:
            let remedy =
                "If a file has no records, move it out of that directory with fs.mv in weed shell. Otherwise copy the topic with a Kafka "
                + "client through SeaweedFS's gateway, or give up these records with \(commands.force)"
            return MirrorFinding(.fileUnreadable, "topic \(topic) has files that an import cannot read: \(details)", remedy: remedy)
        case .table:
            return MirrorFinding(
                .historyUnread,
                "SeaweedMQ moves the records of topic \(topic) to the Iceberg table \(details), which an import cannot read",
                remedy: "This cluster lacks those whose log files were deleted before it imported them. Accept that with \(accept)")
        case .brokerAhead:
            let remedy =
                "Stop the publishers, wait for the broker's flush, and repeat the command. If a crash has lost the records, run \(accept)"
            return MirrorFinding(.brokerAhead, "a broker has records of topic \(topic) that are in no log file: \(details)", remedy: remedy)
        case .brokerSilent:
            return MirrorFinding(
                .brokerUnavailable, "the end offsets of topic \(topic) are unknown, so records may be missing: \(details)",
                remedy: "Start the broker and repeat the command. If it was shut down after its last flush, run \(accept)")
        case .generations:
            return MirrorFinding(
                .historyUnread, "a link created before feature level 16 leaves out the earlier generations of topic \(topic): \(details)",
                remedy: relink)
        case .offsets:
            let text = "a broker's crash has given records of topic \(topic) other offsets, in partition \(details)"
            let remedy = "Committed offsets are translated. Reset the applications that store offsets themselves, and run \(accept)"
            return MirrorFinding(.importDiffers, text, remedy: remedy)
        case .earlierRecords:
            let text =
                "topic \(topic) begins with earlier generations, so its later records have other offsets, in partition \(details)"
            let remedy =
                "Groups read removed partitions again, and a Martlet publisher has sent its records in each generation. Check that the "
                + "consumers accept repeats, reset those that store offsets themselves, and run \(accept)"
            return MirrorFinding(.importDiffers, text, remedy: remedy)
        case .inexactRows:
            let text = "topic \(topic) uses JSON Schema or several key schemas, so its bytes may not be those that the producers sent"
            return MirrorFinding(.importDiffers, text, remedy: "Check its keys and values with `martlet consume`, and run \(accept)")
        case .protobufRows:
            let text = "the Protobuf values of topic \(topic) get the indexes of the first message that fits, whatever their producer sent"
            return MirrorFinding(.importDiffers, text, remedy: "Check its values with `martlet consume`, and run \(accept)")
        case .jsonRows:
            let text = "the rows of topic \(topic) are imported as JSON, unless their subject has a schema at that time"
            let remedy =
                "If its consumers need a schema, first run `martlet schemas import`, \(commands.delete) and \(commands.command("recopy")). "
                + "Accept the rows with \(accept)"
            return MirrorFinding(.importDiffers, text, remedy: remedy)
        case .formerRows:
            let text = "a link created before feature level 16 imports the rows of topic \(topic) as JSON, without a schema id"
            return MirrorFinding(.importDiffers, text, remedy: relink)
        case .missingSchemas:
            let text = "topic \(topic) waits for the schemas of its rows, which this cluster lacks"
            return MirrorFinding(.rowSchemaMissing, text, remedy: ImportRemedies.forRows)
        }
    }
}
