import KafkaProtocol
import NIOCore

/// A decoded request header, checked against the supported APIs and versions.
struct RequestHead {
    let apiKey: ApiKey
    let isAdministration: Bool
    let version: Int16
    let correlationID: Int32
    let clientID: String?
    let body: ByteBuffer
    /// False only for an unsupported version of ApiVersions, which still gets a response (KIP-511).
    let isServed: Bool

    ///
    /// - Parameter known: the client id of the earlier requests, so that it need not be decoded again.
    /// - Throws: the reason to close the connection. Kafka closes it too: without a known header, no readable response can be built.
    init(_ frame: ByteBuffer, for server: any RequestServer, known: inout KnownClientID) throws(CloseReason) {
        let key: Int16
        var body = frame
        if let header = known.header(of: frame) {
            key = header.apiKey
            version = header.version
            correlationID = header.correlationID
            clientID = known.clientID
            body.moveReaderIndex(forwardBy: header.byteCount)
        } else {
            let (header, byteCount) = try Self.parse(frame)
            known.remember(header.clientId, from: frame)
            key = header.requestApiKey
            version = header.requestApiVersion
            correlationID = header.correlationId
            clientID = header.clientId
            body.moveReaderIndex(forwardBy: byteCount)
        }
        isAdministration = key == MartletAdmin.wireKey && Administration.versions.contains(version)
        let apiKey = isAdministration ? MartletAdmin.treatedAs : ApiKey(rawValue: key)
        guard let apiKey, let versions = server.versions(of: apiKey) else { throw .unservedApi(key) }
        isServed = versions.contains(version)
        guard isServed || apiKey == .apiVersions else { throw .unservedVersion(apiKey, version) }
        self.apiKey = apiKey
        self.body = body
    }

    /// Whether the request belongs to an API that the audit log records, and that producers and consumers do not use.
    static func isAdministrativeWrite(_ frame: ByteBuffer) -> Bool {
        switch frame.getInteger(at: frame.readerIndex, as: Int16.self).flatMap(ApiKey.init(rawValue:)) {
        case .createTopics, .deleteTopics, .createPartitions, .deleteRecords, .alterConfigs, .incrementalAlterConfigs, .createAcls,
            .deleteAcls, .alterClientQuotas, .alterUserScramCredentials, .createDelegationToken, .renewDelegationToken,
            .expireDelegationToken, .deleteGroups, .offsetDelete, .alterShareGroupOffsets, .deleteShareGroupOffsets, .writeTxnMarkers,
            .electLeaders, .alterPartitionReassignments, .alterReplicaLogDirs, .updateFeatures, .unregisterBroker:
            true
        default: false
        }
    }

    /// Kafka defines no tagged field for the header.
    private static let taggedFieldsMax = 1000

    /// Returns the header and its length.
    private static func parse(_ frame: ByteBuffer) throws(CloseReason) -> (RequestHeader, Int) {
        do throws(ProtocolError) {
            return try WireReader.open(frame) { reader throws(ProtocolError) in
                reader.limits.elementsMax = taggedFieldsMax
                reader.limits.stringBytesMax = DecodingLimits.kafkaStringBytesMax
                let header = try RequestHeader.read(from: &reader)
                return (header, frame.readableBytes - reader.bytesLeft)
            }
        } catch .unknownApiKey(let key) {
            throw .unservedApi(key)
        } catch {
            throw .malformedHeader("\(error)")
        }
    }
}
