import NetworkErrors

/// A listener that could not be opened, and what to do about it.
public struct ListenError: Error, CustomStringConvertible {
    public let host: String
    public let port: Int
    public let cause: any Error
    /// The option of `martlet serve` that sets this address.
    private let option: String

    public init(host: String, port: Int, cause: any Error, option: String = "--listen") {
        self.host = host
        self.port = port
        self.cause = cause
        self.option = option
    }

    public var description: String {
        let address = host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
        return "cannot listen on \(address): \(NetworkErrorText.advice(cause, option: option))"
    }
}
