package import Environment

/// Limits of the links to other clusters.
package struct LinkLimits: FeatureLimits {
    /// How often a link looks for new topics, partitions and settings on its source. Setting: tuning.
    package var topicInterval: Duration = .seconds(5)
    /// How often a link copies the offsets of groups. Setting: operational.
    package var offsetInterval: Duration = .seconds(3)
    /// How long a group that commits without members must have committed nothing before it counts as stopped. Setting: operational.
    package var groupQuiet: Duration = .seconds(12)
    /// How long a promotion may pause the writes to a topic. After that, writes are forwarded again. Setting: operational.
    package var drainMax: Duration = .milliseconds(1500)
    /// How long a mirror may make no progress before that is a health problem. Setting: operational.
    package var stallMax: Duration = .seconds(30)
    /// How long a group may wait for its members on the source before that is a health problem.
    package var groupWaitMax: Duration = .seconds(300)
    /// How often ACLs and quotas are copied.
    package var accessInterval: Duration = .seconds(15)
    /// How often the schemas of a Martlet source are listed. A planned promotion lists them again.
    package var schemaInterval: Duration = .seconds(60)
    /// The versions that one request lists. The others follow.
    package var schemasPerPage = 1000
    /// With more versions than these, a source's schemas are reported as not compared.
    package var schemasMax = 500_000
    /// How often the controller checks a promotion's progress.
    package var pollInterval: Duration = .milliseconds(25)
    /// For requests to the source, and for calls to other nodes.
    package var requestTimeout: Duration = .seconds(5)
    /// How long a request of a group waits for the check of the source. It then gets a retriable error.
    package var holdMax: Duration = .seconds(1)
    /// How long an administrator's request waits. The operation continues after that.
    package var operationWaitMax: Duration = .seconds(30)
    /// Topics with this many partitions in all are created or promoted together. The others follow.
    package var batchPartitions = 256
    /// Further links are rejected.
    package var linksMax = 32

    package init() {}
}

extension Limits {
    package var links: LinkLimits {
        get { self[LinkLimits.self] }
        set { self[LinkLimits.self] = newValue }
    }
}
