/// Where a node listens and stores its data unless it is configured otherwise. The commands look for a node at the same addresses.
package enum NodeDefaults {
    package static let host = "127.0.0.1"
    package static let clientPort: UInt16 = 9092
    package static let adminPort: UInt16 = 9095
    /// The name of a listener that is given without one.
    package static let listenerName = "PLAINTEXT"
    package static let dataDirectory = "./martlet-data"

    package static var clientAddress: String { "\(host):\(clientPort)" }
    package static var adminAddress: String { "\(host):\(adminPort)" }
}
