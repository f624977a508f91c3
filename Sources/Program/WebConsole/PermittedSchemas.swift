import Authorization
import ClusterTools
import KafkaProtocol
import RecordFormats

/// The schemas of an outside registry that one viewer may read. All viewers share that registry's login, and a record can name any schema
/// id, so the console applies the ACLs of subjects itself, as the built-in registry does.
struct PermittedSchemas: SchemaSource {
    let registry: SchemaCache
    let rights: Rights

    func allows(_ subject: String) -> Bool {
        let resource = ResourcePattern.subject(subject)
        return rights.allow(.read, on: resource.type, resource.name.text)
    }

    func schema(_ key: SchemaKey) async -> Result<RecordSchema, FormatError> {
        do {
            if !rights.areAll, try await !registry.subjects(of: key).contains(where: allows) {
                return .failure(FormatError("schema \(key.id): no ACL allows this user Read on any subject that has it"))
            }
        } catch {
            return .failure(FormatError("schema \(key.id): \(error)", isOfRegistry: (error as? FormatError)?.isOfRegistry ?? true))
        }
        return await registry.schema(key)
    }
}
