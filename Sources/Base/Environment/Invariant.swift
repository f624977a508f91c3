/// Checks an invariant. A violation means that the state is corrupt and that continuing could lose data, so this prints the message and
/// stops the process. Unlike `precondition`, it keeps the message in release builds.
@inline(__always)
public func invariant(
    _ holds: @autoclosure () -> Bool, _ law: @autoclosure () -> String, file: StaticString = #fileID, line: UInt = #line
) {
    if !holds() { violated(law(), file: file, line: line) }
}

/// Stops the process because an invariant was violated. In the simulator this deliberately ends the entire run, not just one node.
@inline(never)
public func violated(_ law: String, file: StaticString = #fileID, line: UInt = #line) -> Never {
    fatalError("invariant violated: \(law) (\(file):\(line))", file: file, line: line)
}

/// Collects the violations of invariants that only the simulator and tests check: those that are expensive, and those that a peer's bytes
/// or stored data could break, so that they must not stop a node.
package struct InvariantAudit: Sendable {
    /// The broken rules, each once.
    package private(set) var violations: [String] = []

    package init() {}

    package mutating func check(_ holds: Bool, _ rule: String) {
        if !holds, !violations.contains(rule) { violations.append(rule) }
    }

    /// Checks each element against the next.
    package mutating func checkOrder<Elements: Collection>(
        of elements: Elements, _ rule: String, by precedes: (Elements.Element, Elements.Element) -> Bool
    ) {
        check(zip(elements, elements.dropFirst()).allSatisfy { precedes($0.0, $0.1) }, rule)
    }
}
