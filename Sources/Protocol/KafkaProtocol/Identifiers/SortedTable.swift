/// What names an entry of a ``SortedTable``.
@usableFromInline
package protocol SortedTableKey: Sendable {
    /// - Returns: a negative number if this key comes first, and 0 if the keys are equal.
    func compareKey(with other: Self) -> Int
}

/// Like ``NameTable``, for state that accumulates.
@usableFromInline package typealias SortedNameTable<Value> = SortedTable<String, Value>

/// A dictionary for state that accumulates: no change takes time in proportion to the size, and a scan can stop and resume.
///
/// The entries are sorted by name, in chunks. A copy shares its chunks with the original, so the first change after a copy duplicates one
/// chunk and the list of chunks. The table never rehashes, and it returns memory as it shrinks.
@usableFromInline
package struct SortedTable<Key: SortedTableKey, Value> {
    /// Never empty.
    @usableFromInline
    struct Chunk {
        @usableFromInline var names: [Key]
        /// Optional, so that the subscript can yield an element in place. None is nil between two accesses.
        @usableFromInline var values: [Value?]

        @inlinable
        init(names: [Key], values: [Value?]) {
            self.names = names
            self.values = values
        }
    }

    /// Where a name is, or would be inserted.
    @usableFromInline typealias Place = (chunk: Int, index: Int, isFound: Bool)

    @inlinable static var chunkMax: Int { 128 }

    @usableFromInline var chunks: [Chunk] = []
    @usableFromInline var entryCount = 0

    @inlinable package init() {}

    @inlinable package var count: Int { entryCount }
    @inlinable package var isEmpty: Bool { entryCount == 0 }

    @inlinable
    package subscript(_ name: Key) -> Value? {
        get {
            let place = place(of: name)
            return place.isFound ? chunks[place.chunk].values[place.index] : nil
        }
        _modify {
            let place = place(of: name)
            if place.isFound {
                defer { if case .none = chunks[place.chunk].values[place.index] { remove(at: place) } }
                yield &chunks[place.chunk].values[place.index]
            } else {
                var value: Value?
                defer { if let value { insert(name, value, at: place) } }
                yield &value
            }
        }
    }

    @inlinable
    package subscript(_ name: Key, default makeDefault: @autoclosure () -> Value) -> Value {
        get { self[name] ?? makeDefault() }
        _modify {
            let place = place(of: name)
            // Move the value out, so that the change does not copy its storage.
            var value = (place.isFound ? chunks[place.chunk].values[place.index].take() : nil) ?? makeDefault()
            defer { if place.isFound { chunks[place.chunk].values[place.index] = value } else { insert(name, value, at: place) } }
            yield &value
        }
    }

    /// The first name after `previous`, which need not be in the table.
    /// - Parameter previous: nil for the first name of all.
    @inlinable
    package func name(after previous: Key?) -> Key? {
        guard let previous, !isEmpty else { return chunks.first?.names.first }
        let place = place(of: previous)
        let index = place.isFound ? place.index + 1 : place.index
        if index < chunks[place.chunk].names.count { return chunks[place.chunk].names[index] }
        return place.chunk + 1 < chunks.count ? chunks[place.chunk + 1].names.first : nil
    }

    /// The last name before `next`, which need not be in the table.
    @inlinable
    package func name(before next: Key) -> Key? {
        let place = place(of: next)
        if place.index > 0 { return chunks[place.chunk].names[place.index - 1] }
        return place.chunk > 0 ? chunks[place.chunk - 1].names.last : nil
    }

    /// The entries, sorted by name.
    @inlinable package var inOrder: [(name: Key, value: Value)] { Array(self) }

    /// The names, sorted.
    @inlinable package var names: [Key] { chunks.flatMap { $0.names } }

    @inlinable
    func place(of name: Key) -> Place {
        guard !chunks.isEmpty else { return (0, 0, false) }
        // The last chunk that begins at or before the name, or else the first.
        var chunk = 0
        var end = chunks.count
        while end - chunk > 1 {
            let middle = (chunk + end) / 2
            if chunks[middle].names[0].compareKey(with: name) <= 0 { chunk = middle } else { end = middle }
        }
        let (index, isFound) = name.search(in: chunks[chunk].names)
        return (chunk, index, isFound)
    }

    @inlinable
    mutating func insert(_ name: Key, _ value: Value, at place: Place) {
        entryCount += 1
        guard !chunks.isEmpty else { return chunks.append(Chunk(names: [name], values: [value])) }
        chunks[place.chunk].names.insert(name, at: place.index)
        chunks[place.chunk].values.insert(value, at: place.index)
        guard chunks[place.chunk].names.count >= Self.chunkMax else { return }
        let full = chunks[place.chunk]
        let half = Self.chunkMax / 2
        chunks[place.chunk] = Chunk(names: Array(full.names[..<half]), values: Array(full.values[..<half]))
        chunks.insert(Chunk(names: Array(full.names[half...]), values: Array(full.values[half...])), at: place.chunk + 1)
    }

    @inlinable
    mutating func remove(at place: Place) {
        entryCount -= 1
        chunks[place.chunk].names.remove(at: place.index)
        chunks[place.chunk].values.remove(at: place.index)
        if chunks[place.chunk].names.isEmpty {
            chunks.remove(at: place.chunk)
        } else {
            mergeIfSmall(withNext: place.chunk)
        }
        if place.chunk > 0 { mergeIfSmall(withNext: place.chunk - 1) }
    }

    @inlinable
    mutating func mergeIfSmall(withNext chunk: Int) {
        guard chunk + 1 < chunks.count, chunks[chunk].names.count + chunks[chunk + 1].names.count <= Self.chunkMax / 2 else { return }
        let next = chunks.remove(at: chunk + 1)
        chunks[chunk].names += next.names
        chunks[chunk].values += next.values
    }
}

