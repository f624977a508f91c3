package import Authorization
package import KafkaProtocol

/// What a listener demands of its clients.
package struct ListenerProtection: OptionSet, Hashable, Sendable, CustomStringConvertible {
    package let rawValue: UInt8

    package init(rawValue: UInt8) { self.rawValue = rawValue }

    package static let tls = ListenerProtection(rawValue: 1)
    package static let sasl = ListenerProtection(rawValue: 2)
    /// `ssl.client.auth=required`, on a listener without SASL.
    package static let clientCertificate = ListenerProtection(rawValue: 4)

    /// Whether every client must prove who it is.
    package var authenticates: Bool { !isDisjoint(with: [.sasl, .clientCertificate]) }

    /// Whether it lacks the encryption or the authentication that the other has.
    package func isWeaker(than other: ListenerProtection) -> Bool {
        other.contains(.tls) && !contains(.tls) || other.authenticates && !authenticates
    }

    /// Whether it uses the same security protocol as the other, and is not weaker.
    func meets(_ other: ListenerProtection) -> Bool {
        subtracting(.clientCertificate) == other.subtracting(.clientCertificate) && !isWeaker(than: other)
    }

    /// Kafka's name of the security protocol.
    package var description: String {
        (contains(.sasl) ? "SASL_" : "") + (contains(.tls) ? "SSL" : "PLAINTEXT")
            + (contains(.clientCertificate) ? " with client certificates" : "")
    }
}

/// What is allowed without an ACL.
package struct AclExemptions: Hashable, Sendable {
    /// `super.users`
    package var superUsers: Set<Name>
    /// `allow.everyone.if.no.acl.found`
    package var allowsEveryone: Bool

    package init(superUsers: Set<Name> = [], allowsEveryone: Bool = false) {
        self.superUsers = superUsers
        self.allowsEveryone = allowsEveryone
    }
}

/// The listeners and security settings that a node registers. It holds no secret.
package struct NodeSecurity: Hashable, Sendable {
    package struct Listener: Hashable, Sendable {
        package var name: String
        package var protection: ListenerProtection
        /// It is bound to a loopback address, and advertises one.
        package var isLoopback: Bool
        /// False for a loopback listener in a cluster of several machines: its address cannot lead a client to the other nodes.
        package var isShared: Bool

        package init(_ name: String, _ protection: ListenerProtection, isLoopback: Bool = false, isShared: Bool = true) {
            self.name = name
            self.protection = protection
            self.isLoopback = isLoopback
            self.isShared = isShared
        }
    }

    /// The principal of a client that does not authenticate.
    package static let anonymous = Name("User:ANONYMOUS")

    /// Sorted by name.
    package let listeners: [Listener]
    /// nil if the node does not enforce ACLs: it has no authorizer, or runs a trial.
    package let exemptions: AclExemptions?
    /// Other settings that decide who a client is or what it may do, and those of ``ClusterWideSettings``. The health verdict compares them
    /// among the nodes that have them.
    package let settings: [String: String]

    package init(listeners: [Listener], exemptions: AclExemptions?, settings: [String: String] = [:]) {
        self.listeners = listeners.sorted { $0.name < $1.name }
        self.exemptions = exemptions
        self.settings = settings
    }

    /// - Parameter authorization: nil if the node has no authorizer.
    package init(listeners: [Listener], authorization: Authorizer.Settings?, settings: [String: String] = [:]) {
        let exemptions = authorization.flatMap {
            $0.isTrial ? nil : AclExemptions(superUsers: $0.superUsers, allowsEveryone: $0.sharesUnruled)
        }
        self.init(listeners: listeners, exemptions: exemptions, settings: settings)
    }

    package var enforcesAcls: Bool { exemptions != nil }

    /// The listeners that admit clients without authentication, other than a plaintext listener for this machine.
    package var openListeners: [Listener] {
        listeners.filter { !$0.protection.authenticates && !($0.isLoopback && $0.protection.isEmpty) }
    }

    /// The first listener that admits clients from other machines without authentication.
    var exposedListener: Listener? { listeners.first { !$0.protection.authenticates && !$0.isLoopback } }

    /// Whether it authenticates clients, and clients from other machines cannot avoid that.
    var requiresAuthentication: Bool { exposedListener == nil && listeners.contains(where: \.protection.authenticates) }

    /// The protection of each shared listener, by name.
    var sharedListeners: [String: ListenerProtection] {
        Dictionary(listeners.filter(\.isShared).map { ($0.name, $0.protection) }) { first, _ in first }
    }

    /// Whether clients of the cluster's listener of that name can use this node.
    func offers(_ name: String, _ protection: ListenerProtection) -> Bool {
        listeners.contains { $0.name == name && $0.isShared && $0.protection.meets(protection) }
    }

    /// The first shared listener that is weaker than the given one of its name.
    func weakListener(comparedTo others: [String: ListenerProtection]) -> Listener? {
        listeners.first { $0.isShared && $0.protection.isWeaker(than: others[$0.name] ?? []) }
    }
}
