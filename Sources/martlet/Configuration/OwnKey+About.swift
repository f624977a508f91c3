extension OwnKey {
    /// What people are told of a setting. Help, errors and docs/configuration.md come from here.
    struct About {
        /// Stands for the value in help.
        var value: String
        /// What it is if nobody says, as it would be written or in words. Nil: nothing.
        var standard: String?
        var allowed: String
        var documentation: String

        init(_ value: String, _ standard: String?, allowed: String, _ documentation: String) {
            self.value = value
            self.standard = standard
            self.allowed = allowed
            self.documentation = documentation
        }
    }

    var about: About {
        switch self {
        case .dataDir:
            About("dir", "./martlet-data", allowed: "the path of a directory", "Where records, journal and metadata live.")
        case .listen:
            About(
                "host:port", "127.0.0.1:9092",
                allowed: "HOST:PORT, for instance 0.0.0.0:9092, or NAME://HOST:PORT for each of several listeners",
                "Where clients connect. Several listeners have names, SSL://HOST:PORT speaks TLS.")
        case .advertised:
            About(
                "host[:port]", "the listener's address, or the machine's name if that is 0.0.0.0",
                allowed: "HOST or HOST:PORT, for instance broker.example.com:9092, or NAME://HOST:PORT for each listener",
                "Where clients are told to connect.")
        case .adminListen:
            About(
                "host:port", "127.0.0.1:9095", allowed: "HOST:PORT, for instance 127.0.0.1:9095, or SSL://HOST:PORT for TLS",
                "Where the admin HTTP listens: health, metrics, status, the web console with records. What others can reach needs admin.token."
            )
        case .adminToken:
            About(
                "secret", nil, allowed: "one word of ASCII characters; `openssl rand -hex 32` makes one",
                "What requests to the admin HTTP must bring for more than health: Authorization: Bearer SECRET.")
        case .adminTokenFile:
            About(
                "file", nil, allowed: "the path of a file",
                "The file that holds admin.token. Better than the flag, whose value everybody on the machine can see. May change while the node runs."
            )
        case .adminSecurity:
            About("how", nil, allowed: "open, or nothing", "With `open` others may reach the admin HTTP without a token or a certificate.")
        case .consoleListener:
            About(
                "name", "one where clients log in, or else one that is no more closed than the admin HTTP",
                allowed: "the name of a listener, or off",
                "The listener through which the web console asks the cluster, as a client does. "
                    + "If you name one without logins, whoever has `admin.token` may make changes in the console, as `User:ANONYMOUS`. "
                    + "With `off` there is no console.")
        case .consoleCA:
            About(
                "file", "tls.ca, or else what the system trusts", allowed: "the path of a PEM file",
                "The CAs that issue the certificates of the web console's listener.")
        case .peers:
            About(
                "id@host:port,...", "this node alone",
                allowed: "NODE@HOST:PORT for every node, separated by commas, for instance 1@host1:9094,2@host2:9094,3@host3:9094",
                "The nodes that form the cluster, the same list on each.")
        case .peerListen:
            About(
                "host:port", "this node's address in peers", allowed: "HOST:PORT, for instance 0.0.0.0:9094",
                "Where the other nodes connect.")
        case .peerAdvertised:
            About(
                "host:port", "this node's address in peers, or else peer-listen", allowed: "HOST:PORT, for instance node4.example.com:9094",
                "Where the other nodes are told to connect.")
        case .peerSecurity:
            About(
                "how", "tls; without a certificate plaintext, on one machine alone", allowed: "tls or plaintext",
                "How nodes speak with each other; tls shows certificates on both sides.")
        case .tlsCertificate:
            About("file", nil, allowed: "the path of a PEM file", "This node's certificate for TLS; read again when it changes.")
        case .tlsKey:
            About("file", "in the same file", allowed: "the path of a PEM file", "The certificate's private key.")
        case .tlsCA:
            About("file", nil, allowed: "the path of a PEM file", "The CAs whose certificates clients and other nodes may show.")
        case .tlsPrincipal:
            About(
                "name", "subject", allowed: TLSOptions.ClientName.allCases.map(\.rawValue).joined(separator: ", "),
                "Which name of a client's certificate says who the client is.")
        case .archive:
            About(
                "s3://...", nil, allowed: "s3://BUCKET or s3://BUCKET/PREFIX, the same on every node",
                "A store that speaks S3, where topics with remote.storage.enable=true have their records. Credentials are those of S3's tools: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or ~/.aws/credentials."
            )
        case .archiveEndpoint:
            About(
                "url", "AWS_ENDPOINT_URL, or else Amazon's own", allowed: "https://HOST:PORT, for instance http://127.0.0.1:8333",
                "Where the archive is asked: the S3 port of SeaweedFS, MinIO or another.")
        case .archiveRegion: About("name", "AWS_REGION, or else us-east-1", allowed: "a name like eu-central-1", "The archive's region.")
        case .queueBroker:
            About(
                "host:port", nil, allowed: "HOST:PORT, for instance 127.0.0.1:17777",
                "A broker of SeaweedMQ, where topics with seaweedmq.topic are published, too.")
        case .queueFiler:
            About("host:port", nil, allowed: "HOST:PORT, for instance 127.0.0.1:8888", "The HTTP port of the filer behind that broker.")
        case .cores:
            About(
                "number", "one for each processor that this process may use, at most 8", allowed: "1 to 256", "Event loops, each a thread.")
        case .featureLevelMax:
            About(
                "level", "the newest that this release knows", allowed: "a number, not below the level that the cluster has",
                "Holds the cluster's feature level at this one or below, so that nodes can go back to an older release.")
        case .logLevel:
            About("level", "info", allowed: "debug, info, warning or error", "The least important lines that are logged.")
        case .logFormat:
            About("format", "text", allowed: "text or json", "How lines are logged.")
        }
    }
}
