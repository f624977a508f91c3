package import KafkaProtocol

/// The result of authorizing a request: how much of it is served.
package enum Admission<Answer: ResponseMessage> {
    /// Everything in the message is served. Authorization may have removed parts of it.
    case served
    /// Nothing is served. The client gets this response.
    case refused(Answer)
    /// What remains in the message is served. The closure adds the errors for the denied parts to the response.
    case partly((inout Answer) -> Void)

    ///
    /// - Parameters:
    /// - withheld: the elements for which the client is not authorized.
    /// - add: adds their errors to the response.
    package static func without<Element>(_ withheld: [Element], _ add: @escaping (inout Answer, [Element]) -> Void) -> Admission {
        withheld.isEmpty ? .served : .partly { add(&$0, withheld) }
    }
}

/// A change that is applied to a response just before it is sent.
protocol ResponseAddition {
    /// Whether it only records the response in the audit log.
    var isAudit: Bool { get }

    func completed<Message: ResponseMessage>(_ message: Message) -> Message
}

struct TypedResponseAddition<Answer: ResponseMessage>: ResponseAddition {
    let add: (inout Answer) -> Void

    var isAudit: Bool { false }

    func completed<Message: ResponseMessage>(_ message: Message) -> Message {
        guard var response = message as? Answer else { return message }
        add(&response)
        return response as? Message ?? message
    }
}
