package import KafkaProtocol

/// What is served of a request, given what its client may do.
package enum Admission<Answer: ResponseMessage> {
    /// All that the message names, perhaps less than it did.
    case served
    /// Nothing; the client gets this answer.
    case refused(Answer)
    /// What the message still names. The rest is added to the answer.
    case partly((inout Answer) -> Void)

    /// - Parameters:
    ///   - withheld: what the client may not have.
    ///   - add: answers it.
    package static func without<Element>(_ withheld: [Element], _ add: @escaping (inout Answer, [Element]) -> Void) -> Admission {
        withheld.isEmpty ? .served : .partly { add(&$0, withheld) }
    }
}

/// What is still to be added to an answer when it is given.
protocol AnswerAddition {
    func completed<Message: ResponseMessage>(_ message: Message) -> Message
}

struct AdditionToAnswer<Answer: ResponseMessage>: AnswerAddition {
    let add: (inout Answer) -> Void

    func completed<Message: ResponseMessage>(_ message: Message) -> Message {
        guard var answer = message as? Answer else { return message }
        add(&answer)
        return answer as? Message ?? message
    }
}
