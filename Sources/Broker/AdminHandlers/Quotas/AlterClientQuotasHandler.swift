import Authorization
import ClusterMetadata
import Gateway
import KafkaMessages
import KafkaProtocol
import Quotas

/// AlterClientQuotas, v0 and v1 (KIP-546). Each entity is changed or rejected independently.
///
/// - v1: flexible.
struct AlterClientQuotasHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...1
    static let forwarding = ForwardingRule.never

    let controllerClient: ControllerClient

    private typealias Parts = [AlterClientQuotasResponse.EntityData]

    private struct Outcome {
        var parts: Parts
        var code = ErrorCode.none
        var message: String?
        /// The index in the list of changes that goes to the controller.
        var change: Int?
    }

    static func admit(_ message: inout AlterClientQuotasRequest, for access: Access) -> Admission<AlterClientQuotasResponse> {
        let entries = message.entries
        return access.toCluster(.alterConfigs) { code in
            makeResponse(entries.map { Outcome(parts: parts($0.entity), code: code, message: code.message) })
        }
    }

    func handle(_ message: AlterClientQuotasRequest, _ request: Request) {
        guard request.context.take(work: message.entries.reduce(0) { $0 + 1 + $1.ops.count }) else {
            return request.respond(
                Self.makeResponse(
                    message.entries.map {
                        Outcome(parts: Self.parts($0.entity), code: .policyViolation, message: ErrorCode.policyViolation.message)
                    }))
        }
        let (decided, changes) = Self.decide(message.entries)
        controllerClient.perform(within: .adminTimeout) { [validateOnly = message.validateOnly] image in
            image.alterQuotas(changes, validateOnly: validateOnly)
        } done: { result in
            var outcomes = decided
            for index in outcomes.indices where outcomes[index].code.isNone {
                guard let change = outcomes[index].change else { continue }
                switch result {
                case .failure(let error):
                    outcomes[index].code = ErrorCode(error)
                    outcomes[index].message = ErrorCode(error).message
                case .success(let refusals):
                    guard let refusal = refusals[change] else { continue }
                    outcomes[index].code = ErrorCode(refusal.kind)
                    outcomes[index].message = refusal.message
                }
            }
            request.respond(Self.makeResponse(outcomes))
        }
    }

    /// Validates the entries, and returns their preliminary results and the changes for the controller. As in Kafka, a duplicate entity is
    /// ignored, and the response reports that.
    private static func decide(_ entries: [AlterClientQuotasRequest.EntryData]) -> ([Outcome], [QuotaChange]) {
        var outcomes: [Outcome] = []
        var changes: [QuotaChange] = []
        var places: [QuotaEntity: Int] = [:]
        for entry in entries {
            let parts = parts(entry.entity)
            do throws(OperationError) {
                let entity = try QuotaEntity(parts.map { ($0.entityType, $0.entityName) })
                let names = parts.map { "\($0.entityType)=\($0.entityName ?? "<default>")" }.joined(separator: ", ")
                let repeated = "Ignoring duplicate entity ClientQuotaEntity(entries={\(names)})"
                if let place = places[entity] {
                    outcomes[place].code = .invalidRequest
                    outcomes[place].message = repeated
                    continue
                }
                places[entity] = outcomes.count
                let values = Dictionary(entry.ops.map { ($0.key, $0.remove ? nil : $0.value) }) { first, _ in first }
                guard values.count == entry.ops.count else { throw OperationError(.invalidRequest, repeated) }
                outcomes.append(Outcome(parts: parts, change: changes.count))
                changes.append(QuotaChange(entity, values))
            } catch {
                outcomes.append(Outcome(parts: parts, code: ErrorCode(error.kind), message: error.message))
            }
        }
        return (outcomes, changes)
    }

    /// One part of each type, in the order in which responses list them. If a type is repeated, the last one wins.
    private static func parts(_ entity: [AlterClientQuotasRequest.EntityData]) -> Parts {
        let order = QuotaEntity.PartType.allCases.map(\.rawValue)
        let names = Dictionary(entity.map { ($0.entityType, $0.entityName) }) { _, last in last }
        let types = names.keys.sorted { (order.firstIndex(of: $0) ?? order.count, $0) < (order.firstIndex(of: $1) ?? order.count, $1) }
        return types.map { type in
            .with {
                $0.entityType = type
                $0.entityName = names[type] ?? nil
            }
        }
    }

    private static func makeResponse(_ outcomes: [Outcome]) -> AlterClientQuotasResponse {
        .with {
            $0.entries = outcomes.map { outcome in
                .with {
                    $0.errorCode = outcome.code
                    $0.errorMessage = outcome.message
                    $0.entity = outcome.parts
                }
            }
        }
    }
}

extension QuotaEntity {
    ///
    /// - Parameter parts: at most one of each type. A nil name means the default entity.
    fileprivate init(_ parts: [(type: String, name: String?)]) throws(OperationError) {
        self.init()
        guard !parts.isEmpty else { throw OperationError(.invalidRequest, "Invalid empty client quota entity") }
        for (type, name) in parts {
            guard let type = PartType(rawValue: type) else {
                throw OperationError(.invalidRequest, "Unhandled client quota entity type: \(type)")
            }
            guard name.map({ !$0.isEmpty }) ?? true else { throw OperationError(.invalidRequest, "Empty \(type.rawValue) not supported") }
            guard let part = type == .address ? Part(name).asAddress : Part(name) else {
                throw OperationError(.invalidRequest, "\(name ?? "") is not a valid IP or resolvable host.")
            }
            self[type] = part
        }
        guard address == nil || parts.count == 1 else {
            throw OperationError(
                .invalidRequest, "Invalid quota entity combination, IP entity shouldnot be combined with User or ClientId")
        }
    }
}
