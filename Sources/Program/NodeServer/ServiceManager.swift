import ClusterMetadata
import Gateway
import Glibc
import Logging
import Node
import NodeConfig

/// Reports the node's state to systemd, as sd_notify(3) describes. It does nothing unless systemd has set `NOTIFY_SOCKET`.
struct ServiceManager {
    let logger: Logger

    /// Ends `systemctl start`.
    func reportServing() { send("READY=1\nSTATUS=serving clients") }

    /// - Parameter needsOtherNodes: also ends `systemctl start`. Otherwise a script that starts the nodes in turn would hang.
    func reportWaiting(_ reason: String, needsOtherNodes: Bool) {
        send("\(needsOtherNodes ? "READY=1\n" : "")STATUS=not serving clients: \(reason.prefix { !$0.isNewline })")
    }

    /// Whether too few other nodes are running for this one to become ready.
    static func lacksMajority(_ node: Node) -> Bool {
        let id = node.configuration.id
        let registered = Array(node.gateway.metadata.current.nodes.keys)
        let members = registered.isEmpty ? node.configuration.firstVoters?.map(\.node) ?? [id] : registered
        return node.gateway.recovery.lostMajority != nil || node.nodes.presence(seenBy: id).lacksMajority(members)
    }

    private func send(_ message: String) {
        guard let path = Variables.ofProcess["NOTIFY_SOCKET"], !path.isEmpty, let code = Self.failure(sending: message, to: path) else {
            return
        }
        logger.warning("cannot notify systemd at NOTIFY_SOCKET=\(path): \(FileProblem.system(code))")
    }

    /// Returns the `errno` value, or nil on success.
    private static func failure(sending message: String, to path: String) -> Int32? {
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        var name = Array(path.utf8)
        // This marks a name in the abstract namespace.
        if name[0] == UInt8(ascii: "@") { name[0] = 0 }
        guard name.count < MemoryLayout.size(ofValue: address.sun_path) else { return ENAMETOOLONG }
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: name) }
        let descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return errno }
        defer { close(descriptor) }
        let length = socklen_t(MemoryLayout<sa_family_t>.size + name.count)
        return withUnsafePointer(to: address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                sendto(descriptor, message, message.utf8.count, 0, $0, length) < 0 ? errno : nil
            }
        }
    }
}
