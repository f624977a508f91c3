package import Environment
import Foundation
package import NIOCore
import NIOHTTP1

/// Reads SeaweedMQ's topics from the filers. It asks the brokers only for end offsets, because they also return records that a crash may
/// still lose. Confined to one event loop.
package final class FilerImportFiles: ImportFiles {
    private static let pieceBytes = 8 << 20
    private static let entriesMax = 1000

    private let filers: FilerPool
    private let brokers: BrokerEnds
    private let environment: any NodeEnvironment
    private let loop: any EventLoop

    package init(_ servers: SeaweedServers, environment: any NodeEnvironment, on loop: any EventLoop) {
        filers = FilerPool(servers, clock: environment.clock, on: loop, PublisherTimeouts())
        brokers = BrokerEnds(servers, on: loop)
        self.environment = environment
        self.loop = loop
    }

    package var now: Instant { environment.clock.now }

    package func after(_ delay: Duration, _ action: @escaping () -> Void) {
        loop.assumeIsolated().scheduleTask(in: TimeAmount(delay), action)
    }

    package func warn(_ text: String) { environment.log(.warning, text) }

    package func list(_ directory: String, after name: String, done: @escaping ImportDone<[ImportFile]>) {
        let query = "limit=\(Self.entriesMax)&lastFileName=\(FilerClient.escaped(name))"
        decode(ImportListingJSON.self, from: filers.list(directory, query: query), of: directory) { [self] result in
            let listing: ImportListingJSON?
            do throws(SourceFailure) { listing = try result.get() } catch { return done(.failure(error)) }
            let page = listing?.files ?? []
            guard listing?.hasMore == true, let last = page.last?.name, last != name else { return done(.success(page)) }
            list(directory, after: last) { done($0.map { page + $0 }) }
        }
    }

    package func layout(ofTopic directory: String, done: @escaping ImportDone<ImportLayout?>) {
        decode(ImportTopicJSON.self, at: "\(directory)/topic.conf") { done($0.map { $0?.layout(in: directory) }) }
    }

    package func earlierPartitions(ofTopic directory: String, before generation: Int64, done: @escaping ImportDone<[ImportDirectory]>) {
        func add(_ names: ArraySlice<String>, to found: [ImportDirectory]) {
            guard let name = names.first else { return done(.success(found)) }
            guard name.hasPrefix("v"), name != "v\(RecordTimes.name(generation))", let second = RecordTimes.second(String(name.dropFirst()))
            else { return add(names.dropFirst(), to: found) }
            list("\(directory)/\(name)", after: "") { result in
                let entries: [ImportFile]
                do throws(SourceFailure) { entries = try result.get() } catch { return done(.failure(error)) }
                let partitions = PartitionRange.numbered(entries.map(\.name)).map {
                    ImportDirectory(path: "\(directory)/\(name)/\($0.name)", generation: second * 1_000_000_000, number: $0.number)
                }
                add(names.dropFirst(), to: found + partitions)
            }
        }
        list(directory, after: "") { result in
            do throws(SourceFailure) { add(try result.get().map(\.name)[...], to: []) } catch { done(.failure(error)) }
        }
    }

    package func commit(at path: String, done: @escaping ImportDone<ImportCommit?>) {
        decode(ImportCommitJSON.self, at: path) { done($0.map { $0?.commit }) }
    }

    package func brokerEnds(ofTopic name: String, in namespace: String, done: @escaping ImportDone<[Int64]>) {
        var topic = MQTopic()
        topic.namespace = namespace
        topic.name = name
        decode(ImportTopicJSON.self, at: "\(topic.directory)/topic.conf") { [self, topic] result in
            let assignments: [MQAssignment]
            do throws(SourceFailure) { assignments = try result.get()?.assignments ?? [] } catch { return done(.failure(error)) }
            brokers.ends(of: topic, assignments).assumeIsolated().whenComplete { ends in
                done(ends.mapError { SourceFailure(.unreachable, "\($0)") })
            }
        }
    }

    package func read(_ range: Range<Int>, ofChunk id: String, done: @escaping ImportDone<ByteBuffer>) {
        read(range, ofChunk: id, after: nil, done: done)
    }

    private func read(_ range: Range<Int>, ofChunk id: String, after former: ByteBuffer?, done: @escaping ImportDone<ByteBuffer>) {
        let piece = range.prefix(Self.pieceBytes)
        receive(filers.get("/?proxyChunkId=\(id)", ["range": "bytes=\(piece.lowerBound)-\(piece.upperBound - 1)"])) { [self] result in
            let content: ByteBuffer?
            do throws(SourceFailure) { content = try result.get() } catch { return done(.failure(error)) }
            guard let content, content.readableBytes == piece.count else {
                return done(.failure(SourceFailure(.invalidResponse, "the filer lacks its bytes from position \(piece.lowerBound) on")))
            }
            var all = former ?? content
            if former != nil { all.writeImmutableBuffer(content) }
            guard piece.upperBound < range.upperBound else { return done(.success(all)) }
            read(piece.upperBound..<range.upperBound, ofChunk: id, after: all, done: done)
        }
    }

    private func decode<Value: Decodable>(_ type: Value.Type, at path: String, done: @escaping ImportDone<Value?>) {
        decode(type, from: filers.get(FilerClient.escaped(path), [:]), of: path, done: done)
    }

    private func decode<Value: Decodable>(
        _ type: Value.Type, from response: EventLoopFuture<ByteBuffer?>, of path: String, done: @escaping ImportDone<Value?>
    ) {
        receive(response) { result in
            done(
                result.flatMap { content in
                    Result { try content.map { try JSONDecoder().decode(type, from: Data($0.readableBytesView)) } }.mapError { _ in
                        SourceFailure(.invalidResponse, "the filer's response for \(path) cannot be decoded")
                    }
                })
        }
    }

    /// - Parameter done: gets nil for status 404.
    private func receive(_ response: EventLoopFuture<ByteBuffer?>, done: @escaping ImportDone<ByteBuffer?>) {
        response.assumeIsolated().whenComplete { [loop] result in
            // A request that cannot be signed fails at once, but `done` must not run before this call has returned.
            loop.assumeIsolated().execute { done(result.mapError { SourceFailure(.unreachable, "\($0)") }) }
        }
    }
}

/// SeaweedMQ divides a ring evenly among a topic's partitions, and gives the remainder to the last one.
enum PartitionRange {
    static let ringSize = 2520

    /// A partition that was never used has no directory, so the numbers must follow from the ranges.
    /// - Parameter names: those of one generation, such as `0840-1680`. Any others are left out.
    static func numbered(_ names: [String]) -> [(name: String, number: Int)] {
        let ranges: [(name: String, start: Int, stop: Int)] = names.compactMap { name in
            let bounds = name.split(separator: "-").map { Int($0) }
            guard bounds.count == 2, let start = bounds[0], let stop = bounds[1], start >= 0, start < stop else { return nil }
            return (name, start, stop)
        }
        let width: Int? = ranges.first { $0.stop < ringSize }.map { $0.stop - $0.start }
        return ranges.map { name, start, stop in
            if let width, stop <= ringSize { return (name, start / width) }
            // The last range alone may fit several partition counts, of which the lowest is taken.
            let last: Int? = stop == ringSize ? (0..<ringSize).first { $0 * (ringSize / ($0 + 1)) == start } : nil
            return (name, last ?? start / (stop - start))
        }
    }
}
