import RecordFormats

enum CompatibilityLevel: String, CaseIterable {
    case unchecked = "NONE"
    case backward = "BACKWARD"
    case backwardTransitive = "BACKWARD_TRANSITIVE"
    case forward = "FORWARD"
    case forwardTransitive = "FORWARD_TRANSITIVE"
    case full = "FULL"
    case fullTransitive = "FULL_TRANSITIVE"

    var isTransitive: Bool { [.backwardTransitive, .forwardTransitive, .fullTransitive].contains(self) }

    var directions: [CompatibilityDirection] {
        switch self {
        case .unchecked: []
        case .backward, .backwardTransitive: [.backward]
        case .forward, .forwardTransitive: [.forward]
        case .full, .fullTransitive: [.backward, .forward]
        }
    }
}

/// Compares a schema with the versions of a subject, at the subject's compatibility level.
struct CompatibilityCheck {
    let level: CompatibilityLevel
    private let operation: RegistryOperation
    private let subject: Subject
    private var image: RegistryImage { operation.image }

    init(_ operation: RegistryOperation, _ subject: Subject) {
        self.operation = operation
        self.subject = subject
        level = CompatibilityLevel(rawValue: operation.image.setting("compatibilityLevel", of: subject)?.string ?? "") ?? .backward
    }

    func verdict() throws -> String { try verdict(image.versions(of: subject)) }

    /// - Parameter number: nil for the latest version, which need not exist.
    func verdict(against number: Int32?) throws -> String {
        let found = image.versions(of: subject).last { $0.number == number ?? $0.number }
        guard found != nil || number == nil else { throw RegistryError.missing(version: number) }
        return try verdict(found.map { [$0] } ?? [])
    }

    private func verdict(_ versions: [SubjectVersion]) throws -> String {
        let isVerbose = operation.request.flag("verbose")
        let found: [String]
        do {
            let schema = try SubmittedSchema(operation, subject)
            if let defect = schema.defect, try schema.match(among: versions) == nil { throw defect }
            found = try problems(of: schema, with: versions)
        } catch let error as FormatError where isVerbose && !error.isOverLimit {
            found = ["Invalid schema: \(error)"]
        } catch let error as RegistryError where isVerbose && error.code == .invalidSchema {
            found = [error.description]
        }
        let messages = isVerbose ? #","messages":\#(found.map(\.quoted).jsonArray)"# : ""
        return #"{"is_compatible":\#(found.isEmpty)\#(messages)}"#
    }

    /// What conflicts with the newest version that is incompatible; empty if none is.
    func problems(of schema: SubmittedSchema, with versions: [SubjectVersion]) throws -> [String] {
        var versions = level == .unchecked ? [] : versions
        if let group = image.setting("compatibilityGroup", of: subject)?.string, let own = try schema.content.property(group) {
            versions = try versions.filter { try $0.schema.content.property(group) == own }
        }
        let isLenient = image.setting("compatibilityPolicy", of: subject)?.string == "LENIENT"
        let budget = CheckBudget(operation)
        for version in versions.suffix(level.isTransitive ? versions.count : 1).reversed() {
            try budget.check()
            let old = try budget.parsed(version.schema)
            let found = try level.directions.flatMap {
                try schema.parsed.incompatibilities(with: old, $0, lenient: isLenient, charging: budget.steps)
            }
            if !found.isEmpty { return found.map { "version \(version.number): \($0)" } }
        }
        return []
    }
}
