import NIOHTTP1

/// What can be asked for, by its path. Everything but what changes something is only read.
enum AdminPage: String {
    case overview = "/"
    case live = "/live"
    case ready = "/ready"
    case metrics = "/metrics"
    case status = "/status"
    case group = "/debug/groups/{name}"
    case connections = "/debug/connections"
    case raft = "/debug/raft"
    case logLevel = "/log-level"

    /// Everything of the web console is below this path.
    static let console = "/console/"

    /// For people who look around.
    static let list = """
        /console/            the web console, for a browser
        /live                200 while the event loops are responsive
        /ready               200 while the node is ready for clients; otherwise 503 with the reason
        /metrics             metrics in the Prometheus format
        /status              the cluster as this node sees it
        /debug/groups/NAME   a consumer group as its coordinator sees it
        /debug/connections   client connections
        /debug/raft          unhealthy Raft groups; ?all lists every Raft group
        /log-level           debug, info, warning or error; PUT changes it
        """

    /// - Parameter path: slashes too many are forgiven.
    init?(path: String) {
        let parts = path.split(separator: "/")
        if parts.count == 3, parts.starts(with: ["debug", "groups"]) {
            self = .group
        } else {
            self.init(rawValue: "/" + parts.joined(separator: "/"))
        }
    }

    /// Orchestrators and load balancers, which ask for health, have no secrets to show.
    var isForEverybody: Bool { self == .live || self == .ready }

    /// Whoever can get a page can ask for its head.
    var methods: [HTTPMethod] { self == .logLevel ? [.GET, .HEAD, .PUT] : [.GET, .HEAD] }
}
