/// The value by which a row of a list is sorted.
package enum SortKey: Sendable {
    case number(Int64?)
    case text(String?)

    /// The indices of `keys` in sorted order. Equal keys keep their order, and unknown values come last in both directions.
    package static func ranking(of keys: [SortKey], isDescending: Bool) -> [Int] {
        keys.indices.sorted { one, other in
            switch (keys[one], keys[other]) {
            case (.number(let one?), .number(let other?)): isDescending ? one > other : one < other
            case (.text(let one?), .text(let other?)): isDescending ? one > other : one < other
            case (.number(nil), _), (.text(nil), _): false
            default: true
            }
        }
    }
}
