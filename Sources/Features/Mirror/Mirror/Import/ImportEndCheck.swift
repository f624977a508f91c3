import Environment

/// Compares a topic's files with the end offsets that its brokers report. That finds the records which are not flushed yet, and those
/// in files that an import does not know of.
///
/// It runs only before a promotion, because a broker loads each partition that it is asked about.
struct ImportEndCheck {
    typealias Done = ([ImportDifference: String]) -> Void

    /// Both are below the timeout of the link's request.
    private static let brokerWaitMax = Duration.seconds(2)
    private static let waitMax = Duration.seconds(4)

    let catalog: ImportCatalog
    let name: String

    func run(done: @escaping Done) {
        var open: Done? = done
        let finish: Done = { open.take()?($0) }
        catalog.files.after(Self.waitMax) { finish([.unchecked: ""]) }
        // The files are listed last, so that they have everything that was flushed when the brokers responded.
        askBrokers { ends in
            catalog.lookUp(name) { result in
                guard case .success(let topic?) = result else { return finish([.unchecked: ""]) }
                let listed: ImportDone<[Void]> = { result in
                    guard case .success = result else { return finish([.unchecked: ""]) }
                    finish(Self.compare(topic.partitions, with: ends))
                }
                topic.partitions.gather(done: listed) { partition, done in partition.refreshFully(done: done) }
            }
        }
    }

    private func askBrokers(done: @escaping ImportDone<[Int64]>) {
        var open: ImportDone<[Int64]>? = done
        catalog.files.after(Self.brokerWaitMax) { open.take()?(.failure(SourceFailure(.timedOut, "a broker did not respond in time"))) }
        catalog.files.brokerEnds(ofTopic: name, in: catalog.namespace) { open.take()?($0) }
    }

    private static func compare(_ partitions: [ImportPartition], with ends: Result<[Int64], SourceFailure>) -> [ImportDifference: String] {
        var differences: [ImportDifference: String] = [:]
        differences[.unreadableFiles] = ImportDifference.summary(partitions.flatMap(\.unreadable).map(\.description))
        switch ends {
        case .failure(let failure): differences[.brokerSilent] = failure.description
        case .success(let ends) where ends.count != partitions.count: differences[.unchecked] = ""
        case .success(let ends):
            let ahead = partitions.indices.filter { ends[$0] > partitions[$0].storedEnd }
            differences[.brokerAhead] = ImportDifference.summary(
                ahead.map { "partition \($0) ends at offset \(ends[$0]) and its files at \(partitions[$0].storedEnd)" })
        }
        return differences
    }
}
