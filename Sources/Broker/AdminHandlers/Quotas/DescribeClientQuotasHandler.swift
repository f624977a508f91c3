import Gateway
import KafkaMessages
import KafkaProtocol
import Quotas

/// DescribeClientQuotas, v0 and v1: the quotas that match a filter (KIP-546).
///
/// - v1: flexible.
struct DescribeClientQuotasHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...1
    static let forwarding = ForwardingRule.never

    let cluster: ClusterState

    private struct Refusal: Error {
        var code = ErrorCode.invalidRequest
        var message: String
    }

    static func admit(_ message: inout DescribeClientQuotasRequest, for access: Access) -> Admission<DescribeClientQuotasResponse> {
        access.toCluster(.describeConfigs) { refuse($0, $0.message) }
    }

    func handle(_ message: DescribeClientQuotasRequest, _ request: Request) {
        guard request.context.take(work: message.components.count) else {
            return request.respond(Self.refuse(.policyViolation, ErrorCode.policyViolation.message))
        }
        do throws(Refusal) {
            let found = cluster.metadata.quotas.matching(try Self.filter(message))
            request.respond(
                DescribeClientQuotasResponse.with {
                    $0.entries = found.map { entity, quotas in
                        .with {
                            $0.entity = entity.parts.map { type, part in
                                .with {
                                    $0.entityType = type.rawValue
                                    $0.entityName = part.name?.text
                                }
                            }
                            $0.values = quotas.sorted { $0.key.rawValue < $1.key.rawValue }.map { quota, value in
                                .with {
                                    $0.key = quota.rawValue
                                    $0.value = value
                                }
                            }
                        }
                    }
                })
        } catch {
            request.respond(Self.refuse(error.code, error.message))
        }
    }

    private static func refuse(_ code: ErrorCode, _ message: String) -> DescribeClientQuotasResponse {
        .with {
            $0.errorCode = code
            $0.errorMessage = message
            $0.entries = nil
        }
    }

    private static func filter(_ message: DescribeClientQuotasRequest) throws(Refusal) -> QuotaFilter {
        var filter = QuotaFilter()
        filter.isStrict = message.strict
        var types: Set<String> = []
        for component in message.components {
            let type = component.entityType
            guard !type.isEmpty else { throw Refusal(message: "Invalid empty entity type.") }
            guard types.insert(type).inserted else {
                throw Refusal(message: "Entity type \(type) cannot appear more than once in the filter.")
            }
            let match = try match(component)
            guard let known = QuotaEntity.PartType(rawValue: type) else {
                throw Refusal(code: .unsupportedVersion, message: "Unsupported entity type \(type)")
            }
            filter.parts[known] = known == .address ? match.asAddress : match
        }
        guard filter.parts[.address] == nil || types.count == 1 else {
            throw Refusal(
                message:
                    "Invalid entity filter component combination. IP filter component should not be used with user or clientId filter component."
            )
        }
        return filter
    }

    private static func match(_ component: DescribeClientQuotasRequest.ComponentData) throws(Refusal) -> QuotaFilter.Match {
        switch (component.matchType, component.match) {
        case (0, let name?): return .exactly(.named(Name(name)))
        case (0, nil): throw Refusal(message: "Request specified MATCH_TYPE_EXACT, but set match string to null.")
        case (1, nil): return .exactly(.default)
        case (1, _?): throw Refusal(message: "Request specified MATCH_TYPE_DEFAULT, but also specified a match string.")
        case (2, nil): return .any
        case (2, _?): throw Refusal(message: "Request specified MATCH_TYPE_SPECIFIED, but also specified a match string.")
        case (let type, _): throw Refusal(message: "Unknown match type \(type)")
        }
    }
}

extension QuotaFilter.Match {
    /// The match with its IP address in the form that sockets report.
    fileprivate var asAddress: QuotaFilter.Match {
        if case .exactly(let part) = self { .exactly(part.asAddress ?? part) } else { self }
    }
}
