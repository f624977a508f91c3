import DequeModule
package import Environment
package import FeatureInterfaces
import Gateway
import KafkaMessages
import KafkaProtocol
package import NIOCore

/// Presents each namespace of SeaweedMQ to this node's mirrors as a Kafka cluster with one broker, which can only be read.
/// Confined to the thread of its ``ImportFiles``.
package final class ImportSource: ImportServer {
    /// A catalog lasts as long as its connections, so a deleted link leaves nothing in memory.
    private struct Shared { weak var catalog: ImportCatalog? }

    private let files: any ImportFiles
    private let registry: any ImportRegistry
    private var catalogs: [SourceAddress: Shared] = [:]

    package init(_ files: any ImportFiles, registry: any ImportRegistry) {
        self.files = files
        self.registry = registry
    }

    /// - Parameters:
    ///   - address: it has a ``SourceAddress/importedNamespace``.
    ///   - closed: called at most once, if a request fails as a whole.
    package func connect(to address: SourceAddress, closed: @escaping (SourceFailure) -> Void) -> any ImportSession {
        let catalog =
            catalogs[address]?.catalog
            ?? ImportCatalog(namespace: address.importedNamespace ?? "", format: address.importFormat, files: files, registry: registry)
        catalogs = catalogs.filter { $0.value.catalog != nil }
        catalogs[address] = Shared(catalog: catalog)
        return ImportConnection(to: address, catalog, closed: closed)
    }
}

/// Works on its requests concurrently, and responds in their order. Its methods are those of a `SourceConnection`.
package final class ImportConnection: ImportSession {
    private final class Pending {
        let respond: (ByteBuffer) -> Void
        var response: ByteBuffer?

        init(_ respond: @escaping (ByteBuffer) -> Void) { self.respond = respond }
    }

    private typealias Done = (Result<any ResponseMessage, SourceFailure>) -> Void

    /// Fetch needs topic ids, so that it never continues in a recreated topic.
    private static let versions: [(api: ApiKey, range: ClosedRange<Int16>)] = [
        (.metadata, 10...12), (.describeConfigs, 1...4), (.fetch, 13...13), (.listOffsets, 4...7), (.offsetForLeaderEpoch, 3...4),
        (.findCoordinator, 1...3), (.listGroups, 0...4), (.describeGroups, 0...5), (.offsetFetch, 7...7),
        (.describeUserScramCredentials, 0...0),
    ]

    private let address: SourceAddress
    private let catalog: ImportCatalog
    private var pending = Deque<Pending>()
    /// Nil once the connection is closed.
    private var closed: ((SourceFailure) -> Void)?

    fileprivate init(to address: SourceAddress, _ catalog: ImportCatalog, closed: @escaping (SourceFailure) -> Void) {
        self.address = address
        self.catalog = catalog
        self.closed = closed
    }

    package func send(_ frame: ByteBuffer, response: @escaping (ByteBuffer) -> Void) {
        guard closed != nil else { return }
        var body = frame
        guard let (_, key, version, id, length) = body.readMultipleIntegers(as: (Int32, Int16, Int16, Int32, Int16).self),
            let api = ApiKey(rawValue: key),
            // The client id, and the empty list of tagged fields.
            body.readSlice(length: max(0, Int(length)) + (api.requestHeaderVersion(version) == 2 ? 1 : 0)) != nil
        else { return fail(SourceFailure(.unsupported, "a request to \(address) has an invalid header")) }
        let request = Pending(response)
        pending.append(request)
        do throws(ProtocolError) {
            try serve(api, body.slice(), version: version) { [self] result in
                switch result {
                case .success(let message): complete(request, with: message, correlationID: id, version: version)
                case .failure(let failure): fail(failure)
                }
            }
        } catch {
            fail(SourceFailure(.unsupported, "a request to \(address) cannot be decoded: \(error)"))
        }
    }

    package func close() {
        closed = nil
        pending = []
    }

    private func fail(_ failure: SourceFailure) {
        pending = []
        closed.take()?(failure)
    }

    private func complete(_ request: Pending, with message: any ResponseMessage, correlationID: Int32, version: Int16) {
        var writer = WireWriter()
        do throws(ProtocolError) {
            request.response = try message.frame(correlationId: correlationID, version: version, with: &writer).joined()
        } catch {
            return fail(SourceFailure(.invalidResponse, "a response of \(address) cannot be encoded: \(error)"))
        }
        while let first = pending.first, var frame = first.response {
            pending.removeFirst()
            frame.moveReaderIndex(forwardBy: 4)
            first.respond(frame.slice())
        }
    }

    private func serve(_ api: ApiKey, _ body: ByteBuffer, version: Int16, done: @escaping Done) throws(ProtocolError) {
        let records = ImportRecords(catalog: catalog)
        let groups = ImportGroups(catalog: catalog)
        let host = address.host
        let port = Int32(address.port)
        switch api {
        case .apiVersions:
            var response = ApiVersionsResponse()
            response.apiKeys = Self.versions.map { api, range in
                .with {
                    $0.apiKey = api.rawValue
                    $0.minVersion = range.lowerBound
                    $0.maxVersion = range.upperBound
                }
            }
            done(.success(response))
        case .metadata:
            catalog.describe(try MetadataRequest.decode(body, version: version).topics?.compactMap(\.name)) { result in
                var response = MetadataResponse()
                response.clusterId = host
                response.brokers = [.with { $0.host = host }]
                response.brokers[0].port = port
                do throws(SourceFailure) { response.topics = try result.get() } catch { return done(.failure(error)) }
                done(.success(response))
            }
        case .describeConfigs:
            let topics = try DescribeConfigsRequest.decode(body, version: version).resources
            let results = Collector<DescribeConfigsResponse.DescribeConfigsResult>(count: topics.count) { results in
                done(.success(DescribeConfigsResponse.with { $0.results = results }))
            }
            for (position, topic) in topics.enumerated() {
                if topic.configurationKeys == [ImportDifference.brokerAhead.setting] {
                    catalog.checkEnds(of: topic.resourceName) { results.set(position, $0) }
                } else {
                    catalog.describeSettings(of: topic.resourceName) { results.set(position, $0) }
                }
            }
        case .fetch: records.fetch(try .decode(body, version: version)) { done(.success($0)) }
        case .listOffsets: records.listOffsets(try .decode(body, version: version)) { done(.success($0)) }
        case .offsetForLeaderEpoch: records.findEpochEnds(try .decode(body, version: version)) { done(.success($0)) }
        case .findCoordinator:
            done(
                .success(
                    FindCoordinatorResponse.with {
                        $0.nodeId = 0
                        $0.host = host
                        $0.port = port
                    }))
        case .listGroups: groups.list { done($0.map { $0 }) }
        case .describeGroups: groups.describe(try .decode(body, version: version)) { done($0.map { $0 }) }
        case .offsetFetch: groups.offsets(of: try OffsetFetchRequest.decode(body, version: version).groupId) { done($0.map { $0 }) }
        case .describeUserScramCredentials: done(.success(DescribeUserScramCredentialsResponse()))
        default: done(.failure(SourceFailure(.unsupported, "\(address) does not support \(api)")))
        }
    }
}
