/// Asks the coordinators of many groups for one request: few at a time, so that what they answer together stays within what the request may cost. Confined to
/// its core.
final class GroupFanOut<Answer> {
    private let context: RequestContext
    private let bytes: (Answer) -> Int
    private let ask: (Int, @escaping (Answer) -> Void) -> Void
    private let refusal: (Int) -> Answer
    private let done: ([Answer]) -> Void
    private var answers: [Answer?]
    private var next = 0
    private var open = 0
    private var isAsking = false
    /// An answer did not fit: nobody else is asked.
    private var isFull = false
    /// How many are asked at a time: more with every answer, and never more than would fit if all were as large as the largest so far.
    private var openMax = 8
    private var largest = 1

    private static var openMaxAtMost: Int { 256 }

    /// - Parameters:
    ///   - bytes: about how long an answer is on the wire.
    ///   - ask: asks for the group at a position.
    ///   - refusal: what is answered for a group that there is no room for.
    init(
        count: Int, for request: Request, bytes: @escaping (Answer) -> Int, refusal: @escaping (Int) -> Answer,
        ask: @escaping (Int, @escaping (Answer) -> Void) -> Void, done: @escaping ([Answer]) -> Void
    ) {
        context = request.context
        answers = Array(repeating: nil, count: count)
        (self.bytes, self.refusal, self.ask, self.done) = (bytes, refusal, ask, done)
    }

    func begin() {
        // Answers may come at once, each from within the question: the loop goes on, not the recursion.
        guard !isAsking else { return }
        isAsking = true
        while next < answers.count, open < openMax {
            let position = next
            next += 1
            guard !isFull, context.take(work: 1) else {
                answers[position] = refusal(position)
                continue
            }
            open += 1
            ask(position) { [self] answer in
                set(position, answer)
                begin()
            }
        }
        isAsking = false
        if next == answers.count, open == 0 { finish() }
    }

    private func set(_ position: Int, _ answer: Answer) {
        open -= 1
        let size = bytes(answer)
        largest = max(largest, size)
        if context.take(answerBytes: size) {
            answers[position] = answer
        } else {
            isFull = true
            answers[position] = refusal(position)
        }
        openMax = max(1, min(openMax + 1, Self.openMaxAtMost, context.answerBytesMax / largest))
    }

    private func finish() {
        let answers = answers.compactMap { $0 }
        self.answers = []
        next = 1
        done(answers)
    }
}
