import Environment
import HashTreeCollections

/// The rules that tie the indexes of a ``RegistryImage`` together. They hold after every record, also in a compacted log.
enum RegistryInvariants {
    static func check(_ image: RegistryImage, _ audit: inout InvariantAudit) {
        for (subject, versions) in image.subjects {
            audit.check(!versions.isEmpty, "a subject must have a version")
            audit.checkOrder(of: versions, "a subject's versions must ascend") { $0.number < $1.number }
            for version in versions {
                let key = VersionKey(subject: subject, number: version.number)
                let id = ContextID(context: subject.context, id: version.schema.id)
                audit.check(image.schemas[id]?.uses.contains(key) == true, "a version's id must resolve")
                for reference in version.schema.content.references {
                    audit.check(image.referrers[reference.target]?.contains(key) == true, "a reference must protect its target")
                }
            }
        }
        for (id, entry) in image.schemas {
            audit.check(!entry.uses.isEmpty, "a schema must have a version")
            audit.check(entry.uses.allSatisfy { image[$0]?.schema.id == id.id }, "a schema must list only the versions that use it")
            audit.check(image.ids[entry.schema.guid]?.contains(id) == true, "a schema's GUID must resolve")
        }
        for id in Array(image.schemas.keys) + Array(image.retired.keys) {
            audit.check(id.id <= image.lastIDs[id.context] ?? 0, "an id must not be issued again")
        }
        for keys in image.referrers.values {
            audit.check(!keys.isEmpty && keys.allSatisfy { image[$0] != nil }, "a deleted version must refer to nothing")
        }
    }
}
