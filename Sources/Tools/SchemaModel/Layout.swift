/// The binary encoding of a Swift type that is defined in another module.
public struct Layout: Hashable, Sendable {
    /// A property of a struct, or an associated value of an enum case.
    public struct Field: Hashable, Sendable {
        public var name: String
        /// Whether the type's initialiser, or the case, has a label for it.
        public var hasLabel: Bool
        /// The type in Swift syntax.
        public var type: String
        /// The first version that has it.
        public var since: Int16
        /// The Swift expression that supplies the value in versions before `since`.
        public var defaultValue: String?

        public init(name: String, hasLabel: Bool = true, type: String, since: Int16 = 0, defaultValue: String? = nil) {
            self.name = name
            self.hasLabel = hasLabel
            self.type = type
            self.since = since
            self.defaultValue = defaultValue
        }
    }

    public struct Case: Hashable, Sendable {
        public var number: Int8
        public var name: String
        /// The first version that has it.
        public var since: Int16
        public var fields: [Field]

        public init(number: Int8, name: String, since: Int16 = 0, fields: [Field] = []) {
            self.number = number
            self.name = name
            self.since = since
            self.fields = fields
        }
    }

    public enum Shape: Hashable, Sendable {
        case structure([Field])
        case enumeration([Case])
    }

    /// The type's name in Swift syntax, qualified by its enclosing types.
    public var type: String
    public var shape: Shape

    public init(type: String, shape: Shape) {
        self.type = type
        self.shape = shape
    }
}
