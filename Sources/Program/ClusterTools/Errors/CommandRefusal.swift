/// Why a command changes nothing.
struct CommandRefusal: Error, Equatable, CustomStringConvertible {
    var reason: String
    /// The cause may pass within seconds, as an election does, or may be a node's outdated copy of the metadata.
    var isTransient = false

    init(_ reason: String, isTransient: Bool = false) { (self.reason, self.isTransient) = (reason, isTransient) }

    var description: String { "\(reason). Nothing was changed" }
}
