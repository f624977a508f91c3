import Environment

/// The advertised addresses that are set for a running node (`advertised.listeners`), for example once a container engine has published
/// its port. They replace the addresses that the node was started with, listener by listener, until the setting is deleted.
enum AdvertisedAddresses {
    fileprivate static var key: String { BrokerConfigs.advertisedListeners.name }

    /// A DNS name is never longer.
    private static let hostBytesMax = 255

    /// Throws if a resource's new settings change the advertised addresses to something that the node cannot advertise.
    static func check(_ configs: [String: String], of resource: ConfigTarget, in image: MetadataImage) throws(OperationError) {
        guard let value = configs[key] else { return }
        guard case .node(let id) = resource else { throw OperationError(.invalidRequest, "\(key) is a per-node setting: specify the node") }
        guard value != image.brokerConfigs[id]?[key] else { return }
        let listeners = image.nodes[id]?.clientListeners ?? []
        var seen: Set<String> = []
        for entry in value.split(separator: ",", omittingEmptySubsequences: false) {
            guard let found = endpoint(entry, among: listeners), seen.insert(found.listener).inserted else {
                let allowed = "NAME://HOST:PORT that clients can connect to, at most once for each listener of node \(id)"
                let problem = ConfigProblem(key, value, allowed: "\(allowed) (\(listeners.joined(separator: ", ")))")
                throw OperationError(.invalidRequest, problem.answer)
            }
        }
    }

    /// Nil unless the entry is `NAME://HOST:PORT` for one of the listeners. The name may be left out if there is only one.
    fileprivate static func endpoint(_ entry: Substring, among listeners: [String]) -> Endpoint? {
        var address = entry
        var name: String? = listeners.count == 1 ? listeners[0] : nil
        if let colon = entry.firstIndex(of: ":"), entry[colon...].hasPrefix("://") {
            name = entry[..<colon].uppercased()
            address = entry[colon...].dropFirst(3)
        }
        guard let name, listeners.contains(name), let colon = address.lastIndex(of: ":") else { return nil }
        guard let port = UInt16(address[colon...].dropFirst()), port > 0 else { return nil }
        var host = address[..<colon]
        let isBracketed = host.hasPrefix("[") && host.hasSuffix("]")
        if isBracketed { host = host.dropFirst().dropLast() }
        let marks: String = isBracketed ? ":." : ".-_"
        guard !host.isEmpty, host.utf8.count <= hostBytesMax, host != "0.0.0.0", host != "::" else { return nil }
        guard host.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || marks.contains($0)) }) else { return nil }
        return Endpoint(listener: name, host: String(host), port: port)
    }
}

extension NodeRecord {
    fileprivate var clientListeners: [String] { endpoints.map(\.listener).filter { $0 != Endpoint.peers } }

    /// This record with the addresses that have been set for the node at run time.
    package func advertised(in image: MetadataImage) -> NodeRecord {
        guard let value = image.brokerConfigs[id]?[AdvertisedAddresses.key] else { return self }
        var record = self
        for entry in value.split(separator: ",") {
            // The node may have been restarted with other listeners.
            guard let found = AdvertisedAddresses.endpoint(entry, among: clientListeners) else { continue }
            for index in endpoints.indices where endpoints[index].listener == found.listener {
                record.endpoints[index].host = found.host
                record.endpoints[index].port = found.port
            }
        }
        return record
    }

    /// The command that registers this record with its advertised addresses; none if the image has it already.
    package func registration(in image: MetadataImage) -> [MetadataCommand] {
        let record = advertised(in: image)
        return image.nodes[id] == record ? [] : [.registerNode(record)] + image.placement.restoringClaims(after: record, in: image)
    }
}

extension MetadataDecision {
    /// Adds the registrations that follow from changed settings, so that clients get a new address as soon as the change is confirmed.
    /// An address that is deleted returns to its startup value a moment later, because only the node knows that value.
    func registeringAdvertisedAddresses(in image: MetadataImage) -> MetadataDecision {
        var decision = self
        var after = image
        for command in commands {
            guard case .setBrokerConfigs(let id, _) = command, let record = after.nodes[id] else { continue }
            after.replay(command)
            decision.commands += record.registration(in: after)
        }
        return decision
    }
}
