import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol

/// DescribeConfigs, v0-v4.
///
/// - v1: config sources and synonyms (KIP-226).
/// - v3: types and documentation (KIP-569). v4: flexible.
struct DescribeConfigsHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...4
    static let forwarding = ForwardingRule.never

    let localNode: LocalNode
    let cluster: ClusterState

    private typealias Entry = DescribeConfigsResponse.DescribeConfigsResourceResult

    /// What a topic's description depends on.
    private struct TopicShape: Hashable {
        let configs: [String: String]
        let replicas: Int?

        init(_ topic: TopicRecord) {
            configs = topic.configs
            replicas = topic.partitions.first?.replicas.count
        }
    }

    static func admit(_ message: inout DescribeConfigsRequest, for access: Access) -> Admission<DescribeConfigsResponse> {
        .without(access.withheld(from: &message.resources, .describeConfigs) { ($0.resourceType, $0.resourceName) }) { response, withheld in
            response.results += withheld.map { resource, code in
                .with {
                    $0.errorCode = code
                    $0.errorMessage = code.message
                    $0.resourceType = resource.resourceType
                    $0.resourceName = resource.resourceName
                }
            }
        }
    }

    func handle(_ message: DescribeConfigsRequest, _ request: Request) {
        var response = DescribeConfigsResponse()
        let isTooMuch = !request.context.take(work: message.resources.count)
        // Most topics have the same settings, so each distinct set is described only once.
        var known: [TopicShape: [Entry]] = [:]
        response.results = message.resources.map { resource in
            .with {
                $0.resourceType = resource.resourceType
                $0.resourceName = resource.resourceName
                do throws(OperationError) {
                    if isTooMuch { throw Self.tooMuch }
                    $0.configs = try entries(of: resource, message, &known, request.context)
                } catch {
                    $0.errorCode = ErrorCode(error.kind)
                    $0.errorMessage = error.message
                }
            }
        }
        request.respond(response)
    }

    private static let tooMuch = OperationError(
        .limitExceeded, "the response would be too large: request fewer resources at a time")

    private func entries(
        of resource: DescribeConfigsRequest.DescribeConfigsResource, _ message: DescribeConfigsRequest,
        _ known: inout [TopicShape: [Entry]], _ context: RequestContext
    ) throws(OperationError) -> [Entry] {
        guard context.answerBytesMax > 0 else { throw Self.tooMuch }
        let keys = resource.configurationKeys.flatMap { $0.isEmpty ? nil : Set($0) }
        let isTopic = ConfigResourceType(rawValue: resource.resourceType) == .topic
        let shape = isTopic && keys == nil ? cluster.metadata.topics[resource.resourceName].map(TopicShape.init) : nil
        let entries: [Entry]
        if let shape, let same = known[shape] {
            entries = same
        } else {
            entries = try values(of: resource).filter { keys?.contains($0.definition.name) ?? true }.map { Self.entry($0, message) }
            if let shape { known[shape] = entries }
        }
        guard context.take(answerBytes: entries.reduce(0) { $0 + $1.wireBytes }) else {
            // Use up the budget. Otherwise each later resource would be described in full, only to find out whether it fits.
            _ = context.take(answerBytes: context.answerBytesMax)
            throw Self.tooMuch
        }
        return entries
    }

    private func values(
        of resource: DescribeConfigsRequest.DescribeConfigsResource
    ) throws(OperationError) -> [ConfigValue] {
        let image = cluster.metadata
        let node = localNode.id
        let statics = localNode.staticConfigs
        let name = resource.resourceName
        switch ConfigResourceType(rawValue: resource.resourceType) {
        case .topic:
            if let problem = TopicName.problem(name) { throw OperationError(.invalidTopicName, problem) }
            guard let topic = image.topics[name] else { throw OperationError(.unknownTopic, "The topic '\(name)' does not exist") }
            return EffectiveConfigs(image, node: node, staticConfigs: statics).describe(topic)
        case .broker where name.isEmpty:
            return image.describeClusterDefaults()
        case .broker:
            guard let id = Int32(name) else { throw OperationError(.invalidRequest, "Broker id must be an integer, but it is: \(name)") }
            // Only the node itself knows its static settings.
            guard NodeID(id) == node || ClusterState.singleAddressIDs.contains(NodeID(id)) && localNode.hasSingleAddressListeners else {
                throw OperationError(
                    .invalidRequest, "Unexpected broker id, expected \(node), but received \(id): send the request to that node")
            }
            let unlisted = image.facts + MetadataImage.undefinedSettings(in: statics)
            return (EffectiveConfigs(image, node: node, staticConfigs: statics).describeNode() + unlisted)
                .sorted { $0.definition.name < $1.definition.name }
        case .group:
            guard !name.isEmpty else { throw OperationError(.invalidRequest, "groups have no default configuration: specify a group") }
            return image.describe(groupConfigsOf: name, node: node, staticConfigs: statics)
        case .brokerLogger, .clientMetrics:
            return []
        case nil:
            throw OperationError(.invalidRequest, "Unknown resource type \(resource.resourceType)")
        }
    }

    private static func entry(_ value: ConfigValue, _ message: DescribeConfigsRequest) -> Entry {
        let definition = value.definition
        // As in Kafka, a setting without synonyms is reported as a default.
        let source = value.synonyms.first?.source ?? .default
        return .with {
            $0.name = definition.name
            $0.value = definition.isSensitive ? nil : value.value
            $0.readOnly = definition.update == .atStart
            $0.configSource = source.rawValue
            $0.isDefault = source == .default
            $0.isSensitive = definition.isSensitive
            if message.includeSynonyms {
                $0.synonyms = value.synonyms.map { synonym in
                    .with {
                        $0.name = synonym.name
                        $0.value = definition.isSensitive ? nil : synonym.value
                        $0.source = synonym.source.rawValue
                    }
                }
            }
            $0.configType = definition.kind.rawValue
            $0.documentation = message.includeDocumentation ? definition.documentation : nil
        }
    }
}

extension DescribeConfigsResponse.DescribeConfigsResourceResult {
    /// The approximate encoded size.
    fileprivate var wireBytes: Int {
        let texts = name.utf8.count + (value?.utf8.count ?? 0) + (documentation?.utf8.count ?? 0)
        return synonyms.reduce(texts + 12) { $0 + $1.name.utf8.count + ($1.value?.utf8.count ?? 0) + 6 }
    }
}
