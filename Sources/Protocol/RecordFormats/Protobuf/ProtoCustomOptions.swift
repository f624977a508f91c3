/// Rewrites the custom options of a .proto file, which registries and clients spell in different ways.
struct ProtoCustomOptions {
    private typealias Rewrite = ([ProtoOption], _ scope: String) throws -> [ProtoOption]

    private let schema: ProtoSchema
    private let budget: StepBudget
    /// By their full names.
    private var extensions: [String: ProtoSchema.Field] = [:]

    init(_ schema: ProtoSchema, _ budget: StepBudget) {
        self.schema = schema
        self.budget = budget
        for (_, target) in schema.extensions.sorted(by: { $0.key < $1.key }) {
            for field in target.fields { extensions[field.name] = field }
        }
    }

    /// Keeps Confluent's own.
    static func removed(from file: ProtoFile) throws -> ProtoFile {
        try rewritten(file) { options, _ in options.filter { !$0.name.hasPrefix("(") || $0.name.hasPrefix("(confluent.") } }
    }

    /// With full names, and with the parts of a message in one value.
    func unified(in file: ProtoFile) throws -> ProtoFile { try Self.rewritten(file) { try merged($0, of: nil, in: $1, depth: 0) } }

    /// - Parameter type: the message whose fields they set; nil for the options of a declaration.
    private func merged(_ options: [ProtoOption], of type: ProtoSchema.Message?, in scope: String, depth: Int) throws -> [ProtoOption] {
        try FormatLimits.check(depth: depth)
        var result: [ProtoOption] = []
        var groups: [String: (field: ProtoSchema.Field, values: [ProtoOption.Value])] = [:]
        for option in options {
            try budget.charge(option.name)
            guard let (name, field) = try definition(of: option.path[0], in: type, scope: scope) else {
                result.append(option)
                continue
            }
            let rest = Array(option.path.dropFirst())
            groups[name, default: (field, [])].values +=
                rest.isEmpty ? option.value.items : [.message([ProtoOption(path: rest, option.value)])]
        }
        for (name, group) in groups.sorted(by: { $0.key < $1.key }) {
            result += try merged(group.values, as: group.field, in: scope, depth: depth).map { ProtoOption(name, $0) }
        }
        return result
    }

    private func merged(_ values: [ProtoOption.Value], as field: ProtoSchema.Field, in scope: String, depth: Int) throws
        -> [ProtoOption.Value]
    {
        let messages = values.compactMap { value -> [ProtoOption]? in if case .message(let members) = value { members } else { nil } }
        guard case .message(let index) = field.kind, messages.count == values.count else { return values }
        let separate = field.isRepeated ? messages : [Array(messages.joined())]
        return try separate.map { .message(try merged($0, of: schema.messages[index], in: scope, depth: depth + 1)) }
    }

    private func definition(of part: String, in type: ProtoSchema.Message?, scope: String) throws -> (String, ProtoSchema.Field)? {
        guard part.hasPrefix("(") || part.hasPrefix("[") else { return type?[part].map { ($0.name, $0) } }
        let name = try ProtoSchema.resolve(String(part.dropFirst().dropLast()), in: scope, budget) { extensions[$0] != nil }
        return name.flatMap { extensions[$0] }.map { ("(\($0.name))", $0) }
    }

    // MARK: - Traversal

    private static func rewritten(_ original: ProtoFile, _ rewrite: Rewrite) throws -> ProtoFile {
        var file = original
        let scope = file.package
        file.options = try rewrite(file.options, scope)
        file.declarations = try rewritten(file.declarations, in: scope, rewrite)
        for (index, service) in original.services.enumerated() {
            file.services[index].options = try rewrite(service.options, scope)
            for (position, method) in service.methods.enumerated() {
                file.services[index].methods[position].options = try rewrite(method.options, scope)
            }
        }
        return file
    }

    private static func rewritten(_ original: ProtoFile.Declarations, in scope: String, _ rewrite: Rewrite) throws -> ProtoFile.Declarations
    {
        var declarations = original
        declarations.messages = try original.messages.map { try rewritten($0, in: scope, rewrite) }
        for (index, extend) in original.extends.enumerated() {
            declarations.extends[index].fields = try rewritten(extend.fields, in: scope, rewrite)
        }
        for (index, type) in original.enums.enumerated() {
            declarations.enums[index].options = try rewrite(type.options, scope)
            declarations.enums[index].values = try type.values.map { ($0.name, $0.number, try rewrite($0.options, scope)) }
        }
        return declarations
    }

    private static func rewritten(_ original: ProtoFile.Message, in outer: String, _ rewrite: Rewrite) throws -> ProtoFile.Message {
        var message = original
        let scope = try FormatLimits.qualified(message.name, in: outer)
        message.options = try rewrite(original.options, scope)
        message.fields = try rewritten(original.fields, in: scope, rewrite)
        message.oneofs = try original.oneofs.map {
            try ProtoFile.Oneof(name: $0.name, options: rewrite($0.options, scope), fields: rewritten($0.fields, in: scope, rewrite))
        }
        message.nested = try rewritten(original.nested, in: scope, rewrite)
        return message
    }

    private static func rewritten(_ fields: [ProtoFile.Field], in scope: String, _ rewrite: Rewrite) throws -> [ProtoFile.Field] {
        try fields.map { original in
            var field = original
            field.options = try rewrite(original.options, scope)
            field.group = try original.group.map { try rewritten($0, in: scope, rewrite) }
            return field
        }
    }
}
