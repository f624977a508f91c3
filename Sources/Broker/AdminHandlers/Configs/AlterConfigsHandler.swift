import ClusterMetadata
import Gateway
import KafkaMessages
import KafkaProtocol

/// AlterConfigs, v0-v2: replaces all settings of a resource.
///
/// - v1: throttle time as in v0. v2: flexible.
struct AlterConfigsHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...2
    static let forwarding = ForwardingRule.never

    let configAlterer: ConfigAlterer

    static func admit(_ message: inout AlterConfigsRequest, for access: Access) -> Admission<AlterConfigsResponse> {
        .without(access.withheld(from: &message.resources, .alterConfigs) { ($0.resourceType, $0.resourceName) }) { response, withheld in
            response.responses += withheld.map { resource, code in
                .with {
                    $0.errorCode = code
                    $0.errorMessage = code.message
                    $0.resourceType = resource.resourceType
                    $0.resourceName = resource.resourceName
                }
            }
        }
    }

    func handle(_ message: AlterConfigsRequest, _ request: Request) {
        let resources = message.resources.map { resource in
            AlteredResource(type: resource.resourceType, name: resource.resourceName, replacesAll: true) {
                resource.configs.map { ConfigOperation(name: $0.name, verb: .set, value: $0.value) }
            }
        }
        configAlterer.alterConfigs(resources, for: request, validateOnly: message.validateOnly) { outcomes in
            request.respond(
                AlterConfigsResponse.with {
                    $0.responses = zip(message.resources, outcomes).map { resource, outcome in
                        .with {
                            $0.errorCode = outcome.0
                            $0.errorMessage = outcome.1
                            $0.resourceType = resource.resourceType
                            $0.resourceName = resource.resourceName
                        }
                    }
                })
        }
    }
}
