import NetworkErrors

/// A listener that could not be opened, and what to do about it.
package struct ListenError: Error, CustomStringConvertible {
    package let host: String
    package let port: Int
    package let cause: any Error
    /// The option of `martlet serve` that sets this address.
    private let option: String

    package init(host: String, port: Int, cause: any Error, option: String = "--listen") {
        self.host = host
        self.port = port
        self.cause = cause
        self.option = option
    }

    package var description: String {
        let address = host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
        return "cannot listen on \(address): \(NetworkErrorText.advice(cause, option: option))"
    }
}
