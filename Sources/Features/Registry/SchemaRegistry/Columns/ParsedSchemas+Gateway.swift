package import RecordFormats

extension ParsedSchemas {
    /// The newest version comes first, because producers most likely use it. Old rows may need a soft-deleted one.
    package func gatewaySchemas(ofTopic topic: String, in image: RegistryImage) throws -> GatewaySchemas {
        func versions(isKey: Bool) throws -> [GatewaySchemas.Version] {
            let subject = Subject(SchemaKey.subject(of: topic, isKey: isKey), in: Subject.defaultContext)
            let all = Array(image.versions(of: subject, withDeleted: true).reversed())
            return try (all.filter { !$0.isDeleted } + all.filter(\.isDeleted)).map {
                GatewaySchemas.Version(id: $0.schema.id, schema: try parsed($0.schema, in: image))
            }
        }
        return GatewaySchemas(keys: try versions(isKey: true), values: try versions(isKey: false))
    }
}
