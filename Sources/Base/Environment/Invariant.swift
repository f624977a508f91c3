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
