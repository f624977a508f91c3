/// Compiles RE2's syntax in one pass. It does not recurse, so no expression can overflow the stack.
struct ExpressionCompiler {
    typealias Invalid = TopicExpression.Invalid

    /// The whole expression, or a parenthesis that is still open. Positions are indexes of instructions.
    private struct Group {
        let start: Int
        var alternativeStart: Int
        /// The jumps at the ends of the earlier alternatives. Their target is known when the group closes.
        var exits: [Int] = []
        let ignoredCaseBefore: Bool
    }

    /// Each level moves the code inside it, so this bounds the time to compile.
    private static let depthMax = 1000

    private var scanner: ExpressionScanner
    private var program = ExpressionProgram()
    private var setIndexes: [ASCIISet: Int32] = [:]
    private var group = Group(start: 0, alternativeStart: 0, ignoredCaseBefore: false)
    private var enclosing: [Group] = []
    private var groupNames: Set<String> = []
    /// Where the code begins that a repetition would apply to.
    private var operandStart: Int?
    /// Also counts instructions that `{0}` has removed again, since they took time.
    private var emitted = 0

    private var end: Int { program.instructions.count }

    init(_ text: String) { scanner = ExpressionScanner(text) }

    mutating func compile() throws(Invalid) -> ExpressionProgram {
        while !scanner.isAtEnd {
            scanner.beginConstruct()
            try compileConstruct()
        }
        guard enclosing.isEmpty else { throw Invalid(description: "missing closing ) at the end of the expression") }
        resolveExits()
        return program
    }

    private mutating func compileConstruct() throws(Invalid) {
        if let (least, most) = try scanner.repetition() {
            try repeatOperand(least: least, most: most)
        } else if scanner.take("(") {
            try openGroup()
        } else if scanner.take(")") {
            guard let outer = enclosing.popLast() else { throw scanner.invalid("no parenthesis is open") }
            resolveExits()
            operandStart = group.start
            scanner.ignoresCase = group.ignoredCaseBefore
            group = outer
        } else if scanner.take("|") {
            try reserve(2)
            program.instructions.insert(.fork(Int32(end - group.alternativeStart + 2)), at: group.alternativeStart)
            group.exits.append(end)
            program.instructions.append(.jump(0))
            group.alternativeStart = end
            operandStart = nil
        } else if scanner.take("\\Q") {
            while !scanner.take("\\E"), let character = scanner.next() { try consume(scanner.set(of: character.value)) }
        } else if let boundary = boundary() {
            try emitOperand(.require(boundary))
        } else {
            try consume(try scanner.characterSet())
        }
    }

    private mutating func boundary() -> ExpressionProgram.Boundary? {
        if scanner.take("^") || scanner.take("\\A") { return .start }
        if scanner.take("$") || scanner.take("\\z") { return .end }
        if scanner.take("\\b") { return .word }
        return scanner.take("\\B") ? .notWord : nil
    }

    private mutating func openGroup() throws(Invalid) {
        let ignoredCase = scanner.ignoresCase
        if ["?=", "?!", "?<=", "?<!"].contains(where: { scanner.take($0) }) {
            throw scanner.invalid("RE2 does not support lookahead and lookbehind")
        } else if scanner.take("?>") {
            throw scanner.invalid("RE2 does not support atomic groups")
        } else if scanner.take("?P<") || scanner.take("?<") {
            let name = scanner.takeWord()
            guard !name.isEmpty, scanner.take(">") else { throw scanner.invalid("invalid group name") }
            guard groupNames.insert(name).inserted else { throw scanner.invalid("two groups have the same name") }
        } else if scanner.take("?") {
            try readFlags()
            // Flags alone are no operand, so a repetition after them applies to what came before.
            if scanner.take(")") { return }
            guard scanner.take(":") else {
                _ = scanner.next()
                throw scanner.invalid("unknown flag or kind of group")
            }
        }
        guard enclosing.count < Self.depthMax else { throw scanner.invalid("more than \(Self.depthMax) nested parentheses") }
        operandStart = nil
        enclosing.append(group)
        group = Group(start: end, alternativeStart: end, ignoredCaseBefore: ignoredCase)
    }

    /// Only `i` has an effect: names have no line breaks (`m`, `s`), and greed does not change whether a whole name matches (`U`).
    private mutating func readFlags() throws(Invalid) {
        let isFlag = { (letter: Unicode.Scalar) in "imsU".unicodeScalars.contains(letter) }
        if scanner.take(while: isFlag).contains("i") { scanner.ignoresCase = true }
        guard scanner.take("-") else { return }
        let cleared = scanner.take(while: isFlag)
        guard !cleared.isEmpty else { throw scanner.invalid("a flag must follow the minus sign") }
        if cleared.contains("i") { scanner.ignoresCase = false }
    }

    private mutating func resolveExits() {
        for exit in group.exits { program.instructions[exit] = .jump(Int32(end - exit)) }
    }

    private mutating func repeatOperand(least: Int, most: Int?) throws(Invalid) {
        guard let start = operandStart else { throw scanner.invalid("nothing to repeat") }
        _ = scanner.take("?")
        guard try scanner.repetition() == nil else { throw scanner.invalid("RE2 does not support possessive or doubled repetitions") }
        operandStart = nil
        let operand = Array(program.instructions[start...])
        guard !operand.isEmpty else { return }
        let copies = most ?? max(1, least)
        let forks = most.map { $0 - least } ?? (least == 0 ? 2 : 1)
        try reserve(max(0, copies - 1) * operand.count + forks)
        program.instructions.removeLast(operand.count)
        let after = start + copies * operand.count + forks
        for copy in 0..<copies {
            if copy >= least { program.instructions.append(.fork(Int32(after - end))) }
            program.instructions += operand
        }
        if most == nil { program.instructions.append(.fork(Int32(-operand.count))) }
    }

    private mutating func consume(_ set: ASCIISet) throws(Invalid) {
        let index = setIndexes[set] ?? Int32(program.sets.count)
        if setIndexes.updateValue(index, forKey: set) == nil { program.sets.append(set) }
        try emitOperand(.consume(index))
    }

    private mutating func emitOperand(_ instruction: ExpressionProgram.Instruction) throws(Invalid) {
        try reserve(1)
        operandStart = end
        program.instructions.append(instruction)
    }

    private mutating func reserve(_ count: Int) throws(Invalid) {
        emitted += count
        guard emitted <= TopicExpression.maximumSize else {
            throw scanner.invalid("the expression needs more than \(TopicExpression.maximumSize) instructions")
        }
    }
}
