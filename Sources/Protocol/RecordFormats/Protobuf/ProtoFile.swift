/// The declarations of a .proto file as they were written, without comments. Type names are not resolved.
struct ProtoFile: Sendable {
    struct Import: Hashable, Sendable {
        var path: String
        /// Empty, `public`, `weak` or `option`.
        var modifier = ""
    }

    struct Field: Sendable {
        /// Empty, `optional`, `required` or `repeated`.
        var label = ""
        /// Of a map, the type of its values. Of a group, its name.
        var type: String
        var name: String
        var number: Int
        var options: [ProtoOption] = []
        var mapKey: String?
        var group: Message?
        /// Orders the fields of a message as they were declared, including those in oneofs.
        var position = 0

        /// The name in JSON, unless the option `json_name` gives another.
        var camelCaseName: String {
            let parts = name.split(separator: "_", omittingEmptySubsequences: false)
            return String(parts[0]) + parts.dropFirst().map { $0.prefix(1).uppercased() + $0.dropFirst() }.joined()
        }

        var entryName: String { camelCaseName.prefix(1).uppercased() + camelCaseName.dropFirst() + "Entry" }

        /// The message that a map or a group declares.
        var impliedMessage: Message? {
            guard let mapKey else { return group }
            let fields = [Field(type: mapKey, name: "key", number: 1), Field(type: type, name: "value", number: 2)]
            return Message(name: entryName, options: [ProtoOption("map_entry", .word("true"))], fields: fields)
        }
    }

    struct Oneof: Sendable {
        var name: String
        var options: [ProtoOption] = []
        var fields: [Field] = []
    }

    /// A `reserved` or `extensions` statement.
    struct Ranges: Sendable {
        var numbers: [ClosedRange<Int>] = []
        var names: [String] = []
        var options: [ProtoOption] = []
    }

    /// What both a file and a message can contain.
    struct Declarations: Sendable {
        var messages: [Message] = []
        var enums: [Enum] = []
        var extends: [Extend] = []

        /// The declared messages come first, so that they keep their message indexes.
        func allMessages(with fields: [Field]) -> [Message] { messages + (fields + extends.flatMap(\.fields)).compactMap(\.impliedMessage) }
    }

    struct Message: Sendable {
        var name: String
        /// Empty, `export` or `local`.
        var visibility = ""
        var options: [ProtoOption] = []
        var fields: [Field] = []
        var oneofs: [Oneof] = []
        var reserved: [Ranges] = []
        var extensions: [Ranges] = []
        var nested = Declarations()

        var allFields: [Field] { fields + oneofs.flatMap(\.fields) }
        var isMapEntry: Bool { options.word("map_entry") == "true" }
    }

    struct Enum: Sendable {
        var name: String
        var visibility = ""
        var options: [ProtoOption] = []
        var values: [(name: String, number: Int, options: [ProtoOption])] = []
        var reserved: [Ranges] = []
    }

    struct Extend: Sendable {
        var type: String
        var fields: [Field] = []
    }

    struct Method: Sendable {
        var name: String
        var input: (type: String, isStream: Bool)
        var output: (type: String, isStream: Bool)
        var options: [ProtoOption] = []
    }

    struct Service: Sendable {
        var name: String
        var options: [ProtoOption] = []
        var methods: [Method] = []
    }

    static let fieldNumberMax = (1 << 29) - 1
    static let enumNumberMax = Int(Int32.max)

    /// Empty, `proto2`, `proto3`, or the year of an edition.
    var syntax = ""
    var package = ""
    var imports: [Import] = []
    var options: [ProtoOption] = []
    var declarations = Declarations()
    var services: [Service] = []
    /// If true, the options of fields are sorted. Otherwise `default` and `json_name` are printed last.
    var isNormalized = false

    var isProto2: Bool { syntax.isEmpty || syntax == "proto2" }
    var isProto3: Bool { syntax == "proto3" }
    var isEdition: Bool { !isProto2 && !isProto3 }
}

/// An option, or a field inside an option's value.
struct ProtoOption: Sendable {
    enum Value: Sendable {
        /// A number, a boolean or an enum value.
        case word(String)
        case string([UInt8])
        case list([Value])
        case message([ProtoOption])

        var text: String? { if case .string(let bytes) = self { String(decoding: bytes, as: UTF8.self) } else { nil } }
        var items: [Value] { if case .list(let items) = self { items } else { [self] } }
    }

    /// The parts of the name. That of an extension has its parentheses, or inside a value its square brackets.
    var path: [String]
    var value: Value

    init(path: [String], _ value: Value) {
        self.path = path
        self.value = value
    }
    init(_ name: String, _ value: Value) { self.init(path: [name], value) }

    var name: String { path.joined(separator: ".") }
    /// A descriptor has these two in the field itself.
    var isOfField: Bool { path == ["default"] || path == ["json_name"] }
}

extension [ProtoOption] {
    func value(_ name: String) -> ProtoOption.Value? { last { $0.name == name }?.value }

    func word(_ name: String) -> String? { if case .word(let word)? = value(name) { word } else { nil } }

    /// A feature of an edition, in either spelling.
    func feature(_ name: String) -> String? {
        if case .message(let features)? = value("features"), let word = features.word(name) { return word }
        return word("features.\(name)")
    }
}
