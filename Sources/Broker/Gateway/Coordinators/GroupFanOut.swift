/// Queries the coordinators of many groups for one request. It limits the concurrent queries, so that their results stay within the
/// request's budget. Confined to its core.
package final class GroupFanOut<Answer> {
    private let context: RequestContext
    private let bytes: (Answer) -> Int
    private let ask: (Int, @escaping (Answer) -> Void) -> Void
    private let refusal: (Int) -> Answer
    private let done: ([Answer]) -> Void
    private var responses: [Answer?]
    private var next = 0
    private var open = 0
    private var isRequesting = false
    /// Set when a result has exceeded the budget. No further query starts.
    private var isFull = false
    /// The limit for concurrent queries. It grows with each result, as long as that many of the largest result so far fit the budget.
    private var openMax = 8
    private var largest = 1

    private static var openMaxAtMost: Int { 256 }

    ///
    /// - Parameters:
    /// - bytes: estimates the encoded size of a result.
    /// - ask: queries the group at a position.
    /// - refusal: the result for a group that exceeds the budget.
    package init(
        count: Int, for request: Request, bytes: @escaping (Answer) -> Int, refusal: @escaping (Int) -> Answer,
        ask: @escaping (Int, @escaping (Answer) -> Void) -> Void, done: @escaping ([Answer]) -> Void
    ) {
        context = request.context
        responses = Array(repeating: nil, count: count)
        self.bytes = bytes
        self.refusal = refusal
        self.ask = ask
        self.done = done
    }

    package func begin() {
        // `ask` may complete synchronously and call this again. Let the outer loop continue instead of recursing.
        guard !isRequesting else { return }
        isRequesting = true
        while next < responses.count, open < openMax {
            let position = next
            next += 1
            guard !isFull, context.take(work: 1) else {
                responses[position] = refusal(position)
                continue
            }
            open += 1
            ask(position) { [self] response in
                set(position, response)
                begin()
            }
        }
        isRequesting = false
        if next == responses.count, open == 0 { finish() }
    }

    private func set(_ position: Int, _ response: Answer) {
        open -= 1
        let size = bytes(response)
        largest = max(largest, size)
        if context.take(answerBytes: size) {
            responses[position] = response
        } else {
            isFull = true
            responses[position] = refusal(position)
        }
        openMax = max(1, min(openMax + 1, Self.openMaxAtMost, context.answerBytesMax / largest))
    }

    private func finish() {
        let responses = responses.compactMap { $0 }
        self.responses = []
        next = 1
        done(responses)
    }
}
