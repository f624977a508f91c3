/// Why a simulated run failed.
package struct SimulationFailure: Error, Sendable, CustomStringConvertible {
    package enum Kind: Int32, Sendable {
        /// Data was lost, changed or duplicated, or a response was wrong.
        case safety = 1
        /// The cluster did not recover in time after all faults had stopped.
        case liveness = 2
        /// A node or component stopped without an injected fault that explains it.
        case crash = 3
    }

    package var kind: Kind
    package var description: String

    package init(_ kind: Kind, _ description: String) {
        self.kind = kind
        self.description = description
    }
}
