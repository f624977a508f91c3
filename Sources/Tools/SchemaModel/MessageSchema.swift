/// A struct inside a message.
public struct Structure: Hashable, Sendable {
    public var name: String
    public var fields: [Field]

    public init(name: String, fields: [Field]) {
        self.name = name
        self.fields = fields
    }
}

/// A message in all its versions.
public struct MessageSchema: Hashable, Sendable {
    public enum Kind: String, Sendable {
        case request, response
        /// A request or response header.
        case header
        /// A structure that is embedded in a bytes field of another message.
        case data
    }

    public var kind: Kind
    /// For instance `ProduceRequest`.
    public var name: String
    /// For instance `Produce`; nil for headers and data.
    public var api: String?
    public var apiKey: Int16?
    /// A one-sentence description.
    public var comment: String
    public var versions: ClosedRange<Int16>
    /// The first version with compact forms and tagged sections; nil if there is none.
    public var firstFlexible: Int16?
    public var fields: [Field]
    /// The structs that its fields use. Each comes before the structs nested in it.
    public var structures: [Structure]

    public init(
        kind: Kind, name: String, api: String?, apiKey: Int16?, comment: String, versions: ClosedRange<Int16>, firstFlexible: Int16?,
        fields: [Field] = [], structures: [Structure] = []
    ) {
        self.kind = kind
        self.name = name
        self.api = api
        self.apiKey = apiKey
        self.comment = comment
        self.versions = versions
        self.firstFlexible = firstFlexible
        self.fields = fields
        self.structures = structures
    }

    public func isFlexible(_ version: Int16) -> Bool { firstFlexible.map { version >= $0 } ?? false }

    /// The fields of the named struct. The parser has checked that the struct exists.
    public func fields(of structure: String) -> [Field] {
        structures.first { $0.name == structure }?.fields ?? []
    }
}
