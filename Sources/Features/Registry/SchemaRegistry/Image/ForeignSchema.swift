import HashTreeCollections
import KafkaProtocol

/// A version in another registry, as this registry sees it.
package struct ForeignSchema {
    /// Whether a look-up by its id and its subject's name returns it. An import may have put it into another context.
    package let isPresent: Bool
    /// Whether its context here has, or has had, a different schema with its id.
    package let isIDTaken: Bool

    /// Nil if the subject or the GUID is malformed.
    package init?(subject: String, id: Int32, guid: String, in image: RegistryImage) {
        guard case .success(let subject) = Result(catching: { try Subject(parsing: subject) }), let guid = SchemaGUID(guid) else {
            return nil
        }
        let places = (image.ids[guid] ?? []).filter { $0.id == id }
        let own = ContextID(context: subject.context, id: id)
        isIDTaken = !places.contains(own) && (image.schemas[own] != nil || image.retired[own] != nil)
        // A look-up prefers the subject's own context.
        let isHidden = isIDTaken && image.subjects[subject]?.contains { $0.schema.id == id } == true
        let isStored = places.contains { place in image.schemas[place]?.uses.contains { $0.subject.name == subject.name } == true }
        isPresent = isStored && !isHidden
    }
}
