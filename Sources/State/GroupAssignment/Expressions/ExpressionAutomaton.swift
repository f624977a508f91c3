/// Runs an `ExpressionProgram` on all of its threads at once, and remembers each step. Names that resemble earlier ones then take one
/// table lookup for each character.
struct ExpressionAutomaton {
    private struct State: Hashable {
        enum Preceding { case nothing, wordCharacter, otherCharacter }

        let threads: [Int32]
        let preceding: Preceding
    }

    /// The most 4-byte words that the remembered states may take. Beyond it they are forgotten before the next name.
    private static let wordsMax = 1 << 19
    /// Each state has a row in `steps`, with a column for each ASCII character.
    private static let columns = 128
    /// No name contains this character, so its column holds the result for a name that ends in the state.
    private static let endOfName: UInt8 = 0
    private static let unknown: Int32 = -1
    private static let rejected: Int32 = -2
    private static let accepted: Int32 = -3

    private let program: ExpressionProgram
    private var states: [State] = []
    private var numbers: [State: Int32] = [:]
    private var steps: [Int32] = []
    private var words = 0
    /// The step in which each instruction last ran. No instruction runs twice in a step, which is what makes the time linear.
    private var visits: [Int]
    private var stepCount = 0
    private var lookups = 0
    /// The instructions that ran, and the words of the states that they led to.
    private var uncachedWork = 0

    /// In table lookups. The other work takes about four times as long.
    var work: Int { lookups + 4 * uncachedWork }

    init(_ program: ExpressionProgram) {
        self.program = program
        visits = Array(repeating: 0, count: program.instructions.count + 1)
    }

    mutating func matches(_ name: String) -> Bool {
        if states.isEmpty || words > Self.wordsMax {
            states = []
            numbers = [:]
            steps = []
            words = 0
            _ = number(of: State(threads: [0], preceding: .nothing))
        }
        var state: Int32 = 0
        for character in name.utf8 {
            guard (0x20..<0x7f).contains(character) else { return false }
            state = step(from: state, over: character)
            if state == Self.rejected { return false }
        }
        return step(from: state, over: Self.endOfName) == Self.accepted
    }

    private mutating func step(from state: Int32, over character: UInt8) -> Int32 {
        lookups += 1
        let cell = Int(state) * Self.columns + Int(character)
        if steps[cell] == Self.unknown {
            let next = run(states[Int(state)], over: character)
            steps[cell] = next
        }
        return steps[cell]
    }

    private mutating func run(_ state: State, over character: UInt8) -> Int32 {
        stepCount += 1
        let isWord = ASCIISet.word.contains(character)
        var pending = state.threads
        var survivors: [Int32] = []
        while let thread = pending.popLast() {
            uncachedWork += 1
            guard visits[Int(thread)] != stepCount else { continue }
            visits[Int(thread)] = stepCount
            guard thread < program.instructions.count else {
                if character == Self.endOfName { return Self.accepted }
                continue
            }
            switch program.instructions[Int(thread)] {
            case .consume(let set): if program.sets[Int(set)].contains(character) { survivors.append(thread + 1) }
            case .jump(let distance): pending.append(thread + distance)
            case .fork(let distance):
                pending.append(thread + distance)
                pending.append(thread + 1)
            case .require(let boundary):
                let holds =
                    switch boundary {
                    case .start: state.preceding == .nothing
                    case .end: character == Self.endOfName
                    case .word: isWord != (state.preceding == .wordCharacter)
                    case .notWord: isWord == (state.preceding == .wordCharacter)
                    }
                if holds { pending.append(thread + 1) }
            }
        }
        guard character != Self.endOfName, !survivors.isEmpty else { return Self.rejected }
        return number(of: State(threads: survivors.sorted(), preceding: isWord ? .wordCharacter : .otherCharacter))
    }

    private mutating func number(of state: State) -> Int32 {
        uncachedWork += Self.columns + state.threads.count
        if let known = numbers[state] { return known }
        numbers[state] = Int32(states.count)
        states.append(state)
        steps += repeatElement(Self.unknown, count: Self.columns)
        words += Self.columns + state.threads.count
        return Int32(states.count - 1)
    }
}
