import Environment
import RecordFormats

/// Bounds the work of comparing one schema with many versions. It counts steps, so the verdict does not depend on the node's load.
struct CheckBudget {
    /// Converts `limits.schema-registry.check-max-ms`.
    private static let stepsPerMillisecond = 2000.0
    /// What a version costs beside its text.
    private static let versionSteps = 100
    private static let bytesPerStep = 8

    let steps: BatchBudget
    private let operation: RegistryOperation

    init(_ operation: RegistryOperation) {
        let allowed: Double = operation.limits.checkMax / Duration.milliseconds(1) * Self.stepsPerMillisecond
        self.operation = operation
        steps = BatchBudget(steps: Int(min(allowed, Double(Int.max / 2))))
    }

    func check() throws {
        guard steps.isExceeded else { return }
        throw RegistryError(
            .tooLarge, "Comparing the schema with the subject's versions exceeds limits.schema-registry.check-max-ms: delete old versions")
    }

    /// A cached schema costs the same, because the caches of the nodes differ.
    func parsed(_ schema: StoredSchema) throws -> ParsedSchema {
        let parsed = try operation.parser.parsed(schema, in: operation.image)
        charge(bytes: parsed.textBytes)
        return parsed
    }

    func contract(of content: SchemaContent) throws -> ContractBytes {
        charge(bytes: (content.metadata?.utf8.count ?? 0) + (content.ruleSet?.utf8.count ?? 0))
        return try content.contract()
    }

    private func charge(bytes: Int) { steps.spend(Self.versionSteps + bytes / Self.bytesPerStep) }
}
