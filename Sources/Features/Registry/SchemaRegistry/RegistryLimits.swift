package import Environment

/// Limits of the schema registry.
package struct RegistryLimits: FeatureLimits {
    /// Bytes of one schema's text. A larger schema is rejected. With all that it references, a schema may have at most 4 MiB.
    /// Setting: operational.
    package var schemaBytesMax = 1 << 20
    /// Memory for all schemas, on each node. A version counts with its text and 640 bytes. At the limit new schemas are rejected.
    /// Setting: operational.
    package var bytesMax = 256 << 20
    /// Versions of one subject, including soft-deleted ones. Further versions are rejected. Setting: operational.
    package var versionsMax = 10_000
    /// Work for comparing one schema with the versions of its subject, at 2,000 steps a millisecond. More is rejected.
    /// Setting: operational.
    package var checkMax: Duration = .seconds(5)
    /// How long a request waits for the registry's leader before it fails with a retriable error. Setting: tuning.
    package var waitMax: Duration = .seconds(3)

    package init() {}

    /// The body of a request has the schema as a JSON string, which escapes make longer.
    package var requestBytesMax: Int { 2 * min(schemaBytesMax, 4 << 20) + (64 << 10) }
}

extension Limits {
    package var schemaRegistry: RegistryLimits {
        get { self[RegistryLimits.self] }
        set { self[RegistryLimits.self] = newValue }
    }
}
