import Coordination
import Environment
import KafkaProtocol

// How security settings are written in commands and in the image.

extension EntryWriter {
    mutating func nodeSecurity(_ security: NodeSecurity) {
        list(security.listeners) {
            $0.text($1.name)
            $0.int($1.protection.rawValue)
            $0.flag($1.isLoopback)
            $0.flag($1.isShared)
        }
        exemptions(security.exemptions)
        settings(security.settings)
    }

    mutating func clusterSecurity(_ security: ClusterSecurity) {
        list(security.nodes.sorted { $0.key < $1.key }) {
            $0.int($1.key.rawValue)
            $0.nodeSecurity($1.value)
        }
        flag(security.isEstablished)
        flag(security.requiresAuthentication)
        flag(security.hasHadUsers)
        exemptions(security.exemptions)
        list(security.listeners.sorted { $0.key < $1.key }) {
            $0.text($1.key)
            $0.int($1.value.rawValue)
        }
    }

    private mutating func exemptions(_ exemptions: AclExemptions?) {
        flag(exemptions != nil)
        guard let exemptions else { return }
        list(exemptions.superUsers.sorted()) { $0.text($1.text) }
        flag(exemptions.allowsEveryone)
    }
}

extension EntryReader {
    mutating func nodeSecurity() throws(EntryCodingError) -> NodeSecurity {
        let listeners = try list { (reader: inout EntryReader) throws(EntryCodingError) in
            NodeSecurity.Listener(
                try reader.text(), ListenerProtection(rawValue: try reader.int()), isLoopback: try reader.flag(),
                isShared: try reader.flag())
        }
        return NodeSecurity(listeners: listeners, exemptions: try exemptions(), settings: try settings())
    }

    mutating func clusterSecurity() throws(EntryCodingError) -> ClusterSecurity {
        var security = ClusterSecurity()
        let nodes = try list { (reader: inout EntryReader) throws(EntryCodingError) in (NodeID(try reader.int()), try reader.nodeSecurity())
        }
        security.nodes = Dictionary(nodes) { _, last in last }
        security.isEstablished = try flag()
        security.requiresAuthentication = try flag()
        security.hasHadUsers = try flag()
        security.exemptions = try exemptions()
        let listeners = try list { (reader: inout EntryReader) throws(EntryCodingError) in
            (try reader.text(), ListenerProtection(rawValue: try reader.int()))
        }
        security.listeners = Dictionary(listeners) { _, last in last }
        return security
    }

    private mutating func exemptions() throws(EntryCodingError) -> AclExemptions? {
        guard try flag() else { return nil }
        let users = try list { (reader: inout EntryReader) throws(EntryCodingError) in Name(try reader.text()) }
        return AclExemptions(superUsers: Set(users), allowsEveryone: try flag())
    }
}
