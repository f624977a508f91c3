import ClusterMetadata
import Environment

// A new setting is one declaration here. `scripts/generate/setting-tables` then adds it to `allCases` and to the flags of `martlet serve`.

extension OwnKey {
    package static let dataDir = Self(
        "data-dir", .directory, kafka: [BrokerConfigs.logDirs.name, BrokerConfigs.logDir.name], standard: NodeDefaults.dataDirectory,
        allowed: "the path of a directory",
        "The directory for records, the journal and metadata.")
    package static let listen = Self(
        "listen", .text("host:port"), kafka: [BrokerConfigs.listeners.name], standard: NodeDefaults.clientAddress,
        allowed: "HOST:PORT, for instance 0.0.0.0:9092, or NAME://HOST:PORT for each of several listeners",
        "The listeners for clients. If there are several, each needs a name. SSL://HOST:PORT uses TLS. With port 0 the system chooses one.")
    package static let advertised = Self(
        "advertised", .text("host[:port]"), [.live], kafka: [BrokerConfigs.advertisedListeners.name],
        standard: "the listener's address, or the machine's name if that is 0.0.0.0",
        allowed: "HOST or HOST:PORT, for instance broker.example.com:9092, or NAME://HOST:PORT for each listener",
        "The address that the node advertises to clients. To change it on a running node, use martlet cluster configure.")
    package static let adminListen = Self(
        "admin-listen", .text("host:port"), standard: NodeDefaults.adminAddress,
        allowed: "HOST:PORT, for instance 127.0.0.1:9095, or SSL://HOST:PORT for TLS",
        "The admin HTTP port: health, metrics, status, and the web console, which shows records. An address that other machines can reach needs admin.token."
    )
    package static let adminToken = Self(
        "admin.token", .text("secret"), standard: "none; with authentication or ACLs, generated in the data directory",
        allowed: "one word of ASCII characters; `openssl rand -hex 32` generates one",
        "The token that requests to the admin port must present, except for health checks: Authorization: Bearer SECRET.")
    package static let adminTokenFile = Self(
        "admin.token-file", .file, allowed: "the path of a file",
        "The file that holds admin.token. Safer than the flag, whose value is in the process list until the node hides it. The file may change while the node runs."
    )
    package static let adminSecurity = Self(
        "admin.security", .text("how"), allowed: "open, open-metrics, open-console, or unset",
        "With `open`, other machines may use the admin port without a token or a certificate. With `open-metrics`, only /metrics needs no token. "
            + "With `open-console`, neither does the web console: unless a listener has SASL, anyone can read and make changes there as `User:ANONYMOUS`."
    )
    package static let consoleListener = Self(
        "console.listener", .text("name"), [.shared],
        standard: "a SASL listener, or else one that is no more restricted than the admin port",
        allowed: "the name of a listener, or off",
        "The listener through which the web console connects to the cluster as a client. "
            + "If you name a listener without SASL authentication, anyone who has `admin.token` can make changes in the console, as `User:ANONYMOUS`. "
            + "`off` disables the console.")
    package static let consoleCA = Self(
        "console.ca", .file, standard: "tls.ca, or else the system's trusted CAs", allowed: "the path of a PEM file",
        "The CAs that issue the certificates of the web console's listener.")
    package static let registryListen = Self(
        "schema-registry.listen", .text("host:port"), [.shared], allowed: "HOST:PORT, for instance 127.0.0.1:8081, or off",
        "Turns the built-in schema registry on, and serves its REST API at this address.")
    package static let registryListener = Self(
        "schema-registry.listener", .text("name"), [.shared], allowed: "the name of a client listener",
        "The client listener whose TLS and authentication the schema registry uses. By default it is the most secure one.")
    package static let registryURL = Self(
        "console.schema-registry.url", .text("url"), [.shared], allowed: "http://HOST:PORT or https://HOST:PORT, optionally with a path",
        "An outside schema registry with which the web console decodes records, in place of the built-in one.")
    package static let registryUser = Self(
        "console.schema-registry.user", .text("name"), [.shared], allowed: "a user name or an API key",
        "The user for HTTP basic authentication to the schema registry.")
    package static let registryPasswordFile = Self(
        "console.schema-registry.password-file", .file, [.shared], allowed: "the path of a file",
        "The file whose first line is the password for the schema registry. The file may change while the node runs.")
    package static let registryCA = Self(
        "console.schema-registry.ca", .file, [.shared], standard: "the system's trusted CAs", allowed: "the path of a PEM file",
        "The CAs that issue the schema registry's certificate.")
    package static let peers = Self(
        "peers", .text("id@host:port,..."), kafka: [KafkaQuorum.voters], standard: "this node alone",
        allowed: "NODE@HOST:PORT for every node, separated by commas, for instance 1@host1:9094,2@host2:9094,3@host3:9094",
        "The nodes that form the cluster. Use the same list on every node.")
    package static let peerListen = Self(
        "peer-listen", .text("host:port"), standard: "this node's address in peers", allowed: "HOST:PORT, for instance 0.0.0.0:9094",
        "The listener for connections from other nodes.")
    package static let peerAdvertised = Self(
        "peer-advertised", .text("host:port"), standard: "this node's address in peers, or else peer-listen",
        allowed: "HOST:PORT, for instance node4.example.com:9094",
        "The address that the node advertises to other nodes.")
    package static let peerSecurity = Self(
        "peer-security", .text("how"), [.shared], standard: "tls; plaintext on one machine without a certificate, authentication and ACLs",
        allowed: "tls or plaintext",
        "The security protocol between nodes. tls means mutual TLS.")
    package static let tlsCertificate = Self(
        "tls.certificate", .file, kafka: [BrokerConfigs.sslKeystoreLocation.name], allowed: "the path of a PEM file",
        "This node's TLS certificate. It is reloaded when the file changes.")
    package static let tlsKey = Self(
        "tls.key", .file, [.shared], standard: "in the same file", allowed: "the path of a PEM file", "The certificate's private key.")
    package static let tlsCA = Self(
        "tls.ca", .file, kafka: [BrokerConfigs.sslTruststoreLocation.name], allowed: "the path of a PEM file",
        "The CAs that are trusted for the certificates of clients and other nodes.")
    package static let tlsCRL = Self(
        "tls.crl", .file, [.shared], allowed: "the path of a PEM or DER file",
        "Certificate revocation lists for clients and other nodes. They are reloaded when the file changes.")
    package static let tlsPrincipal = Self(
        "tls.principal", .text("name"), [.shared], standard: "subject",
        allowed: TLSOptions.ClientName.allCases.map(\.rawValue).joined(separator: ", "),
        "The name in a client's certificate that becomes its principal.")
    package static let firstUserName = Self(
        "first-user.name", .text("name"), allowed: "a user name of up to 1024 bytes, without the prefix User:",
        "A SCRAM user that the node creates at its start if the cluster has no user yet. List it in super.users to make it the administrator."
    )
    package static let firstUserPasswordFile = Self(
        "first-user.password-file", .file, allowed: "the path of a file", "The file whose first line is the password of first-user.name.")
    package static let archive = Self(
        "archive", .text("s3://..."), [.shared], allowed: "s3://BUCKET or s3://BUCKET/PREFIX, the same on every node",
        "The S3-compatible object store for tiered storage, used by topics with remote.storage.enable=true.")
    package static let archiveEndpoint = Self(
        "archive.endpoint", .text("url"), [.shared], standard: "AWS_ENDPOINT_URL, or else Amazon S3",
        allowed: "https://HOST:PORT, for instance http://127.0.0.1:8333",
        "The archive's S3 endpoint, for example that of SeaweedFS or MinIO.")
    package static let archiveRegion = Self(
        "archive.region", .text("name"), [.shared], standard: "AWS_REGION, or else us-east-1", allowed: "a name like eu-central-1",
        "The archive's region.")
    package static let archiveAddressing = Self(
        "archive.addressing", .text("style"), [.shared], allowed: "auto, virtual or path",
        "Whether requests name the bucket in the host (virtual) or in the path. Default: addressing_style in ~/.aws/config, or else "
            + "auto, which is virtual only for Amazon S3.")
    package static let archiveCredentials = Self(
        "archive.credentials", .text("source"), [.shared], standard: "keys", allowed: "keys, web-identity, container or instance",
        "Where the archive's credentials come from. keys: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or ~/.aws/credentials. The others are the roles of AWS's SDKs."
    )
    package static let archiveEncryption = Self(
        "archive.encryption", .text("kind"), [.shared], standard: "the bucket's own", allowed: "AES256, aws:kms or aws:kms:dsse",
        "The server-side encryption of uploaded objects.")
    package static let archiveKMSKey = Self(
        "archive.kms-key", .text("key"), [.shared], standard: "the store's own", allowed: "the id or ARN of a key",
        "The KMS key for archive.encryption=aws:kms.")
    package static let archiveProxy = Self(
        "archive.proxy", .text("url"), [.shared], allowed: "http://HOST:PORT or http://USER:PASSWORD@HOST:PORT",
        "An HTTP proxy for the archive and for STS.")
    package static let queueBroker = Self(
        "seaweedmq.broker", .text("host:port,..."), [.shared],
        allowed: "HOST:PORT, or SSL://HOST:PORT for TLS; several are separated by commas",
        "Brokers of one SeaweedMQ cluster, tried in turn. Topics that set seaweedmq.topic are also published to that cluster.")
    package static let queueFiler = Self(
        "seaweedmq.filer", .text("host:port,..."), [.shared],
        allowed: "HOST:PORT, or https://HOST:PORT for TLS; several are separated by commas",
        "The HTTP addresses of that cluster's filers, tried in turn.")
    package static let queueCA = Self(
        "seaweedmq.tls.ca", .file, [.shared], standard: "the system's trusted CAs", allowed: "the path of a PEM file",
        "The CAs that issue the certificates of SeaweedMQ's brokers and filers.")
    package static let queueCertificate = Self(
        "seaweedmq.tls.certificate", .file, [.shared], allowed: "the path of a PEM file",
        "The client certificate for SeaweedMQ's brokers and filers. It is reloaded when the file changes.")
    package static let queueKey = Self(
        "seaweedmq.tls.key", .file, [.shared], standard: "in the same file", allowed: "the path of a PEM file",
        "The private key of seaweedmq.tls.certificate.")
    package static let queueVerifyHostName = Self(
        "seaweedmq.tls.verify-host-name", .boolean, [.shared], standard: "true", allowed: "true or false",
        "Whether a broker's or filer's certificate must name its host. If false, any certificate from seaweedmq.tls.ca is accepted.")
    package static let queueSigningKeyFile = Self(
        "seaweedmq.signing-key-file", .file, [.shared], allowed: "the path of a file",
        "The file whose first line is the key of jwt.filer_signing.read in SeaweedFS's security.toml. It may change while the node runs.")
    package static let cores = Self(
        "cores", .int("number"), standard: "one for each processor that this process may use, at most 8", allowed: "1 to 256",
        "The number of event loops. They share one thread until it is busy.")
    package static let leaderReturnDelay = Self(
        "leader-return-delay-ms", .int("milliseconds"), [.shared], standard: "0", allowed: "0 to 3600000",
        "How long a restarted node waits for its leaderships. If restarts change IP addresses, set it above the clients' DNS cache time, on all nodes."
    )
    package static let featureLevelMax = Self(
        "feature-level-max", .int("level"), [.shared], standard: "the newest that this release supports",
        allowed: "19 or more, and not below the cluster's current level",
        "Keeps the cluster's feature level at or below this value, so that nodes can be rolled back to the last release.")
    package static let ephemeral = Self(
        "ephemeral", .flag, standard: "false", allowed: "true or false",
        "For tests: keep the data in unnamed temporary files, which vanish when the node stops or is killed.")
    package static let acceptDataLoss = Self(
        "accept-data-loss", .flag, standard: "false", allowed: "true or false",
        "Give up acknowledged data that is damaged, missing or impossible to apply, if no other node can repair it. Use it for one start.")
    package static let acceptRevocationLists = Self(
        "accept-revocation-lists", .flag, standard: "false", allowed: "true or false",
        "Forget the saved revocation lists, and use tls.crl as it is, even if it is older or revokes most nodes. It counts only if the previous start did not have it."
    )
    package static let joinOnly = Self(
        "join-only", .flag, standard: "true with peers or peer-listen, except in place of a Kafka image", allowed: "true or false",
        "With an empty data directory, wait for an existing cluster or for martlet cluster init. If false, empty peers bootstrap one "
            + "by themselves, even if an unreachable node outside peers has the data of another.")
    package static let expectedNodes = Self(
        "expected-nodes", .int("number"), standard: "the nodes in peers", allowed: "1 or more",
        "Bootstrap a cluster only once this many nodes have connected, including those outside peers. One of them may have the "
            + "data of an existing cluster.")
    package static let readyFile = Self(
        "ready-file", .file, allowed: "the path of a file, or - for standard output",
        "Where the node writes its addresses and ports, as one line of JSON, once it serves clients.")
    package static let logLevel = Self(
        "log-level", .text("level"), standard: "info", allowed: "debug, info, warning or error", "The lowest severity that is logged.")
    package static let logFormat = Self(
        "log-format", .text("format"), standard: "text", allowed: "text or json", "The format of log lines.")
    package static let auditEvents = Self(
        "audit.events", .text("kinds"), standard: "change", allowed: "none, or a list of change, authentication and denial",
        "The kinds of events in the audit log, which has one line of JSON for each.")
    package static let auditFile = Self(
        "audit.file", .file, standard: "standard error, with the node's log", allowed: "the path of a file",
        "The file to which the audit log is appended. It may be renamed or deleted while the node runs.")
}
