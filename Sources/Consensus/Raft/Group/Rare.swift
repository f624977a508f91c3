/// An optional that is almost always missing, and is stored on the heap. This keeps `RaftGroup` small, as a node has thousands of them.
enum Rare<Value: Sendable>: Sendable {
    case missing
    indirect case present(Value)

    init(_ value: Value?) { self = value.map { .present($0) } ?? .missing }

    var value: Value? {
        switch self {
        case .missing: nil
        case .present(let value): value
        }
    }

    var isPresent: Bool {
        switch self {
        case .missing: false
        case .present: true
        }
    }
}
