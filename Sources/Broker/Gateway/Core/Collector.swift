/// Collects a known number of results, and passes them on in order when the last has arrived. Confined to its core.
package final class Collector<Value> {
    private var values: [Value?]
    private var open: Int
    private let done: ([Value]) -> Void

    package init(count: Int, _ done: @escaping ([Value]) -> Void) {
        values = Array(repeating: nil, count: count)
        open = count
        self.done = done
        if count == 0 { done([]) }
    }

    /// Call once for each position.
    package func set(_ position: Int, _ value: Value) {
        values[position] = value
        open -= 1
        if open == 0 { done(values.compactMap { $0 }) }
    }

    /// Ends now, with `value` in the positions that have none. Later values are ignored.
    func finish(with value: Value) {
        guard open > 0 else { return }
        open = 0
        done(values.map { $0 ?? value })
    }
}
