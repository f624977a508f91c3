import ClusterMetadata
import Environment
import Foundation
import Node

/// Keeps a node on its data when it is upgraded from a release that ignored some of its variables.
///
/// Such a node has its data in the default directory, and is node 1. Following the variables would start it empty, or not at all.
struct EarlierData {
    /// The sources, without the settings that would separate the node from its data.
    private(set) var places: [[Setting]]
    private(set) var warnings: [String] = []

    init(_ places: [[Setting]]) throws(ConfigurationError) {
        self.places = places
        let now = try SettingReader(places).settings
        let before = try SettingReader(places.map { $0.filter { !$0.wasIgnoredBefore } }).settings
        let (dataDir, nodeID, peers) = (OwnKey.dataDir.rawValue, BrokerConfigs.nodeID.name, OwnKey.peers.rawValue)
        let directory = before[dataDir]?.value ?? NodeDefaults.dataDirectory
        guard now["ephemeral"]?.value.lowercased() != "true", let owner = try Self.owner(of: directory) else { return }
        if let other = now[dataDir], other.wasIgnoredBefore, other.value != directory {
            guard try Self.owner(of: other.value) == nil else { return }
            drop(dataDir)
            warnings.append(
                "\(other.source): \(other.value) is not used, because this node's data is in \(directory); set data-dir to choose")
        }
        // In a cluster, another node's directory is a mistake that must stop the node.
        guard let id = now[nodeID], id.wasIgnoredBefore, id.value != "\(owner)", "\(owner)" == before[nodeID]?.value ?? "1",
            now[peers]?.value.contains(",") != true
        else { return }
        drop(nodeID)
        drop(peers)
        warnings.append("\(id.source): \(id.key)=\(id.value) is not used, because the data in \(directory) belongs to node \(owner)")
    }

    private mutating func drop(_ key: String) {
        places = places.map { $0.filter { !$0.wasIgnoredBefore || ListenerSettings.canonical($0.key) != key } }
    }

    /// Nil if the directory holds no node's data that this user can read.
    private static func owner(of directory: String) throws(ConfigurationError) -> NodeID? {
        let path = "\(directory)/\(DirectoryIdentity.path)"
        guard FileProblem(path) == nil else { return nil }
        do throws(FileProblem) {
            return DirectoryIdentity.parse(try TextFile.read(path))?.voter.node
        } catch {
            throw ConfigurationError("\(path) cannot be read: \(error)")
        }
    }
}