/// Iterates in order of name.
extension SortedTable: Sequence {
    @usableFromInline
    package struct Iterator: IteratorProtocol {
        @usableFromInline let chunks: [Chunk]
        @usableFromInline var chunk = 0
        @usableFromInline var index = 0

        @inlinable init(_ chunks: [Chunk]) { self.chunks = chunks }

        @inlinable
        package mutating func next() -> (name: Key, value: Value)? {
            guard chunk < chunks.count, let value = chunks[chunk].values[index] else { return nil }
            let name = chunks[chunk].names[index]
            index += 1
            if index == chunks[chunk].names.count {
                chunk += 1
                index = 0
            }
            return (name, value)
        }
    }

    @inlinable package var underestimatedCount: Int { entryCount }

    @inlinable package func makeIterator() -> Iterator { Iterator(chunks) }
}

extension SortedTable: ExpressibleByDictionaryLiteral {
    @usableFromInline
    package init(dictionaryLiteral elements: (Key, Value)...) {
        self.init()
        for (name, value) in elements { self[name] = value }
    }
}

/// Equal tables may differ in their chunks.
extension SortedTable: Equatable where Value: Equatable {
    @inlinable
    package static func == (one: Self, other: Self) -> Bool {
        one.count == other.count && one.elementsEqual(other) { $0.name.compareKey(with: $1.name) == 0 && $0.value == $1.value }
    }
}

extension SortedTable: Hashable where Value: Hashable {
    @inlinable package func hash(into hasher: inout Hasher) { for (_, value) in self { hasher.combine(value) } }
}

extension SortedTable: Sendable where Value: Sendable {}
extension SortedTable.Chunk: Sendable where Value: Sendable {}

extension String: SortedTableKey {
    /// Orders by UTF-8 bytes.
    /// - Returns: a negative number if this string comes first, and 0 if the bytes are equal.
    @usableFromInline
    func compareBytes(with other: String) -> Int {
        var one = self
        var other = other
        return one.withUTF8 { one in
            other.withUTF8 { other in
                let common = Swift.min(one.count, other.count)
                var index = 0
                // Generated names share long prefixes, so skip equal words first.
                while index + 8 <= common,
                    UnsafeRawBufferPointer(one).loadUnaligned(fromByteOffset: index, as: UInt64.self)
                        == UnsafeRawBufferPointer(other).loadUnaligned(fromByteOffset: index, as: UInt64.self)
                {
                    index += 8
                }
                while index < common, one[index] == other[index] { index += 1 }
                return index < common ? Int(one[index]) - Int(other[index]) : one.count - other.count
            }
        }
    }

    @inlinable package func compareKey(with other: String) -> Int { compareBytes(with: other) }
}

extension Int64: SortedTableKey {
    @inlinable package func compareKey(with other: Int64) -> Int { self < other ? -1 : self == other ? 0 : 1 }
}

extension SortedTableKey {
    /// Where this key is in the sorted names, or would be inserted.
    @inlinable
    func search(in names: [Self]) -> (index: Int, isFound: Bool) {
        var start = 0
        var end = names.count
        while start < end {
            let middle = (start + end) / 2
            let order = names[middle].compareKey(with: self)
            if order == 0 { return (middle, true) }
            if order < 0 { start = middle + 1 } else { end = middle }
        }
        return (start, false)
    }
}
