package import Environment

// The health problems of this feature. After a change, run `scripts/generate/problem-codes`.

extension NodeProblem.Kind {
    /// A node has been unable to read the schema registry's topic for 10 s. It serves only the schemas that it knows. Remedy: Start the
    /// nodes with the replicas of `__martlet_schemas`. Alert: MartletRegistryUnavailable.
    package static let registryUnavailable = Self("registry_unavailable", .degraded, mayStop: .anyNode)
}
