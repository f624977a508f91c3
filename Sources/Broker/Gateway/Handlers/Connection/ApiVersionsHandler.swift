import ClusterMetadata
import Environment
import GroupCoordinator
import KafkaMessages
import KafkaProtocol

/// ApiVersions, v0-v5.
///
/// - v3: flexible; the client names its software (KIP-511). The connection itself responds to unsupported versions, in the v0 format.
/// - v4: as v3.
/// - v5: the client names the cluster and the node that it expects, and must bootstrap again if it has reached another (KIP-1242).
struct ApiVersionsHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...5
    static let forwarding = ForwardingRule.never

    private let cluster: ClusterState
    /// In order of key, as every client expects.
    private let served: [ApiVersionsResponse.ApiVersion]

    init(cluster: ClusterState, routes: [Route]) {
        self.cluster = cluster
        served = routes.map { route in
            .with {
                $0.apiKey = route.apiKey.rawValue
                $0.minVersion = route.versions.lowerBound
                $0.maxVersion = route.versions.upperBound
            }
        }
    }

    /// Listed only to Martlet's own clients, so that no other client has to cope with a key that Kafka does not have. A proxy that removes
    /// unknown keys from the list makes them use the operations' released form.
    private static let administration = ApiVersionsResponse.ApiVersion.with {
        $0.apiKey = MartletAdmin.wireKey
        $0.maxVersion = Administration.versions.upperBound
    }

    /// A connection keeps at most this many bytes of the software's name, and of its version.
    private static let softwareBytesMax = 256

    static func admit(_ message: inout ApiVersionsRequest, for access: Access) -> Admission<ApiVersionsResponse> {
        .served
    }

    func handle(_ message: ApiVersionsRequest, _ request: Request) {
        var isMartlet: Bool { request.version >= 3 && request.connection.traits.contains(.knowsMartletAdmin) }
        var response = ApiVersionsResponse()
        if request.version >= 3 {
            guard Self.isValid(message.clientSoftwareName), Self.isValid(message.clientSoftwareVersion) else {
                response.errorCode = .invalidRequest
                return request.respond(response)
            }
            request.connection.clientSoftware = ClientSoftware(
                name: message.clientSoftwareName.prefix(bytesMax: Self.softwareBytesMax),
                version: message.clientSoftwareVersion.prefix(bytesMax: Self.softwareBytesMax))
            // Clients send every request that any node could serve to one that is connected, and retry it there. The commands must still
            // reach this node, to report its state.
            if !isMartlet, cluster.isOfNoUse { return request.turnAway() }
        }
        response.errorCode = checkDestination(of: message, request)
        guard response.errorCode.isNone else { return request.respond(response) }
        response.apiKeys = served
        if isMartlet { response.apiKeys.append(Self.administration) }
        if request.version >= 3 { Self.addFeatures(to: &response, cluster.metadata) }
        request.respond(response)
    }

    private func checkDestination(of message: ApiVersionsRequest, _ request: Request) -> ErrorCode {
        guard (message.clusterId == nil) == (message.nodeId == -1) else { return .invalidRequest }
        guard let expected = message.clusterId else { return .none }
        let isHere = expected == "\(cluster.metadata.clusterID)" && cluster.serves(NodeID(message.nodeId), for: request)
        return isHere ? .none : .rebootstrapRequired
    }

    /// Reports the cluster's feature level as a Kafka feature (KIP-584), the group version, and the transaction version, from which
    /// clients choose their protocol.
    private static func addFeatures(to response: inout ApiVersionsResponse, _ image: MetadataImage) {
        let known = FeatureLevel.known
        let level = image.featureLevel.rawValue
        response.supportedFeatures = [
            .with {
                $0.name = FeatureLevel.name
                $0.minVersion = known.lowerBound.rawValue
                $0.maxVersion = known.upperBound.rawValue
            }
        ]
        response.finalizedFeaturesEpoch = Int64(clamping: image.version)
        response.finalizedFeatures = [
            .with {
                $0.name = FeatureLevel.name
                $0.minVersionLevel = level
                $0.maxVersionLevel = level
            }
        ]
        for (name, version) in FeatureLevel.kafkaFeatures {
            response.supportedFeatures.append(
                .with {
                    $0.name = name
                    $0.minVersion = 0
                    $0.maxVersion = version
                })
            response.finalizedFeatures.append(
                .with {
                    $0.name = name
                    $0.minVersionLevel = version
                    $0.maxVersionLevel = version
                })
        }
    }

    /// KIP-511: letters, digits, `-` and `.`, with a letter or digit at both ends.
    private static func isValid(_ text: String) -> Bool {
        func isAlphanumeric(_ byte: UInt8) -> Bool {
            (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) || (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte | 0x20)
        }
        guard let first = text.utf8.first, let last = text.utf8.last else { return false }
        return isAlphanumeric(first) && isAlphanumeric(last)
            && text.utf8.allSatisfy { isAlphanumeric($0) || $0 == UInt8(ascii: "-") || $0 == UInt8(ascii: ".") }
    }
}
