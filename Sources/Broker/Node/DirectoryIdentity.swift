package import Environment

/// The node that owns a data directory. It is written once, when the directory is new. A node refuses to start on another node's directory,
/// because two nodes with one identity could both vote.
package struct DirectoryIdentity: Hashable, Sendable {
    package var voter: VoterID

    package static let path = "identity"
    private static let formatVersion = "martlet-directory 1"

    /// Reads the identity, or writes a new one if the directory has none.
    /// - Throws: ``StartError`` if the directory belongs to another node, or the identity cannot be read.
    package static func establish(
        _ node: NodeID, disk: any Disk, newDirectoryID: UInt64
    ) throws(StartError) -> DirectoryIdentity {
        let found: DirectoryIdentity??
        do throws(DiskError) { found = try read(disk) } catch { throw error.isReadFailure ? .unreadableIdentity(path) : .disk(error) }
        if let found {
            guard let identity = found else { throw .unreadableIdentity(path) }
            guard identity.voter.node == node else { throw .foreignDirectory(owner: identity.voter.node, node: node) }
            return identity
        }
        let identity = DirectoryIdentity(voter: VoterID(node: node, directory: newDirectoryID))
        do throws(DiskError) { try identity.write(to: disk) } catch { throw .disk(error) }
        return identity
    }

    /// The outer nil means that the file does not exist. The inner nil means that it cannot be parsed.
    private static func read(_ disk: any Disk) throws(DiskError) -> DirectoryIdentity?? {
        guard try disk.exists(path) else { return .none }
        guard let bytes = try disk.contents(path, max: 256) else { return .some(.none) }
        return .some(parse(String(decoding: bytes, as: UTF8.self)))
    }

    /// Nil if the text is not that of an identity file.
    package static func parse(_ text: String) -> DirectoryIdentity? {
        let lines = text.split(separator: "\n")
        guard lines.count == 3, lines[0] == formatVersion, let node = value(lines[1], "node "), let id = Int32(node),
            let directory = value(lines[2], "directory "), let number = UInt64(directory, radix: 16)
        else { return nil }
        return DirectoryIdentity(voter: VoterID(node: NodeID(id), directory: number))
    }

    private static func value(_ line: Substring, _ prefix: String) -> Substring? {
        line.hasPrefix(prefix) ? line.dropFirst(prefix.count) : nil
    }

    private func write(to disk: any Disk) throws(DiskError) {
        let text = "\(Self.formatVersion)\nnode \(voter.node)\ndirectory \(String(voter.directory, radix: 16))\n"
        try disk.replace(Self.path, with: Array(text.utf8))
    }
}
