import ClusterMetadata
import Environment
import Foundation
import Node

/// Keeps a node on its data when it is upgraded from a release that ignored some of its variables.
///
/// Such a node has its data in the default directory, and is node 1. Following the variables would start it empty, or not at all, or
/// unable to create topics.
struct EarlierData {
    /// The sources, without the settings that would separate the node from its data.
    private(set) var places: [[Setting]]
    private(set) var warnings: [String] = []
    /// Whether the node has data where it would be without the variables.
    private(set) var exists = false

    init(_ places: [[Setting]]) throws(ConfigurationError) {
        self.places = places
        let now = try SettingReader(places).settings
        let before = try SettingReader(places.map { $0.filter { !$0.wasIgnoredBefore } }).settings
        let dataDir = OwnKey.dataDir.rawValue
        let nodeID = BrokerConfigs.nodeID.name
        let peers = OwnKey.peers.rawValue
        let directory = before[dataDir]?.value ?? NodeDefaults.dataDirectory
        guard now["ephemeral"]?.value.lowercased() != "true", let owner = try Self.owner(of: directory) else { return }
        exists = true
        if let other = now[dataDir], other.wasIgnoredBefore, other.value != directory {
            guard try Self.owner(of: other.value) == nil else { return }
            drop(dataDir)
            warnings.append(
                "\(other.source): \(other.value) is not used, because this node's data is in \(directory); set data-dir to choose")
        }
        // In a cluster, another node's directory is a mistake that must stop the node.
        guard now[peers]?.value.contains(",") != true, "\(owner)" == before[nodeID]?.value ?? "1" else { return }
        let belongs = "the data in \(directory) belongs to node \(owner)"
        if let id = now[nodeID], id.wasIgnoredBefore, id.value != "\(owner)" {
            drop(id, because: belongs)
            drop(peers)
        }
        guard now[OwnKey.peerListen.rawValue] == nil, before[peers] == nil else { return }
        if let voter = now[peers], voter.wasIgnoredBefore, now[nodeID]?.wasIgnoredBefore != true,
            try PeerList(voter).address(of: owner) == nil
        {
            drop(voter, because: belongs)
        }
        if let factor = now[BrokerConfigs.defaultReplicationFactor.name], factor.wasIgnoredBefore, (Int(factor.value) ?? 1) > 1 {
            drop(factor, because: "a single node could create no topic with it")
        }
    }

    private mutating func drop(_ setting: Setting, because reason: String) {
        drop(ListenerSettings.canonical(setting.key))
        warnings.append("\(setting.source): \(setting.key)=\(setting.value) is not used, because \(reason)")
    }

    private mutating func drop(_ key: String) {
        places = places.map { $0.filter { !$0.wasIgnoredBefore || ListenerSettings.canonical($0.key) != key } }
    }

    /// Nil if the directory holds no node's data that this user can read.
    private static func owner(of directory: String) throws(ConfigurationError) -> NodeID? {
        let path = "\(directory)/\(DirectoryIdentity.path)"
        guard FileProblem(path) == nil else { return ownerInCopy(of: path) }
        do throws(FileProblem) {
            return DirectoryIdentity.parse(try TextFile.read(path))?.voter.node ?? ownerInCopy(of: path)
        } catch {
            guard let owner = ownerInCopy(of: path) else { throw ConfigurationError("\(path) cannot be read: \(error)") }
            return owner
        }
    }

    /// The node repairs the file from this copy when it starts. The copy's last line is its checksum.
    private static func ownerInCopy(of path: String) -> NodeID? {
        let text: String
        do throws(FileProblem) { text = try TextFile.read(path + ".copy") } catch { return nil }
        return DirectoryIdentity.parse(text.split(separator: "\n").dropLast().joined(separator: "\n"))?.voter.node
    }
}
