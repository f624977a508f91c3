import ClusterMetadata
import DisplayText
import Mirror

/// Words the remedies that concern only some topics of a link.
struct TopicRemedy {
    let link: String
    /// Without repetitions.
    let topics: [String]

    init(link: String, topics: [String]) {
        self.link = link
        self.topics = Set(topics).sorted()
    }

    /// The command that acts on exactly these topics.
    func command(_ name: String, _ options: String...) -> String {
        "`" + (["martlet mirror", name, link, TopicsOption.naming(topics)] + options).joined(separator: " ") + "`"
    }

    var force: String { command("promote", "--force") }

    /// For a single topic.
    var delete: String { "`" + ShownName(topics[0]).command("martlet topics delete") + "`" }

    /// A running consumer would keep its position if the new topic has passed it. Nothing tells it from one that comes from the source.
    var forRecreation: String {
        "Stop the topic's consumers here, so that they skip no records, and mirror the new topic with \(delete). "
            + "Or keep the old one with \(force)"
    }

    /// The trouble of a recreated topic has its id, so that finding is about one topic.
    func forStop(because cause: MirrorStopCause?) -> String {
        if cause == .recreatedTopic { return forRecreation }
        let start = cause == .compactedRecords ? "Raise delete.retention.ms on the source, and copy" : "Copy"
        return "\(start) it afresh with \(command("recopy")), or keep it with \(force)"
    }
}
