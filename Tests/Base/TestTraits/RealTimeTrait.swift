package import Testing

/// Runs a test after the tests that compute, and beside no other test with this trait.
///
/// Swift Testing starts all tests at once, on one thread for each processor. After each `await`, a test would otherwise wait for all the
/// tests that have not had a thread yet, which takes longer than its deadlines.
package struct RealTimeTrait: TestTrait, SuiteTrait, TestScoping {
    private static let tests = Turnstile()
    private static let testCases = Turnstile()

    /// Each sleep ends at the back of the threads' queue, so it lets one level of modules, suites, tests and arguments start. Far fewer
    /// levels exist. Afterwards the queue stays empty, and at least one thread is free.
    private static let otherTestsStarted = Task {
        for _ in 0..<30 { try await Task.sleep(for: .milliseconds(10)) }
    }

    package var isRecursive: Bool { true }

    /// A test waits before its cases start, because their time limits begin then.
    package func scopeProvider(for test: Test, testCase: Test.Case?) -> Self? { test.isSuite ? nil : self }

    package func provideScope(for test: Test, testCase: Test.Case?, performing function: @Sendable () async throws -> Void) async throws {
        try await Self.otherTestsStarted.value
        try await (testCase == nil ? Self.tests : Self.testCases).admit(function)
    }
}

extension Trait where Self == RealTimeTrait {
    /// For a test or a suite that awaits sockets, threads or the real clock.
    package static var realTime: Self { Self() }
}

/// Runs one function at a time, in the order of their arrival.
private actor Turnstile {
    /// A test has the trait twice if its suite has it too. It must not wait for itself.
    @TaskLocal private static var entered: [Turnstile] = []

    private var isOccupied = false
    private var waiting: [CheckedContinuation<Void, Never>] = []

    func admit(_ function: @Sendable () async throws -> Void) async throws {
        if Self.entered.contains(where: { $0 === self }) { return try await function() }
        if isOccupied { await withCheckedContinuation { waiting.append($0) } }
        isOccupied = true
        defer {
            if waiting.isEmpty { isOccupied = false } else { waiting.removeFirst().resume() }
        }
        try await Self.$entered.withValue(Self.entered + [self]) { try await function() }
    }
}
