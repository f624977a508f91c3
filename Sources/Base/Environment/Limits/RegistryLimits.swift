/// Limits of the schema registry.
public struct RegistryLimits: Sendable {
    /// Bytes of one schema's text. A larger schema is rejected. With all that it references, a schema may have at most 4 MiB.
    /// Setting: operational.
    public var schemaBytesMax = 1 << 20
    /// Memory for all schemas, on each node. A version counts with its text and 640 bytes. At the limit new schemas are rejected.
    /// Setting: operational.
    public var bytesMax = 256 << 20
    /// Versions of one subject, including soft-deleted ones. Further versions are rejected. Setting: operational.
    public var versionsMax = 10_000
    /// Work for comparing one schema with the versions of its subject, at 2,000 steps a millisecond. More is rejected.
    /// Setting: operational.
    public var checkMax: Duration = .seconds(5)
    /// How long a request waits for the registry's leader before it fails with a retriable error. Setting: tuning.
    public var waitMax: Duration = .seconds(3)

    public init() {}

    /// The body of a request has the schema as a JSON string, which escapes make longer.
    package var requestBytesMax: Int { 2 * min(schemaBytesMax, 4 << 20) + (64 << 10) }
}
