/// Why a simulated run failed.
public struct SimulationFailure: Error, Sendable, CustomStringConvertible {
    public enum Kind: Int32, Sendable {
        /// Data was lost, changed or duplicated, or a response was wrong.
        case safety = 1
        /// The cluster did not recover in time after all faults had stopped.
        case liveness = 2
        /// A node or component stopped without an injected fault that explains it.
        case crash = 3
    }

    public var kind: Kind
    public var description: String

    public init(_ kind: Kind, _ description: String) {
        self.kind = kind
        self.description = description
    }
}
