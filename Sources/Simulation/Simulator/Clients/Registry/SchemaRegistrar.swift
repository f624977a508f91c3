import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import RecordFormats

/// What the schema registry has acknowledged to the clients of one run.
final class SchemaHistory {
    struct Registration: Equatable {
        var subject: String
        var version: Int
        var id: Int
        var schema: String
    }

    private(set) var acknowledged: [Registration] = []

    /// Checks a response against all earlier ones. Nothing is deleted, so ids and schemas correspond one to one.
    func note(_ json: JSONValue) throws(SimulationFailure) -> Registration {
        guard let subject = json["subject"]?.string, let version = json["version"]?.integer, let id = json["id"]?.integer,
            let schema = json["schema"]?.string
        else { throw SimulationFailure(.safety, "the registry's response is incomplete: \(json.compactText)") }
        let new = Registration(subject: subject, version: version, id: id, schema: schema)
        let conflict = acknowledged.first {
            ($0.id == id) != ($0.schema == schema) || $0.subject == subject && ($0.version == version) != ($0.id == id)
        }
        if let conflict { throw SimulationFailure(.safety, "the registry has returned both \(conflict) and \(new)") }
        if !acknowledged.contains(new) { acknowledged.append(new) }
        return new
    }
}

/// Registers schemas through random nodes, in a race with other such clients, and reads what any of them was acknowledged.
///
/// When the faults are over, it must register once more, and read the newest registration through every node.
final class SchemaRegistrar: SimulatedClient {
    private let index: Int
    private let history: SchemaHistory
    private let cluster: ClusterLinks
    private let nodes: Int
    private var random: SeededRandom
    private var isRequesting = false
    /// The final requests that have yet to succeed; nil until the faults are over.
    private var owed: Int?

    /// The partitions of a run must not lose records, and its nodes must have the registry's feature level.
    static func add(to world: SimulatedWorld) {
        let history = SchemaHistory()
        for _ in 0..<world.profile.registrars { world.add { SchemaRegistrar(index: $0, history, nodes: world.profile.nodes, random: $1) } }
    }

    private init(index: Int, _ history: SchemaHistory, nodes: Int, random: SeededRandom) {
        self.index = index
        self.history = history
        self.nodes = nodes
        self.random = random
        cluster = ClusterLinks(client: index, topics: [], nodes: nodes, random: self.random.fork())
    }

    var isIdle: Bool { !isRequesting && owed == 0 }
    var answers: Int { cluster.answers }

    func finish() { owed = nodes + 1 }

    func link(_ connection: UInt64) -> ClientLink? { cluster.link(connection) }

    func step(_ world: SimulatedWorld) {
        defer { world.wake(index, after: Int64.random(in: 1...80_000_000, using: &random)) }
        cluster.step(world, mayHangUp: owed == nil)
        guard !isRequesting, owed != 0, let link = cluster.link(to: (owed ?? Int.random(in: 0..<nodes, using: &random)) % nodes, world)
        else {
            return
        }
        let known = owed != nil || random.chance(0.7) ? history.acknowledged.last : history.acknowledged.randomElement(using: &random)
        if let known, owed.map({ $0 <= nodes }) ?? random.chance(0.6) { read(known, link, world) } else { register(link, world) }
    }

    /// All these schemas are compatible, and few enough for the clients to collide.
    private func register(_ link: ClientLink, _ world: SimulatedWorld) {
        let field = owed == nil ? "f\(history.acknowledged.count / 3 + Int.random(in: 0..<3, using: &random))" : "last\(index)"
        let schema = #"{"type":"record","name":"R","fields":[{"name":"\#(field)","type":"int","default":0}]}"#
        let body = #"{"schema":\#(JSONValue.string(schema).compactText)}"#
        send("POST", "/subjects/s\(Int.random(in: 0..<3, using: &random))/versions", body, link, world) {
            [history] json throws(SimulationFailure) in
            try history.note(json).schema == schema
        }
    }

    private func read(_ known: SchemaHistory.Registration, _ link: ClientLink, _ world: SimulatedWorld) {
        if random.chance(0.5) { return send("GET", "/schemas/ids/\(known.id)", "", link, world) { $0["schema"]?.string == known.schema } }
        send("GET", "/subjects/\(known.subject)/versions/latest", "", link, world) { [history] json throws(SimulationFailure) in
            try history.note(json).version >= known.version
        }
    }

    private func send(
        _ method: String, _ target: String, _ body: String, _ link: ClientLink, _ world: SimulatedWorld,
        isRight: @escaping (JSONValue) throws(SimulationFailure) -> Bool
    ) {
        let request = DescribeClusterRequest.with {
            $0.registryMethod = method
            $0.registryTarget = target
            $0.registryBody = ByteBuffer(string: body)
        }
        isRequesting = true
        link.ask(request, 0...2, world) { [unowned self, isOwed = owed != nil] (response, world) throws(SimulationFailure) in
            isRequesting = false
            guard let response, response.registryStatus < 500 else { return world.saw(.registryRequestFailed) }
            let parsed = Result { try JSONValue(parsing: Array(buffer: response.registryBody)[...]) }
            guard response.registryStatus == 200, case .success(let json) = parsed, try isRight(json) else {
                throw SimulationFailure(
                    .safety, "\(method) \(target) contradicts what was acknowledged: \(String(buffer: response.registryBody))")
            }
            if isOwed { owed? -= 1 } else if method == "POST" { world.saw(.schemaRegistered) }
        }
        link.flush(world)
    }
}
