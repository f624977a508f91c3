import Foundation
package import KafkaClient
import NodeConfig

/// The file in which an upgrade keeps its progress, locked while it runs. A line of JSON is appended for each change, and the last one
/// counts.
package struct UpgradeFile {
    package struct Entry: Codable, Equatable {
        package var clusterID: String?
        /// How nodes are restarted, with the placeholders still in it.
        var command: String
        package var progress = UpgradeProgress()
        /// The nodes' releases when the upgrade began; nil until then.
        var releases: [Int32: String]?

        package init(clusterID: String?, command: String) {
            self.clusterID = clusterID
            self.command = command
        }

        /// Adopts the progress of an earlier run, as far as it still applies.
        ///
        /// - Parameters:
        ///   - chosen: the nodes to restart.
        ///   - all: all nodes of the cluster.
        package mutating func resume(_ earlier: Entry, chosen: [Int32], all: [Int32], fromStart: Bool) throws(KafkaClientError) {
            guard earlier.clusterID == clusterID else {
                throw .invalid(
                    "the state file belongs to another cluster, \(earlier.clusterID ?? "-"): choose a different file with --state-file")
            }
            // A different command may install a different release, so all nodes must then be restarted again.
            if earlier.command == command, !fromStart {
                progress.done = earlier.progress.done
                releases = earlier.releases
            }
            guard let turn = earlier.progress.turn, all.contains(turn.node) else { return }
            guard chosen.contains(turn.node) else {
                throw .invalid("an earlier upgrade has left node \(turn.node) unfinished: add --node \(turn.node)")
            }
            progress.turn = turn
        }
    }

    let path: String
    let handle: FileHandle

    package init(locking path: String) throws(KafkaClientError) {
        let descriptor = open(path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw .invalid("cannot write \(path) (--state-file): \(FileProblem.system(errno))") }
        self.path = path
        handle = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
        var facts = stat()
        guard fstat(descriptor, &facts) == 0, facts.st_mode & S_IFMT == S_IFREG else {
            throw .invalid("\(path) (--state-file) is not a regular file")
        }
        guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
            guard errno == EWOULDBLOCK else { throw .invalid("cannot lock \(path) (--state-file): \(FileProblem.system(errno))") }
            throw .invalid("\(path) is in use: another upgrade, or a restart command that it started, is still running")
        }
    }

    /// Nil if no upgrade is unfinished.
    package static func read(_ path: String) throws(KafkaClientError) -> Entry? {
        guard FileManager.default.fileExists(atPath: path) else { return nil }
        do {
            return try TextFile.read(path).split(separator: "\n").last.map { try JSONDecoder().decode(Entry.self, from: Data($0.utf8)) }
        } catch let problem as FileProblem {
            throw .invalid("cannot read \(path) (--state-file): \(problem)")
        } catch {
            throw .invalid(
                "the last line of \(path) is not the state of an upgrade: name another file with --state-file, or remove the line")
        }
    }

    func append(_ entry: Entry) throws {
        do {
            try handle.write(contentsOf: JSONEncoder().encode(entry) + Data("\n".utf8))
            try handle.synchronize()
        } catch {
            throw KafkaClientError.invalid("cannot write \(path) (--state-file): \(ErrorText.cause(of: error))")
        }
    }

    func remove() throws { try FileManager.default.removeItem(atPath: path) }
}
