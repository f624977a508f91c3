import DisplayText
import Environment
import GroupCoordinator

/// One entry of the audit log: who has tried what on which resources, and with which outcome. docs/reference/audit-log.md has the format.
///
/// Every text may come from a client, so each is shortened and escaped. Callers must pass no secret, and no error message: it may quote
/// one.
package struct AuditEvent: Sendable {
    package enum Kind: String, CaseIterable, Sendable { case change, authentication, denial }

    package enum Outcome: String, Sendable {
        case succeeded, denied, failed
        /// It may have taken effect.
        case unknown
        /// Some resources of the event have succeeded, and others have not.
        case partial
        /// The ACLs deny it, but are not enforced.
        case wouldBeDenied = "would-be-denied"

        var mayHaveEffect: Bool { self == .succeeded || self == .unknown || self == .partial }
    }

    package struct Client: Sendable {
        /// The listener of the schema registry's requests.
        package static let registry = "schema-registry"

        package var principal: String
        /// Without the port, as ACLs name it.
        package var address: String
        /// Nil for work that a node does on a client's behalf.
        package var listener: String?
        package var id: String?

        package init(_ principal: String, at address: String, on listener: String?, id: String? = nil) {
            self.principal = principal
            self.address = address
            self.listener = listener
            self.id = id
        }
    }

    /// The events of one kind that the log lacks since the previous one.
    struct Gap: Sendable {
        /// Omitted or lost.
        var missed = 0
        var skipped = 0
    }

    private struct Resource {
        var type: String
        var name: String
        var outcome: Outcome
        var error: String?
        var details: [String]
    }

    /// Longer texts are shortened. A topic name has at most 249 bytes.
    private static let textBytesMax = 512
    /// Further details continue in another entry for the same resource.
    private static let entryBytesMax = 2 << 10
    /// Once so many bytes list resources that have not changed, further ones are only counted. Changed ones are always listed.
    private static let limitedBytesMax = 8 << 10
    /// Further resources continue in another line, because Docker and the journal split long lines.
    private static let lineBytesMax = 12 << 10

    package let kind: Kind
    package var action: String
    /// Set if applications send such a change in their ordinary work. It then has a rate limit, and a limited list of resources.
    var routineSender: ClientRole?
    let client: Client
    private var resources: [Resource] = []
    private var omitted = 0
    private var outcomes: Set<Outcome> = []
    private var limitedBytes = 0
    /// About the size of its lines.
    private(set) var bytes: Int

    package init(_ kind: Kind, _ action: String, by client: Client) {
        self.kind = kind
        self.action = action
        self.client = Client(
            Self.shortened(client.principal), at: client.address, on: client.listener, id: client.id.map(Self.shortened))
        bytes = 240 + Self.size(of: self.client.principal) + Self.size(of: self.client.id ?? "")
    }

    /// An attempt to authenticate. Its resource is the client's listener.
    /// - Parameter refusal: why it has failed; nil if it has succeeded.
    package init(authentication method: String, of client: Client, refusal: String?, _ details: [String] = []) {
        self.init(.authentication, method, by: client)
        add("listener", client.listener ?? "", refusal == nil ? .succeeded : .denied, error: refusal, details)
    }

    /// - Parameter details: what was asked for, usually as `name=value`.
    package mutating func add(
        _ type: String, _ name: String, _ outcome: Outcome, error: String? = nil, _ details: @autoclosure () -> [String] = []
    ) {
        let isLimited = routineSender != nil || !outcome.mayHaveEffect
        outcomes.insert(outcome)
        guard !isLimited || limitedBytes < Self.limitedBytesMax else { return omitted += 1 }
        var rest = details()[...]
        repeat {
            var entry = Resource(type: type, name: Self.shortened(name), outcome: outcome, error: error.map(Self.shortened), details: [])
            var size = 64 + Self.size(of: entry.name) + Self.size(of: entry.error ?? "")
            while entry.details.isEmpty || size < Self.entryBytesMax, let detail = rest.popFirst().map(Self.shortened) {
                entry.details.append(detail)
                size += Self.size(of: detail)
            }
            resources.append(entry)
            bytes += size
            if isLimited { limitedBytes += size }
        } while !rest.isEmpty && (!isLimited || limitedBytes < Self.limitedBytesMax)
    }

    /// Nil for an event without resources, which is not logged.
    var outcome: Outcome? {
        if outcomes.count <= 1 { return outcomes.first }
        if !outcomes.isDisjoint(with: [.succeeded, .partial]) { return .partial }
        return outcomes.contains(.unknown) ? .unknown : .denied
    }

    /// One JSON object for each line, with the fields that all lines of a node's log have in `log-format=json`.
    func lines(at time: WallTime, on node: NodeID, after gap: Gap) -> [String] {
        let milliseconds = Int(max(0, time.milliseconds))
        let head = Self.members([
            "time": LogTime.text(seconds: milliseconds / 1000, milliseconds: milliseconds % 1000), "level": "info", "message": "audit",
            "node": "\(node)", "kind": kind.rawValue, "action": action, "principal": client.principal, "address": client.address,
            "listener": client.listener, "clientId": client.id, "outcome": outcome?.rawValue,
        ])
        var parts: [String] = []
        for resource in resources {
            let fields = Self.members([
                "type": resource.type, "name": resource.name, "outcome": resource.outcome.rawValue, "error": resource.error,
            ])
            let details = resource.details.isEmpty ? "" : #","details":[\#(resource.details.map(Self.quoted).joined(separator: ","))]"#
            let text = "{\(fields)\(details)}"
            if let last = parts.last, last.utf8.count + text.utf8.count < Self.lineBytesMax {
                parts[parts.count - 1] += ",\(text)"
            } else {
                parts.append(text)
            }
        }
        let absent = [("omittedResources", omitted), ("missedEvents", gap.missed), ("skippedEvents", gap.skipped)]
        return parts.enumerated().map { index, part in
            var counts = index == 0 ? absent.filter { $0.1 > 0 } : []
            if parts.count > 1 { counts += [("part", index + 1), ("parts", parts.count)] }
            return #"{\#(head)\#(counts.map { #","\#($0.0)":\#($0.1)"# }.joined()),"resources":[\#(part)]}"#
        }
    }

    private static func members(_ fields: KeyValuePairs<String, String?>) -> String {
        fields.compactMap { name, value in value.map { "\"\(name)\":\(quoted($0))" } }.joined(separator: ",")
    }

    private static func quoted(_ text: String) -> String { "\"\(text.utf8.allSatisfy(isVerbatim) ? text : text.plain(marking: "\"\\"))\"" }

    private static func isVerbatim(_ byte: UInt8) -> Bool {
        (0x20..<0x7F).contains(byte) && byte != UInt8(ascii: "\"") && byte != UInt8(ascii: "\\")
    }

    /// At least the size of the quoted text. An escape has six bytes.
    private static func size(of text: String) -> Int { text.utf8.reduce(3) { $0 + (isVerbatim($1) ? 1 : 6) } }

    private static func shortened(_ text: String) -> String {
        text.utf8.count <= textBytesMax ? text : "\(text.prefix(bytesMax: textBytesMax))... (\(text.utf8.count) bytes)"
    }
}

extension AuditEvent.Client {
    package init(of request: Request) {
        self.init("\(request.context.principal)", at: request.connection.address, on: "\(request.context.listener)", id: request.clientID)
    }
}

extension AuditEvent.Outcome {
    package init(httpStatus status: Int) {
        self = status < 300 ? .succeeded : status == 401 || status == 403 ? .denied : status < 500 ? .failed : .unknown
    }
}
