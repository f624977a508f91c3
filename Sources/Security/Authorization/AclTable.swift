import Algorithms
import KafkaProtocol

/// An index of some ACLs by resource. It is built when the ACLs change, so that a lookup does not scan them.
struct AclTable: Sendable {
    struct Verdict: Sendable {
        var allowed: OperationSet = []
        var denied: OperationSet = []

        mutating func add(_ rule: AccessRule) {
            switch rule.permission {
            case .allow: allowed.formUnion(.allowed(by: rule.operation))
            case .deny: denied.formUnion(.denied(by: rule.operation))
            }
        }

        var isSilent: Bool { allowed.isEmpty && denied.isEmpty }

        mutating func formUnion(_ other: Verdict) {
            allowed.formUnion(other.allowed)
            denied.formUnion(other.denied)
        }
    }

    /// A prefix, with the combined verdict of its own ACLs and those of all shorter prefixes of it.
    private struct Prefix: Sendable {
        var name: Name
        var verdict: Verdict
        /// The index of the longest other prefix that this one starts with.
        var parent: Int?
    }

    private struct Resources: Sendable {
        var everything = Verdict()
        var names: [Name: Verdict] = [:]
        /// Sorted by name.
        var prefixes: [Prefix] = []
    }

    private var types: [Resources]

    init(_ acls: some Sequence<AccessRule>) {
        types = ResourceType.allCases.map { _ in Resources() }
        var prefixes = types.map { _ in [Name: Verdict]() }
        for rule in acls {
            let type = Self.place(of: rule.resource.type)
            if rule.resource.isPrefix {
                prefixes[type][rule.resource.name, default: Verdict()].add(rule)
            } else if rule.resource.isEverything {
                types[type].everything.add(rule)
            } else {
                types[type].names[rule.resource.name, default: Verdict()].add(rule)
            }
        }
        for (type, found) in prefixes.enumerated() { types[type].prefixes = Self.nested(found) }
    }

    private static func place(of type: ResourceType) -> Int { Int(type.rawValue - ResourceType.topic.rawValue) }

    private static func nested(_ found: [Name: Verdict]) -> [Prefix] {
        var nested: [Prefix] = []
        for (name, verdict) in found.sorted(by: { $0.key < $1.key }) {
            // In sorted order, the parent is the previous entry or one of that entry's ancestors.
            var parent = nested.indices.last
            while let candidate = parent, !name.text.utf8.starts(with: nested[candidate].name.text.utf8) {
                parent = nested[candidate].parent
            }
            var verdict = verdict
            if let parent { verdict.formUnion(nested[parent].verdict) }
            nested.append(Prefix(name: name, verdict: verdict, parent: parent))
        }
        return nested
    }

    func verdict(on type: ResourceType, _ name: String) -> Verdict {
        let resources = types[Self.place(of: type)]
        var verdict = resources.everything
        if !resources.names.isEmpty, let own = resources.names[Name(name)] { verdict.formUnion(own) }
        if !resources.prefixes.isEmpty, let prefix = Self.longest(of: resources.prefixes, of: Name(name)) {
            verdict.formUnion(prefix.verdict)
        }
        return verdict
    }

    /// The longest of the prefixes that `name` starts with.
    private static func longest(of prefixes: [Prefix], of name: Name) -> Prefix? {
        let after = prefixes.partitioningIndex { name < $0.name }
        // Every entry between the wanted prefix and the name also starts with that prefix, so the chain of parents leads to it.
        var candidate = after > 0 ? after - 1 : nil
        while let place = candidate {
            if name.text.utf8.starts(with: prefixes[place].name.text.utf8) { return prefixes[place] }
            candidate = prefixes[place].parent
        }
        return nil
    }

    /// The patterns on which an ACL allows the operation.
    func allowing(_ operation: AccessOperation, on type: ResourceType) -> [ResourcePattern] {
        let resources = types[Self.place(of: type)]
        let operation = OperationSet(operation)
        let everything = resources.everything.allowed.contains(operation) ? [ResourcePattern(type, "*")] : []
        let names = resources.names.lazy.filter { $0.value.allowed.contains(operation) }.map { ResourcePattern(type, $0.key.text) }
        let prefixes = resources.prefixes.lazy.filter { $0.verdict.allowed.contains(operation) }
        return everything + names + prefixes.map { ResourcePattern(type, $0.name.text, isPrefix: true) }
    }

    /// Whether the operation is denied on every resource that the pattern covers.
    func denies(_ operation: AccessOperation, _ pattern: ResourcePattern) -> Bool {
        let resources = types[Self.place(of: pattern.type)]
        var denied = resources.everything.denied
        if !pattern.isEverything {
            if !pattern.isPrefix, let own = resources.names[pattern.name] { denied.formUnion(own.denied) }
            if let prefix = Self.longest(of: resources.prefixes, of: pattern.name) { denied.formUnion(prefix.verdict.denied) }
        }
        return denied.contains(OperationSet(operation))
    }
}
