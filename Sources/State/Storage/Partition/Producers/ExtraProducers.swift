package import Environment

/// The producers that a node's replicas remember beyond those that are assured. They count towards ``MemoryLimits/producers``.
package struct ExtraProducers: Sendable {
    package let led = NodeTotal()
    /// Other nodes decide how many these are.
    package let followed = NodeTotal()

    package init() {}
}
