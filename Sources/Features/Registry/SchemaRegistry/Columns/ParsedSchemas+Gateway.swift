package import RecordFormats

extension ParsedSchemas {
    /// A value prefers the newest version, as the gateway does. A key prefers the oldest, so that a new one does not change its bytes.
    /// Old rows may need a soft-deleted one.
    package func gatewaySchemas(ofTopic topic: String, in image: RegistryImage) throws -> GatewaySchemas {
        func versions(isKey: Bool) throws -> [GatewaySchemas.Version] {
            let subject = Subject(SchemaKey.subject(of: topic, isKey: isKey), in: Subject.defaultContext)
            var all = image.versions(of: subject, withDeleted: true)
            if !isKey { all.reverse() }
            return try (all.filter { !$0.isDeleted } + all.filter(\.isDeleted)).map {
                GatewaySchemas.Version(id: $0.schema.id, schema: try parsed($0.schema, in: image))
            }
        }
        return GatewaySchemas(keys: try versions(isKey: true), values: try versions(isKey: false))
    }
}
