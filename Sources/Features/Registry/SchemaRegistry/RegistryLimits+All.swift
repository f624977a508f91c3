// Generated from the settings' declarations. Do not edit. To update: scripts/generate/setting-tables
// swift-format-ignore-file

package import Environment

extension RegistryLimits {
    package static let keys: [String: LimitKey] = [
        "limits.schema-registry.bytes-max": LimitKey(place: .bytes(\.schemaRegistry.bytesMax), isTuning: false, meaning: "Memory for all schemas, on each node. A version counts with its text and 640 bytes. At the limit new schemas are rejected."),
        "limits.schema-registry.check-max-ms": LimitKey(place: .duration(\.schemaRegistry.checkMax), isTuning: false, meaning: "Work for comparing one schema with the versions of its subject, at 2,000 steps a millisecond. More is rejected."),
        "limits.schema-registry.schema-bytes-max": LimitKey(place: .bytes(\.schemaRegistry.schemaBytesMax), isTuning: false, meaning: "Bytes of one schema's text. A larger schema is rejected. With all that it references, a schema may have at most 4 MiB."),
        "limits.schema-registry.versions-max": LimitKey(place: .count(\.schemaRegistry.versionsMax), isTuning: false, meaning: "Versions of one subject, including soft-deleted ones. Further versions are rejected."),
        "limits.schema-registry.wait-max-ms": LimitKey(place: .duration(\.schemaRegistry.waitMax), isTuning: true, meaning: "How long a request waits for the registry's leader before it fails with a retriable error."),
    ]
}
