import Environment
import KafkaMessages
import KafkaProtocol

/// Responds to a mirror's requests about groups, from the offsets that SeaweedMQ's Kafka gateway has stored.
///
/// The gateway keeps members only in its memory. Every group therefore appears as one that commits without members, which counts as
/// stopped once its offsets stay the same.
struct ImportGroups {
    let catalog: ImportCatalog

    private var directory: String { "\(catalog.directory)/.meta/consumer_offsets" }

    func list(done: @escaping ImportDone<ListGroupsResponse>) {
        names(in: directory) { result in
            done(result.map { names in .with { $0.groups = names.map { name in .with { $0.groupId = name } } } })
        }
    }

    func describe(_ request: DescribeGroupsRequest, done: @escaping ImportDone<DescribeGroupsResponse>) {
        typealias Group = DescribeGroupsResponse.DescribedGroup
        let finish: ImportDone<[Group]> = { done($0.map { groups in .with { $0.groups = groups } }) }
        request.groups.gather(done: finish) { name, done in
            topics(of: name) { result in
                done(
                    result.map { topics in
                        Group.with {
                            $0.groupId = name
                            $0.groupState = topics.isEmpty ? "Dead" : "Empty"
                        }
                    })
            }
        }
    }

    /// All offsets of a group.
    func offsets(of group: String, done: @escaping ImportDone<OffsetFetchResponse>) {
        let finish: ImportDone<[OffsetFetchResponse.OffsetFetchResponseTopic]> = {
            done($0.map { topics in .with { $0.topics = topics } })
        }
        topics(of: group) { result in
            let topics: [String]
            do throws(SourceFailure) { topics = try result.get() } catch { return done(.failure(error)) }
            topics.gather(done: finish) { offsets(of: group, in: $0, done: $1) }
        }
    }

    private func offsets(of group: String, in name: String, done: @escaping ImportDone<OffsetFetchResponse.OffsetFetchResponseTopic>) {
        let finish: ImportDone<[OffsetFetchResponse.OffsetFetchResponsePartition]> = {
            done(
                $0.map { partitions in
                    .with {
                        $0.name = name
                        $0.partitions = partitions
                    }
                })
        }
        catalog.lookUp(name) { result in
            let found: ImportCatalog.Topic?
            do throws(SourceFailure) { found = try result.get() } catch { return done(.failure(error)) }
            guard let topic = found else { return finish(.success([])) }
            Array(topic.partitions.enumerated()).gather(done: finish) { item, done in
                catalog.files.commit(at: "\(directory)/\(group)/\(name)/\(item.offset)/offset") { result in
                    let commit: ImportCommit?
                    do throws(SourceFailure) { commit = try result.get() } catch { return done(.failure(error)) }
                    let part = commit.flatMap { Self.part(of: $0, in: item.element, number: item.offset, topic.layout) }
                    Self.translate(commit, in: item.element, part: part, number: Int32(item.offset)) { done(.success($0)) }
                }
            }
        }
    }

    /// The gateway keeps a group's offsets when the topic gets a new generation, so the time of a commit decides which one it means.
    /// - Returns: nil if that generation is not imported.
    private static func part(of commit: ImportCommit, in partition: ImportPartition, number: Int, _ layout: ImportLayout) -> Int? {
        guard commit.committedAt < layout.generation / 1_000_000 else { return partition.earlier.count }
        return partition.earlier.lastIndex { $0.number == number && $0.generation / 1_000_000 <= commit.committedAt }
    }

    private static func translate(
        _ commit: ImportCommit?, in partition: ImportPartition, part: Int?, number: Int32,
        done: @escaping (OffsetFetchResponse.OffsetFetchResponsePartition) -> Void
    ) {
        func respond(_ offset: Int64, _ code: ErrorCode = .none) {
            done(
                .with {
                    $0.partitionIndex = number
                    $0.committedOffset = offset
                    $0.metadata = commit?.metadata
                    $0.errorCode = code
                })
        }
        guard let commit, let part, commit.offset >= 0 else { return respond(-1) }
        if let offset = partition.index.translate(commit.offset, in: part) { return respond(offset) }
        partition.refresh { result in
            guard case .success = result else { return respond(-1, .kafkaStorageError) }
            // A consumer that has outlived a repartitioning commits its old position again. Otherwise the group has read records from
            // the broker's memory. If those are lost, others may get their offsets.
            let former = partition.earlier.lastIndex { $0.number == number }.map { min($0, part) } ?? part
            let index = partition.index
            respond(index.translate(commit.offset, in: part) ?? index.translate(commit.offset, in: former) ?? index.end)
        }
    }

    private func topics(of group: String, done: @escaping ImportDone<[String]>) {
        // A client chooses the name, which must not lead out of the directory.
        let isPath = group.split(separator: "/", omittingEmptySubsequences: false).allSatisfy { !["", ".", ".."].contains($0) }
        if isPath { names(in: "\(directory)/\(group)", done: done) } else { done(.success([])) }
    }

    private func names(in directory: String, done: @escaping ImportDone<[String]>) {
        guard catalog.hasGateway else { return done(.success([])) }
        catalog.files.list(directory, after: "") { done($0.map { $0.map(\.name) }) }
    }
}
