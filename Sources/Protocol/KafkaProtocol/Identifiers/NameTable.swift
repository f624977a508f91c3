/// A dictionary whose keys are client-chosen names, compared by their bytes (``Name``).
public struct NameTable<Value> {
    @usableFromInline var values: [Name: Value]

    @inlinable
    public init() { values = [:] }

    @inlinable public var count: Int { values.count }
    @inlinable public var isEmpty: Bool { values.isEmpty }

    @inlinable
    public subscript(_ name: String) -> Value? {
        get { values[Name(name)] }
        _modify { yield &values[Name(name)] }
    }

    @inlinable
    public subscript(_ name: String, default value: @autoclosure () -> Value) -> Value {
        get { values[Name(name), default: value()] }
        _modify { yield &values[Name(name), default: value()] }
    }

    /// The values in unspecified order. Use it only where the order does not matter, such as for sums and searches.
    @inlinable
    public var unordered: some Collection<Value> { values.values }

    /// The entries, sorted by name.
    public var inOrder: [(name: String, value: Value)] {
        values.sorted { $0.key < $1.key }.map { ($0.key.text, $0.value) }
    }

    /// The names, sorted.
    public var names: [String] { values.keys.sorted().map(\.text) }

    public mutating func reserveCapacity(_ count: Int) { values.reserveCapacity(count) }
}

/// Iterates in unspecified order.
extension NameTable: Sequence {
    public func makeIterator() -> AnyIterator<(name: String, value: Value)> {
        var rest = values.makeIterator()
        return AnyIterator { rest.next().map { ($0.key.text, $0.value) } }
    }
}

extension NameTable: ExpressibleByDictionaryLiteral {
    public init(dictionaryLiteral elements: (String, Value)...) {
        self.init()
        for (name, value) in elements { self[name] = value }
    }
}

extension NameTable: Equatable where Value: Equatable {}
extension NameTable: Sendable where Value: Sendable {}
