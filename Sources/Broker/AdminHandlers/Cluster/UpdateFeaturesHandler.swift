import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol

/// UpdateFeatures, v0-v2 (KIP-584): the cluster's feature level, as `martlet.version`.
///
/// - v1: upgrade types and validate only (KIP-778). v2: no per-feature results.
///
/// The level rises automatically once every node supports the next one. It cannot be downgraded.
struct UpdateFeaturesHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...2
    static let forwarding = ForwardingRule.never

    let controllerClient: ControllerClient

    static func admit(_ message: inout UpdateFeaturesRequest, for access: Access) -> Admission<UpdateFeaturesResponse> {
        access.toCluster(.alter) { code in
            .with {
                $0.errorCode = code
                $0.errorMessage = code.message
            }
        }
    }

    func handle(_ message: UpdateFeaturesRequest, _ request: Request) {
        let updates = message.featureUpdates
        guard request.context.take(work: updates.count) else {
            return Self.fail(.policyViolation, ErrorCode.policyViolation.message, request)
        }
        guard Set(updates.map(\.feature)).count == updates.count else {
            return Self.fail(.invalidRequest, "the request names a feature more than once", request)
        }
        controllerClient.perform(within: .adminTimeout(requested: message.timeoutMs)) { image in
            let decisions = updates.map { image.updateFeature($0.feature, to: FeatureLevel($0.maxVersionLevel)) }
            let isRefused = decisions.contains { $0.value != nil }
            return MetadataDecision(message.validateOnly || isRefused ? [] : decisions.flatMap(\.commands), decisions.map(\.value))
        } done: { result in
            switch result {
            case .failure(let error): Self.fail(ErrorCode(error), ErrorCode(error).message, request)
            case .success(let outcomes): Self.respond(updates.map(\.feature), outcomes, request)
            }
        }
    }

    /// If one update fails, the whole request fails without per-feature results.
    private static func respond(_ features: [String], _ outcomes: [OperationError?], _ request: Request) {
        if let error = outcomes.lazy.compactMap({ $0 }).first { return fail(ErrorCode(error.kind), error.message, request) }
        request.respond(
            UpdateFeaturesResponse.with {
                $0.errorMessage = nil
                $0.results = features.map { feature in
                    .with {
                        $0.feature = feature
                        $0.errorMessage = nil
                    }
                }
            })
    }

    private static func fail(_ code: ErrorCode, _ message: String?, _ request: Request) {
        request.respond(
            UpdateFeaturesResponse.with {
                $0.errorCode = code
                $0.errorMessage = message
            })
    }
}
