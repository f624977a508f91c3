import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol

/// One resource of an AlterConfigs or IncrementalAlterConfigs request, with its parsed change.
struct AlteredResource {
    var type: Int8
    var name: String
    /// The change, or the reason why it is invalid.
    var alteration: Result<ConfigAlteration, OperationError>

    init(type: Int8, name: String, replacesAll: Bool, operations: () throws(OperationError) -> [ConfigOperation]) {
        self.type = type
        self.name = name
        do throws(OperationError) {
            let resource = try ConfigTarget(type: type, name: name)
            alteration = .success(ConfigAlteration(resource: resource, operations: try operations(), replacesAll: replacesAll))
        } catch {
            alteration = .failure(error)
        }
    }

    fileprivate var key: [Name] { [Name("\(type)"), Name(name)] }
}

/// Validates and authorizes changes of settings, and passes them to the controller.
struct ConfigAlterer {
    let localNode: LocalNode
    let accessControl: AccessControl
    let controllerClient: ControllerClient

    /// Lets the controller decide; `done` gets code and message for each resource, in order.
    func alterConfigs(
        _ resources: [AlteredResource], for request: Request, validateOnly: Bool, done: @escaping ([(ErrorCode, String?)]) -> Void
    ) {
        guard request.context.take(work: resources.count) else {
            return done(resources.map { _ in (.policyViolation, ErrorCode.policyViolation.message) })
        }
        let times = Dictionary(resources.map { ($0.key, 1) }, uniquingKeysWith: +)
        var outcomes: [(ErrorCode, String?)] = []
        var wanted: [(place: Int, alteration: ConfigAlteration)] = []
        let targets = PublishingTargets(access: accessControl.access(of: request))
        let deadLetters = DeadLetterSettingCheck(access: targets.access, localNode: localNode)
        for (place, resource) in resources.enumerated() {
            outcomes.append((.none, nil))
            if times[resource.key] != 1 {
                outcomes[place] = (
                    .invalidRequest, "Each resource must appear at most once: the request names '\(resource.name)' more than once"
                )
                continue
            }
            switch resource.alteration {
            case .success(let alteration):
                let configs = alteration.operations.lazy.filter { $0.verb != .delete }.map { (name: $0.name, value: $0.value) }
                if case .topic(let topic) = alteration.resource, let denial = targets.denial(of: configs, for: topic, isNew: false) {
                    outcomes[place] = (.topicAuthorizationFailed, denial)
                } else if case .group(let group) = alteration.resource, let refusal = deadLetters.refusal(of: alteration, of: group) {
                    outcomes[place] = refusal
                } else if let path = unknownCordon(in: alteration) {
                    outcomes[place] = (
                        .invalidRequest, "cordoned.log.dirs names \(path), but this node's directory is \(localNode.logDirectory)"
                    )
                } else {
                    wanted.append((place, targets.attributed(deadLetters.attributed(alteration))))
                }
            case .failure(let error): outcomes[place] = (ErrorCode(error.kind), error.message)
            }
        }
        guard !wanted.isEmpty else { return done(outcomes) }
        let alterations = wanted.map(\.alteration)
        let node = localNode.id
        let statics = localNode.staticConfigs
        let limits = localNode.limits.metadata
        controllerClient.perform(
            within: .adminTimeout,
            { [localNode] image in
                image.alterConfigs(
                    alterations, node: node, staticConfigs: statics,
                    hasArchive: ClusterWideSettings(image).hasArchive(including: localNode.environment), limits: limits,
                    validateOnly: validateOnly)
            }
        ) { result in
            for (position, wanted) in wanted.enumerated() {
                switch result {
                case .failure(let error): outcomes[wanted.place] = (ErrorCode(error), ErrorCode(error).message)
                case .success(let errors):
                    guard let error = errors[position] else { continue }
                    outcomes[wanted.place] = (ErrorCode(error.kind), error.message)
                }
            }
            done(outcomes)
        }
    }

    /// A mistyped path would cordon nothing. As in Kafka, only the node itself can tell.
    private func unknownCordon(in alteration: ConfigAlteration) -> String? {
        guard alteration.resource == .node(localNode.id) else { return nil }
        let additions = alteration.operations.filter { $0.name == BrokerConfigs.cordonedLogDirs.name && [.set, .append].contains($0.verb) }
        return additions.flatMap { ConfigKind.list($0.value ?? "") }.first { !localNode.isLogDirectory($0) }
    }
}
