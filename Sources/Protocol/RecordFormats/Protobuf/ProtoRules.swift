/// Rejects a new .proto file that clients could not load. Java loads more than protoc does, and connectors generate such files.
/// An import may lack its reference as long as only options need it.
struct ProtoRules {
    private let file: ProtoFile
    private let schema: ProtoSchema
    private let budget: StepBudget
    /// The files whose types this one may use.
    private var visible: Set = [ProtoSchema.rootFile]

    /// - Parameter references: as in Confluent's registry, their types may be used whatever the imports call them.
    init(_ file: ProtoFile, _ schema: ProtoSchema, references: [String], _ budget: StepBudget) {
        self.file = file
        self.schema = schema
        self.budget = budget
        var open: [String] = file.imports.map(\.path) + references
        while let path = open.popLast() { if visible.insert(path).inserted { open += schema.publicImports[path] ?? [] } }
    }

    func check() throws {
        try require(!file.package.hasPrefix("."), "", "the package begins with a dot")
        try check(file.declarations, with: [], names: file.services.map(\.name), in: file.package)
        for service in file.services {
            try checkUnique(service.methods.map(\.name), in: service.name)
            for method in service.methods {
                for type in [method.input.type, method.output.type] { try checkMessage(type, in: file.package, at: method.name) }
            }
        }
        // This checks the values of options.
        _ = try ProtoDescriptorWriter(file: file, schema: schema, budget: budget).descriptor()
    }

    private func require(_ condition: Bool, _ place: String, _ problem: @autoclosure () -> String) throws {
        if !condition { throw FormatError(place.isEmpty ? problem() : "\(place): \(problem())") }
    }

    private func checkUnique(_ names: [String], in scope: String) throws {
        var seen: Set<String> = []
        for name in names { try require(seen.insert(name).inserted, scope, "the name \(name) is defined twice") }
    }

    private func kind(of type: String, in scope: String, at place: String) throws -> ProtoSchema.Kind {
        if let scalar = ProtoSchema.scalars[type] { return .scalar(scalar) }
        guard let name = try schema.fullName(of: type, in: scope, budget), let kind = schema.types[name], let files = schema.origins[name]
        else {
            let hint = file.imports.first { schema.publicImports[$0.path] == nil }.map {
                "; the import \($0.path.excerpt()) has no reference"
            }
            throw FormatError("\(place): the type \(type.excerpt()) is not defined\(hint ?? "")")
        }
        try budget.charge(files.count)
        try require(files.contains(where: visible.contains), place, "the type \(name) needs import \"\(files[0].excerpt())\"")
        return kind
    }

    private func checkMessage(_ type: String, in scope: String, at place: String) throws {
        guard case .message = try kind(of: type, in: scope, at: place) else { throw FormatError("\(place): \(type) is not a message") }
    }

    /// - Parameter names: what else the scope defines.
    private func check(_ declarations: ProtoFile.Declarations, with fields: [ProtoFile.Field], names: [String], in scope: String) throws {
        let fieldsAndExtensions = fields + declarations.extends.flatMap(\.fields)
        var names = names + declarations.allMessages(with: fields).map(\.name) + fieldsAndExtensions.map(\.name)
        names += declarations.enums.map(\.name)
        try checkUnique(names, in: scope)
        for type in declarations.enums { try check(type, named: FormatLimits.qualified(type.name, in: scope)) }
        for extend in declarations.extends {
            try checkMessage(extend.type, in: scope, at: "extend")
            for field in extend.fields { try check(field, in: scope, isInOneof: false) }
        }
        for type in declarations.messages + fieldsAndExtensions.compactMap(\.group) {
            let name = try FormatLimits.qualified(type.name, in: scope)
            try checkFields(of: type, named: name)
            try checkUnique(type.oneofs.map(\.name), in: name)
            try check(type.nested, with: type.allFields, names: [], in: name)
        }
    }

    private func checkFields(of type: ProtoFile.Message, named name: String) throws {
        for field in type.fields { try check(field, in: name, isInOneof: false) }
        if type.isMapEntry {
            try require(type.fields.map(\.number).sorted() == [1, 2], name, "the entry of a map must have the fields 1 and 2")
            for key in type.fields where key.number == 1 { try checkMapKey(key.type, at: name) }
        }
        for oneof in type.oneofs {
            try require(!oneof.fields.isEmpty, name, "the oneof \(oneof.name) has no fields")
            for field in oneof.fields { try check(field, in: name, isInOneof: true) }
        }
        try require(!file.isProto3 || type.extensions.isEmpty, name, "proto3 has no extension ranges")
        try checkNumbers(type.allFields.map { ($0.name, $0.number) }, outside: type.extensions.flatMap(\.numbers), in: name)
    }

    private func check(_ field: ProtoFile.Field, in scope: String, isInOneof: Bool) throws {
        let place = "\(scope).\(field.name)"
        let kind = try kind(of: field.type, in: scope, at: place)
        let isInRange = (1...ProtoFile.fieldNumberMax).contains(field.number)
        try require(isInRange, place, "the number must be from 1 to \(ProtoFile.fieldNumberMax)")
        if isInOneof || field.mapKey != nil {
            try require(field.label.isEmpty, place, "a map, or a field in a oneof, cannot be \(field.label)")
        } else if file.isProto2 {
            try require(!field.label.isEmpty, place, "proto2 needs optional, required or repeated; or begin with syntax = \"proto3\";")
        } else {
            let isAllowed = field.label != "required" && (file.isProto3 || field.label != "optional")
            try require(isAllowed, place, "\(file.isProto3 ? "proto3" : "an edition") has no label \(field.label)")
        }
        try require(field.group == nil || file.isProto2, place, "only proto2 has groups")
        if let key = field.mapKey {
            try require(!isInOneof, place, "a oneof cannot contain a map")
            try checkMapKey(key, at: place)
        }
        if field.options.word("packed") == "true" {
            try require(field.label == "repeated" && kind.encoding != .delimited, place, "only repeated numbers can be packed")
        }
        if let value = field.options.value("default") {
            try require(!file.isProto3, place, "proto3 has no defaults")
            let fits = field.label != "repeated" && field.mapKey == nil && ProtoOptionCoder.constant(value, as: kind) != nil
            try require(fits, place, "the default does not match the field's type")
        }
    }

    private func checkMapKey(_ type: String, at place: String) throws {
        let isKey = ProtoSchema.scalars[type] != nil && !["float", "double", "bytes"].contains(type)
        try require(isKey, place, "the keys of a map must be integers, booleans or strings")
    }

    private func check(_ type: ProtoFile.Enum, named name: String) throws {
        try require(!type.values.isEmpty, name, "the enum has no values")
        try checkUnique(type.values.map(\.name), in: name)
    }

    private func checkNumbers(_ members: [(String, Int)], outside ranges: [ClosedRange<Int>], in scope: String) throws {
        try budget.charge(members.count * ranges.count / 64)
        var owners: [Int: String] = [:]
        for (name, number) in members {
            if let other = owners.updateValue(name, forKey: number) {
                throw FormatError("\(scope): \(other) and \(name) both have the number \(number)")
            }
            try require(!ranges.contains { $0.contains(number) }, scope, "the number \(number) of \(name) is reserved for extensions")
        }
    }
}
