package import Authorization

/// What the client of a request may do with subjects.
package struct RegistryAccess: Sendable {
    package static let unrestricted = RegistryAccess(.all, isTrial: false) { _, _ in }

    private let rights: Rights
    private let isTrial: Bool
    private let noteDenial: @Sendable (AccessOperation, ResourcePattern) -> Void

    /// - Parameter isTrial: denials are only noted.
    package init(_ rights: Rights, isTrial: Bool, noteDenial: @escaping @Sendable (AccessOperation, ResourcePattern) -> Void) {
        self.rights = rights
        self.isTrial = isTrial
        self.noteDenial = noteDenial
    }

    func has(_ operation: AccessOperation, on subject: Subject) -> Bool {
        if rights.areAll { return true }
        let resource = Self.resource(of: subject)
        return rights.allow(operation, on: resource.type, resource.name.text)
    }

    /// Whether a list may include a subject. Omitting it is not noted as a denial.
    func shows(_ subject: Subject, for operation: AccessOperation = .describe) -> Bool { isTrial || has(operation, on: subject) }

    func require(_ operation: AccessOperation, on subject: Subject) throws {
        if has(operation, on: subject) { return }
        try deny(operation, on: subject, subject.isContext ? "the cluster" : "subject '\(subject)'")
    }

    /// A schema may be read through any subject that has it. The error names none of them.
    func requireRead(ofAny uses: [VersionKey]) throws {
        guard let first = uses.first, !uses.contains(where: { has(.read, on: $0.subject) }) else { return }
        try deny(.read, on: first.subject, "any subject that has this schema")
    }

    private func deny(_ operation: AccessOperation, on subject: Subject, _ what: String) throws {
        noteDenial(operation, Self.resource(of: subject))
        if !isTrial { throw RegistryError(.denied, "No ACL allows this user \(operation) on \(what)") }
    }

    /// The settings of a context affect all of its subjects, so they count as the cluster's.
    private static func resource(of subject: Subject) -> ResourcePattern { subject.isContext ? .cluster : .subject(subject.description) }
}
