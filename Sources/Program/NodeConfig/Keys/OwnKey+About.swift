import Environment

extension OwnKey {
    /// The documentation of a setting. The help, error messages and docs/reference/configuration.md are generated from it.
    package struct About {
        /// The placeholder for the value in the help.
        package var value: String
        /// The default, as a literal value or a description. Nil if there is none.
        package var standard: String?
        var allowed: String
        package var documentation: String

        init(_ value: String, _ standard: String?, allowed: String, _ documentation: String) {
            self.value = value
            self.standard = standard
            self.allowed = allowed
            self.documentation = documentation
        }
    }

    package var about: About {
        switch self {
        case .dataDir:
            About(
                "dir", NodeDefaults.dataDirectory, allowed: "the path of a directory",
                "The directory for records, the journal and metadata.")
        case .listen:
            About(
                "host:port", NodeDefaults.clientAddress,
                allowed: "HOST:PORT, for instance 0.0.0.0:9092, or NAME://HOST:PORT for each of several listeners",
                "The listeners for clients. If there are several, each needs a name. SSL://HOST:PORT uses TLS. With port 0 the system chooses one."
            )
        case .advertised:
            About(
                "host[:port]", "the listener's address, or the machine's name if that is 0.0.0.0",
                allowed: "HOST or HOST:PORT, for instance broker.example.com:9092, or NAME://HOST:PORT for each listener",
                "The address that the node advertises to clients. To change it on a running node, use martlet cluster configure.")
        case .adminListen:
            About(
                "host:port", NodeDefaults.adminAddress, allowed: "HOST:PORT, for instance 127.0.0.1:9095, or SSL://HOST:PORT for TLS",
                "The admin HTTP port: health, metrics, status, and the web console, which shows records. An address that other machines can reach needs admin.token."
            )
        case .adminToken:
            About(
                "secret", nil, allowed: "one word of ASCII characters; `openssl rand -hex 32` generates one",
                "The token that requests to the admin port must present, except for health checks: Authorization: Bearer SECRET.")
        case .adminTokenFile:
            About(
                "file", nil, allowed: "the path of a file",
                "The file that holds admin.token. Safer than the flag, whose value every user on the machine can see. The file may change while the node runs."
            )
        case .adminSecurity:
            About(
                "how", nil, allowed: "open, open-metrics, or unset",
                "With `open`, other machines may use the admin port without a token or a certificate. With `open-metrics`, only /metrics needs no token."
            )
        case .consoleListener:
            About(
                "name", "a SASL listener, or else one that is no more restricted than the admin port",
                allowed: "the name of a listener, or off",
                "The listener through which the web console connects to the cluster as a client. "
                    + "If you name a listener without SASL authentication, anyone who has `admin.token` can make changes in the console, as `User:ANONYMOUS`. "
                    + "`off` disables the console.")
        case .consoleCA:
            About(
                "file", "tls.ca, or else the system's trusted CAs", allowed: "the path of a PEM file",
                "The CAs that issue the certificates of the web console's listener.")
        case .registryListen:
            About(
                "host:port", nil, allowed: "HOST:PORT, for instance 127.0.0.1:8081, or off",
                "Turns the built-in schema registry on, and serves its REST API at this address.")
        case .registryListener:
            About(
                "name", nil, allowed: "the name of a client listener",
                "The client listener whose TLS and authentication the schema registry uses. By default it is the most secure one.")
        case .registryURL:
            About(
                "url", nil, allowed: "http://HOST:PORT or https://HOST:PORT, optionally with a path",
                "An outside schema registry with which the web console decodes records, in place of the built-in one.")
        case .registryUser:
            About("name", nil, allowed: "a user name or an API key", "The user for HTTP basic authentication to the schema registry.")
        case .registryPasswordFile:
            About(
                "file", nil, allowed: "the path of a file",
                "The file whose first line is the password for the schema registry. The file may change while the node runs.")
        case .registryCA:
            About(
                "file", "the system's trusted CAs", allowed: "the path of a PEM file",
                "The CAs that issue the schema registry's certificate.")
        case .peers:
            About(
                "id@host:port,...", "this node alone",
                allowed: "NODE@HOST:PORT for every node, separated by commas, for instance 1@host1:9094,2@host2:9094,3@host3:9094",
                "The nodes that form the cluster. Use the same list on every node.")
        case .peerListen:
            About(
                "host:port", "this node's address in peers", allowed: "HOST:PORT, for instance 0.0.0.0:9094",
                "The listener for connections from other nodes.")
        case .peerAdvertised:
            About(
                "host:port", "this node's address in peers, or else peer-listen", allowed: "HOST:PORT, for instance node4.example.com:9094",
                "The address that the node advertises to other nodes.")
        case .peerSecurity:
            About(
                "how", "tls; plaintext if there is no certificate and all nodes are on one machine", allowed: "tls or plaintext",
                "The security protocol between nodes. tls means mutual TLS.")
        case .tlsCertificate:
            About("file", nil, allowed: "the path of a PEM file", "This node's TLS certificate. It is reloaded when the file changes.")
        case .tlsKey:
            About("file", "in the same file", allowed: "the path of a PEM file", "The certificate's private key.")
        case .tlsCA:
            About(
                "file", nil, allowed: "the path of a PEM file", "The CAs that are trusted for the certificates of clients and other nodes.")
        case .tlsPrincipal:
            About(
                "name", "subject", allowed: TLSOptions.ClientName.allCases.map(\.rawValue).joined(separator: ", "),
                "The name in a client's certificate that becomes its principal.")
        case .firstUserName:
            About(
                "name", nil, allowed: "a user name of up to 1024 bytes, without the prefix User:",
                "A SCRAM user that the node creates at its start if the cluster has no user yet. List it in super.users to make it the administrator."
            )
        case .firstUserPasswordFile:
            About("file", nil, allowed: "the path of a file", "The file whose first line is the password of first-user.name.")
        case .archive:
            About(
                "s3://...", nil, allowed: "s3://BUCKET or s3://BUCKET/PREFIX, the same on every node",
                "The S3-compatible object store for tiered storage, used by topics with remote.storage.enable=true."
            )
        case .archiveEndpoint:
            About(
                "url", "AWS_ENDPOINT_URL, or else Amazon S3", allowed: "https://HOST:PORT, for instance http://127.0.0.1:8333",
                "The archive's S3 endpoint, for example that of SeaweedFS or MinIO.")
        case .archiveRegion: About("name", "AWS_REGION, or else us-east-1", allowed: "a name like eu-central-1", "The archive's region.")
        case .archiveCredentials:
            About(
                "source", "keys", allowed: "keys, web-identity, container or instance",
                "Where the archive's credentials come from. keys: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or ~/.aws/credentials. The others are the roles of AWS's SDKs."
            )
        case .archiveEncryption:
            About("kind", "the bucket's own", allowed: "AES256, aws:kms or aws:kms:dsse", "The server-side encryption of uploaded objects.")
        case .archiveKMSKey:
            About("key", "the store's own", allowed: "the id or ARN of a key", "The KMS key for archive.encryption=aws:kms.")
        case .archiveAddressing:
            About(
                "style", nil, allowed: "auto, virtual or path",
                "Whether requests name the bucket in the host (virtual) or in the path. Default: addressing_style in ~/.aws/config, or else "
                    + "auto, which is virtual only for Amazon S3.")
        case .archiveProxy:
            About("url", nil, allowed: "http://HOST:PORT or http://USER:PASSWORD@HOST:PORT", "An HTTP proxy for the archive and for STS.")
        case .queueBroker:
            About(
                "host:port,...", nil, allowed: "HOST:PORT, or SSL://HOST:PORT for TLS; several are separated by commas",
                "Brokers of one SeaweedMQ cluster, tried in turn. Topics that set seaweedmq.topic are also published to that cluster.")
        case .queueFiler:
            About(
                "host:port,...", nil, allowed: "HOST:PORT, or https://HOST:PORT for TLS; several are separated by commas",
                "The HTTP addresses of that cluster's filers, tried in turn.")
        case .queueCA:
            About(
                "file", "the system's trusted CAs", allowed: "the path of a PEM file",
                "The CAs that issue the certificates of SeaweedMQ's brokers and filers.")
        case .queueCertificate:
            About(
                "file", nil, allowed: "the path of a PEM file",
                "The client certificate for SeaweedMQ's brokers and filers. It is reloaded when the file changes.")
        case .queueKey:
            About(
                "file", "in the same file", allowed: "the path of a PEM file",
                "The private key of seaweedmq.tls.certificate.")
        case .queueVerifyHostName:
            About(
                "boolean", "true", allowed: "true or false",
                "Whether a broker's or filer's certificate must name its host. If false, any certificate from seaweedmq.tls.ca is accepted."
            )
        case .queueSigningKeyFile:
            About(
                "file", nil, allowed: "the path of a file",
                "The file whose first line is the key of jwt.filer_signing.read in SeaweedFS's security.toml. It may change while the node runs."
            )
        case .cores:
            About(
                "number", "one for each processor that this process may use, at most 8", allowed: "1 to 256",
                "The number of event loops. They share one thread until it is busy.")
        case .leaderReturnDelay:
            About(
                "milliseconds", "0", allowed: "0 to 3600000",
                "How long a restarted node waits for its leaderships. If restarts change IP addresses, set it above the clients' DNS cache time, on all nodes."
            )
        case .featureLevelMax:
            About(
                "level", "the newest that this release supports", allowed: "a number, not below the cluster's current level",
                "Keeps the cluster's feature level at or below this value, so that nodes can be downgraded to an older release.")
        case .acceptDataLoss:
            About(
                "boolean", "false", allowed: "true or false",
                "Start although acknowledged data is damaged or missing and no other node can repair it. Use it for one start only.")
        case .joinOnly:
            About(
                "boolean", "false", allowed: "true or false",
                "With an empty data directory, wait for an existing cluster and never bootstrap one. Set it once the cluster exists.")
        case .expectedNodes:
            About(
                "number", "the nodes in peers", allowed: "1 or more",
                "Bootstrap a cluster only once this many nodes have connected, including those outside peers. One of them may have the "
                    + "data of an existing cluster.")
        case .ephemeral:
            About(
                "boolean", "false", allowed: "true or false",
                "For tests: keep the data in unnamed temporary files, which vanish when the node stops or is killed.")
        case .readyFile:
            About(
                "file", nil, allowed: "the path of a file, or - for standard output",
                "Where the node writes its addresses and ports, as one line of JSON, once it serves clients.")
        case .logLevel:
            About("level", "info", allowed: "debug, info, warning or error", "The lowest severity that is logged.")
        case .logFormat:
            About("format", "text", allowed: "text or json", "The format of log lines.")
        }
    }
}
