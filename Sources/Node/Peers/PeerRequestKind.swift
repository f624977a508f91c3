import NIOCore

/// What a question between nodes begins with. One that begins otherwise, with a number below these, is for the controller.
enum PeerRequestKind: UInt8 {
    case logEnds = 128
    case recordTimes = 129
    case addresses = 130
    case endpoints = 160
    case memberReport = 131
    case refound = 132
    /// No question, but news: not answered.
    case sync = 133
    case led = 134
    /// News as well.
    case cleaned = 135
    case leave = 136
    case endTransaction = 137
    case joinTransaction = 138
    case openTransaction = 139
    case clientTraces = 140
    /// A notification: see ``DiskReport``.
    case disk = 150
    case repair = 151

    init?(of question: ByteBuffer) {
        guard let number = question.getInteger(at: question.readerIndex, as: UInt8.self) else { return nil }
        self.init(rawValue: number)
    }
}
