import NIOHTTP1

/// The admin pages, by path. All but `logLevel` and `bootstrap` are read-only.
enum AdminPage: String {
    case overview = "/"
    case live = "/live"
    case ready = "/ready"
    case metrics = "/metrics"
    case status = "/status"
    case group = "/debug/groups/{name}"
    case connections = "/debug/connections"
    case raft = "/debug/raft"
    case settings = "/debug/settings"
    case dynamicSettings = "/debug/configs"
    case logs = "/debug/logs"
    case cpuProfile = "/debug/pprof/profile"
    case memoryProfile = "/debug/pprof/heap"
    case logLevel = "/log-level"
    case bootstrap = "/init"

    /// The path prefix of the web console.
    static let console = "/console/"

    /// The index of pages, shown at `/` and with a 404.
    static let list = """
        /console/            the web console, for a browser
        /live                200 while the event loops are responsive
        /ready               200 while the node is ready for clients; otherwise 503 with the reason
        /ready?partial       the same, but Raft groups without a leader do not count
        /ready?in-sync       like partial, and the node's replicas have caught up, so another node may stop
        /metrics             metrics in the Prometheus format
        /status              the cluster as this node sees it
        /debug/groups/NAME   a consumer group as its coordinator sees it
        /debug/connections   client connections
        /debug/raft          unhealthy Raft groups; ?all lists every Raft group
        /debug/settings      the settings that the node was started with, without secrets
        /debug/configs       the dynamic settings of nodes, topics and groups, without secrets
        /debug/logs          the last lines of the log
        /debug/pprof/profile a CPU profile for pprof; ?seconds=10 sets its length
        /debug/pprof/heap    the memory in use, and the allocations during that time
        /log-level           debug, info, warning or error; PUT changes it
        /init                POST with the admin token bootstraps a new cluster, as martlet cluster init does
        """

    /// Extra slashes in `path` are ignored.
    init?(path: String) {
        let parts = path.split(separator: "/")
        if parts.count == 3, parts.starts(with: ["debug", "groups"]) {
            self = .group
        } else {
            self.init(rawValue: "/" + parts.joined(separator: "/"))
        }
    }

    /// Health probes need no authentication: orchestrators and load balancers have no credentials.
    var isForEverybody: Bool { self == .live || self == .ready }

    /// The longest that the page waits on purpose.
    var delayMax: Duration { self == .cpuProfile || self == .memoryProfile ? .seconds(ProfilePage.secondsMax) : .zero }

    var methods: [HTTPMethod] {
        switch self {
        case .bootstrap: [.POST]
        case .logLevel: [.GET, .HEAD, .PUT]
        default: [.GET, .HEAD]
        }
    }
}
