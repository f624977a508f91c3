/// Why a command changes nothing.
package struct CommandRefusal: Error, Equatable, CustomStringConvertible {
    package var reason: String
    /// The cause may pass within seconds, as an election does, or may be a node's outdated copy of the metadata.
    var isTransient = false

    package init(_ reason: String, isTransient: Bool = false) {
        self.reason = reason
        self.isTransient = isTransient
    }

    package var description: String { "\(reason). Nothing was changed" }
}
