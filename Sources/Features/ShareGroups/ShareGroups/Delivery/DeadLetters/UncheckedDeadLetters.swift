import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol

/// Warns of dead-letter topics without an owner whose ACLs apply.
struct UncheckedDeadLetters: SharedPart {
    func problems(in image: MetadataImage) -> [NodeProblem] {
        let groups = image.groupConfigs.compactMap { group, settings -> (name: String, topic: String)? in
            let topic = ShareDeliveryConfigs.deadLetterTopic.value(in: settings)
            return topic.isEmpty || !ShareDeliveryConfigs.deadLetterOwner.value(in: settings).isEmpty ? nil : (group, topic)
        }
        guard let first = groups.min(by: { $0.name < $1.name }) else { return [] }
        let name = first.name.prefix(bytesMax: 256).debugDescription
        let others = groups.count > 1 ? " and \(groups.count - 1) more" : ""
        let problem = NodeProblem(
            .deadLettersUnchecked,
            "no ACLs apply to the dead letters of share group \(name)\(others): whoever reads "
                + "\(first.topic.prefix(bytesMax: 256).debugDescription) may see records of any topic that the group reads",
            remedy: "run `martlet groups configure GROUP --dead-letter-topic TOPIC` again, as the user whose ACLs should apply")
        return [problem]
    }
}
