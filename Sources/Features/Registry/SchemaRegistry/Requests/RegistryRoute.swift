import Authorization

/// What a method and a path ask for. A version of nil is the latest.
enum RegistryRoute: Sendable {
    enum SchemaPart: String, Sendable {
        case whole = ""
        case schema, subjects, versions
    }

    enum VersionPart: String, Sendable {
        case whole = ""
        case schema, referencedby
    }

    /// The response does not depend on the registry's state.
    case constant(String)
    case clusterID, contexts, subjects, schemas
    case schema(id: Int32, SchemaPart)
    case guid(SchemaGUID, listsIDs: Bool)
    case versions(Subject)
    case version(Subject, Int32?, VersionPart)
    case latestWithMetadata(Subject)
    case lookUp(Subject)
    case checkSubject(Subject)
    case checkVersion(Subject, Int32?)
    case config(Subject)
    case mode(Subject)

    case register(Subject)
    case deleteSubject(Subject)
    case deleteVersion(Subject, Int32?)
    case setConfig(Subject)
    case deleteConfig(Subject)
    case setMode(Subject)
    case deleteMode(Subject)
    case deleteContext(Subject)

    /// The ACL that a write needs, and its action in the audit log; nil for a read.
    var change: (operation: AccessOperation, subject: Subject, action: String)? {
        switch self {
        case .register(let subject): (.write, subject, "RegisterSchema")
        case .deleteSubject(let subject): (.delete, subject, "DeleteSubject")
        case .deleteVersion(let subject, _): (.delete, subject, "DeleteSchemaVersion")
        case .setConfig(let subject): (.alterConfigs, subject, "SetRegistryConfig")
        case .deleteConfig(let subject): (.alterConfigs, subject, "DeleteRegistryConfig")
        case .setMode(let subject): (.alterConfigs, subject, "SetRegistryMode")
        case .deleteMode(let subject): (.alterConfigs, subject, "DeleteRegistryMode")
        case .deleteContext(let context): (.alterConfigs, context, "DeleteRegistryContext")
        case .constant, .clusterID, .contexts, .subjects, .schemas, .schema, .guid, .versions, .version, .latestWithMetadata, .lookUp,
            .checkSubject, .checkVersion, .config, .mode:
            nil
        }
    }

    init(_ method: String, _ path: [String], in context: String) throws {
        let routes = try Self.routes(at: path, in: context)
        guard let route = routes.first(where: { $0.key == method })?.value else {
            if routes.isEmpty { throw RegistryError(.noRoute, "HTTP 404 Not Found") }
            throw RegistryError(.wrongMethod, "This path accepts only \(routes.map(\.key).joined(separator: ", "))")
        }
        self = route
    }

    private static func routes(at path: [String], in context: String) throws -> KeyValuePairs<String, RegistryRoute> {
        func part(_ index: Int) -> String { index < path.count ? path[index] : "" }
        func subject(_ index: Int) throws -> Subject { try Subject(parsing: part(index), in: context) }
        var noSchema: RegistryError { RegistryError(.noSchema, "Schema \(part(2)) not found") }
        switch (part(0), path.count) {
        case ("schemas", 3...4) where path[1] == "ids":
            guard let wanted = SchemaPart(rawValue: part(3)), let id = Int32(path[2]) else { return [:] }
            return ["GET": .schema(id: id, wanted)]
        case ("schemas", 3...4) where path[1] == "guids" && ["", "ids"].contains(part(3)):
            guard let guid = SchemaGUID(path[2]) else { throw noSchema }
            return ["GET": .guid(guid, listsIDs: path.count == 4)]
        case ("schemas", 2) where path[1] == "types": return ["GET": .constant(#"["JSON","PROTOBUF","AVRO"]"#)]
        case ("schemas", 1): return ["GET": .schemas]
        case ("subjects", 1): return ["GET": .subjects]
        case ("subjects", 2): return try ["POST": .lookUp(subject(1)), "DELETE": .deleteSubject(subject(1))]
        case ("subjects", 3) where path[2] == "metadata": return try ["GET": .latestWithMetadata(subject(1))]
        case ("subjects", 3) where path[2] == "versions": return try ["GET": .versions(subject(1)), "POST": .register(subject(1))]
        case ("subjects", 4) where path[2] == "versions":
            return try ["GET": .version(subject(1), number(path[3]), .whole), "DELETE": .deleteVersion(subject(1), number(path[3]))]
        case ("subjects", 5) where path[2] == "versions":
            guard let wanted = VersionPart(rawValue: path[4]) else { return [:] }
            return try ["GET": .version(subject(1), number(path[3]), wanted)]
        case ("compatibility", 4...5) where path[1] == "subjects" && path[3] == "versions":
            return try ["POST": path.count == 4 ? .checkSubject(subject(2)) : .checkVersion(subject(2), number(path[4]))]
        case ("config", 1...2): return try ["GET": .config(subject(1)), "PUT": .setConfig(subject(1)), "DELETE": .deleteConfig(subject(1))]
        case ("mode", 1...2): return try ["GET": .mode(subject(1)), "PUT": .setMode(subject(1)), "DELETE": .deleteMode(subject(1))]
        case ("contexts", 1): return ["GET": .contexts]
        case ("contexts", 2): return ["DELETE": .deleteContext(try Subject(parsingContext: path[1]))]
        // Current serializers ask for a topic's associations before they choose its subject.
        case ("associations", 3...4): return ["GET": .constant("[]")]
        case ("v1", 3) where path[1] == "metadata" && path[2] == "id": return ["GET": .clusterID]
        // Tools choose their features by this number, so it is the release of Confluent's whose API is served.
        case ("v1", 3) where path[1] == "metadata" && path[2] == "version":
            return ["GET": .constant(#"{"version":"8.3.1","commitId":"martlet"}"#)]
        case ("", 0): return ["GET": .constant("{}"), "POST": .constant("{}")]
        default: return [:]
        }
    }

    private static func number(_ text: String) throws -> Int32? {
        if text.lowercased() == "latest" || text == "-1" { return nil }
        guard let number = Int32(text), number > 0 else {
            throw RegistryError(
                .invalidVersion,
                "The specified version '\(text)' is not a valid version id. "
                    + "Allowed values are between [1, 2^31-1] and the string \"latest\"")
        }
        return number
    }
}
