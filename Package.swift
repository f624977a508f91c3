// swift-tools-version: 6.2
import PackageDescription

// MARTLET_STRICT=1 (set by scripts/check and CI) turns every warning of ours into an error.
let strict = Context.environment["MARTLET_STRICT"] == "1"

let settings: [SwiftSetting] =
    [
        .enableUpcomingFeature("ExistentialAny"),
        .enableUpcomingFeature("InternalImportsByDefault"),
    ] + (strict ? [.treatAllWarnings(as: .error)] : [])

// Optimising commands and tests would take minutes of the first build. What is to be quick belongs in a module below them.
// The second flag keeps the compiler from type-checking each of these modules twice: once for its interface and once for its code.
let settingsUnoptimised = settings + [.unsafeFlags(["-Onone", "-no-emit-module-separately-wmo"])]

// For administration that runs inside a node. Without any optimisation, a large request would delay the Raft groups of its core.
let settingsSmall = settings + [.unsafeFlags(["-Osize"], .when(configuration: .release))]

let algorithms: Target.Dependency = .product(name: "Algorithms", package: "swift-algorithms")
let argumentParser: Target.Dependency = .product(name: "ArgumentParser", package: "swift-argument-parser")
let bytes: Target.Dependency = .product(name: "NIOCore", package: "swift-nio")
let deque: Target.Dependency = .product(name: "DequeModule", package: "swift-collections")
let hashTrees: Target.Dependency = .product(name: "HashTreeCollections", package: "swift-collections")
let httpClient: Target.Dependency = .product(name: "AsyncHTTPClient", package: "async-http-client")
let logging: Target.Dependency = .product(name: "Logging", package: "swift-log")
let metrics: Target.Dependency = .product(name: "Metrics", package: "swift-metrics")
let nioEmbedded: Target.Dependency = .product(name: "NIOEmbedded", package: "swift-nio")
let nioHPACK: Target.Dependency = .product(name: "NIOHPACK", package: "swift-nio-http2")
let nioHTTP1: Target.Dependency = .product(name: "NIOHTTP1", package: "swift-nio")
let nioHTTP2: Target.Dependency = .product(name: "NIOHTTP2", package: "swift-nio-http2")
let nioPosix: Target.Dependency = .product(name: "NIOPosix", package: "swift-nio")
let nioSSL: Target.Dependency = .product(name: "NIOSSL", package: "swift-nio-ssl")
let nioTLS: Target.Dependency = .product(name: "NIOTLS", package: "swift-nio")
let protobuf: Target.Dependency = .product(name: "SwiftProtobuf", package: "swift-protobuf")
let yaml: Target.Dependency = .product(name: "Yams", package: "Yams")

func module(
    _ name: String, _ dependencies: [Target.Dependency] = [], path: String? = nil, exclude: [String] = [],
    flags: [SwiftSetting] = settings
) -> Target {
    .target(name: name, dependencies: dependencies, path: path, exclude: exclude, swiftSettings: flags)
}

func executable(_ name: String, _ dependencies: [Target.Dependency], path: String? = nil, flags: [SwiftSetting] = settings)
    -> Target
{
    .executableTarget(name: name, dependencies: dependencies, path: path, swiftSettings: flags)
}

func tests(_ name: String, _ dependencies: [Target.Dependency], exclude: [String] = []) -> Target {
    .testTarget(name: name, dependencies: dependencies, exclude: exclude, swiftSettings: settingsUnoptimised)
}

// Lowest first: a target may depend only on targets above it (ARCHITECTURE.md).
let package = Package(
    name: "martlet",
    products: [
        .executable(name: "martlet", targets: ["martlet"]),
        .executable(name: "martlet-simulator", targets: ["martlet-simulator"]),
        .library(name: "KafkaClient", targets: ["KafkaClient"]),
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
        .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.37.6"),
        .package(url: "https://github.com/apple/swift-nio-http2", from: "1.46.0"),
        .package(url: "https://github.com/apple/swift-protobuf", from: "1.39.0", traits: []),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
        .package(url: "https://github.com/apple/swift-metrics", from: "2.13.0"),
        .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
        .package(url: "https://github.com/apple/swift-algorithms", from: "1.2.1"),
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
        .package(url: "https://github.com/jpsim/Yams", from: "6.2.2"),
        .package(url: "https://github.com/swift-server/async-http-client", from: "1.37.0"),
    ],
    targets: [
        // C
        .target(name: "CChecksums", cSettings: [.unsafeFlags(["-O2"])]),
        .target(name: "CConsoleFiles", exclude: ["web", "tsconfig.json"], cSettings: [.headerSearchPath("web")]),
        .target(name: "CProfiler", cSettings: [.define("_GNU_SOURCE"), .unsafeFlags(["-O2", "-fno-omit-frame-pointer"])]),
        .systemLibrary(name: "CLinuxFiles"),
        .systemLibrary(name: "CLinuxEvents"),
        .systemLibrary(name: "CZlib", pkgConfig: "zlib", providers: [.apt(["zlib1g-dev"])]),
        .systemLibrary(name: "CSnappy", providers: [.apt(["libsnappy-dev"])]),
        .systemLibrary(name: "CLZ4", pkgConfig: "liblz4", providers: [.apt(["liblz4-dev"])]),
        .systemLibrary(name: "CZstd", pkgConfig: "libzstd", providers: [.apt(["libzstd-dev"])]),
        .systemLibrary(name: "CPCRE2", pkgConfig: "libpcre2-8", providers: [.apt(["libpcre2-dev"])]),
        .systemLibrary(name: "CExpat", pkgConfig: "expat", providers: [.apt(["libexpat1-dev"])]),
        .systemLibrary(name: "COpenSSL", pkgConfig: "libcrypto", providers: [.apt(["libssl-dev"])]),

        // Environment and protocol
        module("Environment", [bytes]),
        module("DisplayText", ["Environment"]),
        module("RegularExpressions", ["CPCRE2"]),
        module("PrometheusText", ["Environment", bytes]),
        module("KafkaProtocol", [bytes]),
        module("KafkaMessages", ["KafkaProtocol", bytes]),
        module("AdminProtocol", ["KafkaProtocol", "KafkaMessages", bytes]),
        module("KafkaRecords", ["KafkaProtocol", "CChecksums", "CZlib", "CSnappy", "CLZ4", "CZstd", bytes]),

        module("Authentication", ["Environment", "COpenSSL"]),
        module("Authorization", ["KafkaProtocol", hashTrees, algorithms]),
        module("Quotas", ["Environment", "KafkaProtocol", hashTrees]),
        module("ClusterHealth", ["Environment"]),
        module("GroupAssignment"),
        module("ShareDelivery", ["Environment", "KafkaProtocol", bytes]),
        module("RecordFormats", ["RegularExpressions", protobuf]),

        // Replication
        module("Raft", ["Environment", bytes, algorithms]),
        module("Journal", ["Environment", "Raft", "CChecksums", bytes, algorithms]),
        module("RecordLog", ["Environment", "KafkaProtocol", "KafkaRecords", "CChecksums", bytes, algorithms]),
        module("ArchiveFormat", ["Environment", "KafkaRecords", "RecordLog", "CChecksums", bytes, algorithms]),
        module("Replication", ["Environment", "Raft", "Journal", bytes, deque]),
        module("PeerProtocol", ["Environment", "KafkaProtocol", "Raft", "Replication", bytes]),
        module("Coordination", ["Environment", "KafkaProtocol", "Raft", "Replication", "CChecksums", bytes, deque]),
        module(
            "ClusterMetadata",
            [
                "Environment", "KafkaProtocol", "Authentication", "Authorization", "Quotas", "Raft", "RecordLog", "Replication",
                "Coordination", "CChecksums", "ArchiveFormat", bytes, hashTrees, deque,
            ]),
        module(
            "GroupCoordinator",
            ["Environment", "KafkaProtocol", "KafkaMessages", "Replication", "Coordination", "GroupAssignment", bytes, deque, algorithms]),
        module("TransactionCoordinator", ["Environment", "KafkaProtocol", "Replication", "Coordination", bytes]),
        module(
            "Storage",
            [
                "Environment", "KafkaProtocol", "KafkaRecords", "RecordLog", "Raft", "Replication", "ArchiveFormat", "ShareDelivery", bytes,
                deque, algorithms,
            ]),
        module(
            "SchemaRegistry",
            [
                "Environment", "KafkaProtocol", "KafkaRecords", "RecordFormats", "Authorization", "ClusterMetadata", "COpenSSL", bytes,
                hashTrees,
            ]),
        module(
            "PeerCalls",
            [
                "Environment", "KafkaProtocol", "KafkaMessages", "Raft", "RecordLog", "Replication", "Coordination", "ClusterMetadata",
                "TransactionCoordinator", "Storage", "ShareDelivery", bytes,
            ]),

        // The node and its clients
        module(
            "TieredStorage",
            [
                "Environment", "KafkaMessages", "KafkaRecords", "Raft", "RecordLog", "ArchiveFormat", "Replication", "Storage", bytes,
                deque, algorithms,
            ]),
        module(
            "Gateway",
            [
                "ClusterHealth", "Environment", "KafkaProtocol", "KafkaMessages", "KafkaRecords", "Authentication", "Authorization",
                "Quotas", "Raft", "Replication", "Coordination", "ClusterMetadata", "GroupCoordinator", "TransactionCoordinator", "Storage",
                "ShareDelivery", "RecordLog", "PeerCalls", "RegularExpressions", "TieredStorage", "SchemaRegistry", "GroupAssignment",
                logging, "AdminProtocol", bytes,
                deque,
            ]),
        module(
            "AdminHandlers",
            [
                "ClusterHealth", "Environment", "KafkaProtocol", "KafkaMessages", "Authentication", "Authorization", "Quotas", "Raft",
                "Replication", "ClusterMetadata", "Storage", "TieredStorage", "Gateway", "PeerCalls", "SchemaRegistry", "Coordination",
                "AdminProtocol", bytes,
            ], flags: settingsSmall),
        module(
            "ArchiveRestore",
            [
                "Environment", "DisplayText", "KafkaProtocol", "RecordFormats", "RecordLog", "ArchiveFormat", "ClusterMetadata",
                "GroupCoordinator", bytes,
            ], flags: settingsUnoptimised),
        module("NetworkErrors", [bytes, nioPosix]),
        module("NameResolution", [bytes, nioPosix]),
        module(
            "Platform",
            [
                "Environment", "KafkaProtocol", "Replication", "PeerProtocol", "NetworkErrors", "CChecksums", "CLinuxFiles", logging, bytes,
                nioPosix, deque, "NameResolution", "CLinuxEvents",
            ]),
        module(
            "ClientListeners",
            [
                "Environment", "KafkaProtocol", "Authorization", "Storage", "Gateway", "NetworkErrors", "Platform", "CChecksums", bytes,
                nioPosix, deque,
            ]),
        module("TransportSecurity", ["Environment", "COpenSSL", bytes, nioSSL, nioTLS, deque]),
        module(
            "HTTPFetch",
            ["Environment", "NameResolution", "NetworkErrors", "TransportSecurity", bytes, nioPosix, nioHTTP1, nioSSL, httpClient]),
        module("ObjectStorage", ["Environment", "NetworkErrors", "CExpat", "COpenSSL", bytes, nioPosix, nioHTTP1, nioSSL, httpClient]),
        module(
            "SeaweedMQ",
            [
                "Environment", "NameResolution", "NetworkErrors", "HTTPFetch", "TransportSecurity", "COpenSSL", bytes, nioPosix, nioHTTP1,
                nioHTTP2, nioHPACK, protobuf, metrics,
            ],
            exclude: ["Messages/messages.proto"]),
        module(
            "Node",
            [
                "ClusterHealth", "Environment", "KafkaProtocol", "KafkaMessages", "KafkaRecords", "Authorization", "Raft", "Journal",
                "RecordLog", "Replication", "Coordination", "ClusterMetadata", "GroupCoordinator", "TransactionCoordinator", "Storage",
                "Gateway", "AdminHandlers", "PeerProtocol", "PeerCalls", "TieredStorage", "ArchiveFormat", "PrometheusText", bytes, deque,
                algorithms,
            ]),

        // Features
        module(
            "ShareGroups",
            [
                "Authorization", "ClusterMetadata", "Coordination", "Environment", "Gateway", "GroupCoordinator", "KafkaMessages",
                "KafkaProtocol", "KafkaRecords", "Node", "PeerCalls", "Raft", "RecordLog", "Replication", "ShareDelivery", "Storage",
                "PrometheusText", deque, bytes,
            ]),
        module(
            "RegistryService",
            [
                "ArchiveFormat", "ClusterMetadata", "Environment", "Gateway", "KafkaProtocol", "KafkaRecords", "Node", "PeerCalls", "Raft",
                "Replication", "SchemaRegistry", "Storage", "AdminProtocol", "KafkaMessages", bytes,
            ]),
        module(
            "ArchiveService",
            [
                "ArchiveFormat", "ClusterMetadata", "Coordination", "Environment", "Gateway", "GroupCoordinator", "KafkaProtocol", "Node",
                "PeerCalls", "Raft", "RecordLog", "Replication", "Storage", "TieredStorage", "TransactionCoordinator", deque,
                "AdminProtocol", "KafkaMessages", "Authorization", bytes,
            ]),
        module(
            "Publishing",
            [
                "ClusterMetadata", "Coordination", "Environment", "Gateway", "GroupCoordinator", "KafkaProtocol", "KafkaRecords", "Node",
                "RecordFormats", "SchemaRegistry", "Storage", bytes,
            ]),
        module(
            "Mirror",
            [
                "ClusterHealth", "Environment", "KafkaProtocol", "KafkaMessages", "KafkaRecords", "Authorization", "Quotas", "Raft",
                "RecordLog", "Replication", "Coordination", "ClusterMetadata", "GroupCoordinator", "Storage", "PeerCalls", "Gateway",
                "Node", "RecordFormats", "PrometheusText", "AdminProtocol", bytes, deque,
            ]),
        module(
            "MirrorLinks",
            [
                "Environment", "KafkaProtocol", "KafkaMessages", "Authorization", "Quotas", "Replication", "Coordination",
                "ClusterMetadata", "GroupCoordinator", "ShareDelivery", "PeerCalls", "Gateway", "Node", "Mirror", "Raft",
                "TransactionCoordinator", "DisplayText", "AdminProtocol", bytes, hashTrees,
            ], flags: settingsSmall),
        module("AllFeatures", ["ArchiveService", "Mirror", "MirrorLinks", "Node", "Publishing", "RegistryService", "ShareGroups"]),

        // What runs nodes, and their clients
        module(
            "AdminAPI",
            [
                "ClusterHealth", "Environment", "KafkaProtocol", "Raft", "Journal", "RecordLog", "Replication", "Coordination",
                "ClusterMetadata", "GroupCoordinator", "TransactionCoordinator", "Storage", "Quotas", "Gateway", "Node", "NetworkErrors",
                "Platform", "PeerCalls", "CConsoleFiles", "SchemaRegistry", "CProfiler", "KafkaRecords", "PrometheusText", logging, bytes,
                nioPosix, nioHTTP1, metrics,
            ], flags: settingsSmall),
        module("SimulatedDisk", ["Environment"]),
        module(
            "Simulator",
            [
                "AllFeatures", "ShareGroups", "ClusterHealth", "Environment", "Authorization", "Raft", "Journal", "RecordLog",
                "Replication", "Coordination", "ClusterMetadata", "GroupCoordinator", "TransactionCoordinator", "Storage", "Gateway",
                "Node", "KafkaProtocol", "ShareDelivery", "KafkaMessages", "KafkaRecords", "ArchiveFormat", "RecordFormats", "PeerCalls",
                "Mirror", "SimulatedDisk", "ArchiveRestore", "RegistryService", bytes,
            ], exclude: ["Mirrors/README.md"]),
        module(
            "KafkaClient",
            [
                "Environment", "KafkaProtocol", "KafkaMessages", "KafkaRecords", "Authentication", "Authorization", "Quotas",
                "NameResolution", "TransportSecurity", "AdminProtocol", bytes, nioPosix,
            ]),
        module(
            "Bench", ["Environment", "GroupAssignment", "KafkaClient", "KafkaProtocol", "KafkaMessages", "KafkaRecords", bytes, nioPosix]),
        module("Browsing", ["RecordFormats", "KafkaClient", "KafkaProtocol", "KafkaMessages", "KafkaRecords", bytes]),

        // The program
        module(
            "NodeConfig",
            [
                "Environment", "KafkaProtocol", "Authentication", "Authorization", "ClusterHealth", "Replication", "ClusterMetadata",
                "Gateway", "Platform", "TransportSecurity", "ObjectStorage", "SeaweedMQ", "Node", yaml,
            ], flags: settingsUnoptimised),
        module(
            "ClusterTools",
            [
                "Environment", "KafkaProtocol", "KafkaMessages", "KafkaRecords", "ClusterHealth", "ClusterMetadata", "Gateway",
                "GroupAssignment", "TransportSecurity", "KafkaClient", "Browsing", "NodeConfig", "AdminProtocol", bytes, nioPosix,
                "Authentication", "Authorization", "Quotas", "HTTPFetch", "RecordFormats", "RecordLog", "GroupCoordinator", "ObjectStorage",
                "NameResolution", "ArchiveFormat", "DisplayText", "Platform", "ArchiveRestore", "PeerCalls", nioHTTP1,
            ], flags: settingsUnoptimised),
        module(
            "WebConsole",
            [
                "Environment", "KafkaProtocol", "KafkaMessages", "KafkaRecords", "Authentication", "Authorization", "Quotas",
                "ClusterHealth", "ClusterMetadata", "Gateway", "TransportSecurity", "Node", "AdminAPI", "KafkaClient", "Browsing",
                "NodeConfig",
                "ClusterTools", "RecordFormats", "DisplayText", "PeerCalls", bytes, logging,
            ], flags: settingsUnoptimised),
        module(
            "NodeServer",
            [
                "AllFeatures", "Environment", "Authentication", "Replication", "PeerProtocol", "ClusterMetadata", "Gateway", "Platform",
                "ClientListeners", "TransportSecurity", "ObjectStorage", "SeaweedMQ", "Node", "AdminAPI", "KafkaClient", "NodeConfig",
                "ClusterTools", "WebConsole", "PeerCalls", "HTTPFetch", "NameResolution", "TieredStorage", "DisplayText", "Mirror", bytes,
                logging, metrics, nioPosix,
            ], flags: settingsUnoptimised),
        module("SimulateOptions", [argumentParser], flags: settingsUnoptimised),
        executable("martlet-simulator", ["Environment", "SimulateOptions", "Simulator", argumentParser], flags: settingsUnoptimised),
        executable(
            "martlet",
            [
                "Environment", "KafkaProtocol", "KafkaMessages", "KafkaRecords", "Authentication", "Authorization", "Quotas",
                "ClusterHealth", "Raft", "Journal", "RecordLog", "ClusterMetadata", "GroupCoordinator", "Platform", "TransportSecurity",
                "ObjectStorage", "AdminAPI", "KafkaClient", "Bench", "Browsing", "NodeConfig", "ClusterTools", "NodeServer",
                "HTTPFetch", "GroupAssignment", "RecordFormats", "Node", "ArchiveFormat", "DisplayText", "ArchiveRestore", "PeerCalls",
                "SimulateOptions", argumentParser, bytes,
            ], flags: settingsUnoptimised),

        // Tools
        module("SchemaModel"),
        executable("schema-compiler", ["SchemaModel"], path: "Sources/Tools/SchemaCompiler"),

        executable("wire-benchmark", ["KafkaProtocol", "KafkaMessages", bytes], path: "Sources/Tools/WireBenchmark"),

        // A package of its own. It is a target here too, so that the tests have it without a second build of the library.
        executable("lines-example", ["KafkaClient"], path: "Examples/Lines/Sources", flags: settingsUnoptimised),

        // Tests
        module(
            "NodeFixtures",
            ["AllFeatures", "Environment", "Gateway", "KafkaMessages", "KafkaProtocol", "ClusterMetadata", "Node", "SimulatedDisk", bytes],
            path: "Tests/Broker/NodeFixtures"),
        executable(
            "request-costs", ["NodeFixtures", "Environment", "Gateway", "KafkaProtocol", "KafkaMessages", "KafkaRecords", bytes],
            path: "Tests/Broker/RequestCosts"),
        tests("AuthorizationTests", ["Authorization", "Environment", "KafkaProtocol"]),
        tests("ClusterHealthTests", ["ClusterHealth", "Environment"]),
        tests("ShareDeliveryTests", ["ShareDelivery", "Environment", "KafkaProtocol", bytes]),
        tests("GroupAssignmentTests", ["GroupAssignment", "Environment"]),
        tests("RecordFormatsTests", ["RecordFormats", "Environment", protobuf], exclude: ["oracle-cases.jsonl"]),
        tests("QuotasTests", ["Quotas", "Environment", "KafkaProtocol"]),
        tests("AuthenticationTests", ["Authentication", "Environment"]),
        tests("EnvironmentTests", ["Environment"]),
        tests(
            "KafkaProtocolTests",
            ["Environment", "KafkaProtocol", "KafkaMessages", "SchemaModel", "schema-compiler", bytes], exclude: ["Vectors"]),
        tests("KafkaRecordsTests", ["KafkaRecords", "CChecksums", bytes]),
        tests("StorageTests", ["Storage", "Environment", "KafkaRecords", "RecordLog", "ArchiveFormat", bytes]),
        tests("ArchiveFormatTests", ["ArchiveFormat", "Environment", "KafkaRecords", "RecordLog", "SimulatedDisk", bytes]),
        tests("TieredStorageTests", ["TieredStorage", "ArchiveFormat", "Environment", "KafkaRecords", "RecordLog", "Storage", bytes]),
        tests("SchemaRegistryTests", ["SchemaRegistry", "Authorization", "Environment", "KafkaProtocol", "RecordFormats", bytes]),
        tests(
            "MirrorLinksTests",
            [
                "MirrorLinks", "Authorization", "ClusterMetadata", "Coordination", "Environment", "Gateway", "GroupCoordinator",
                "KafkaMessages",
                "KafkaProtocol", "KafkaRecords", "Mirror", "Node", "NodeFixtures", "PeerCalls", "Quotas", bytes,
            ]),
        tests(
            "MirrorTests",
            [
                "Mirror", "ClusterMetadata", "Environment", "Gateway", "KafkaMessages", "KafkaProtocol", "KafkaRecords", "Node",
                "NodeFixtures", "RecordLog", "SimulatedDisk", "Storage", bytes,
            ]),
        tests("RaftTests", ["Raft", "Environment", bytes], exclude: ["Transcripts"]),
        tests("JournalTests", ["Journal", "Raft", "SimulatedDisk", bytes]),
        tests("ReplicationTests", ["Replication", "Journal", "Raft", "Environment", "SimulatedDisk", bytes]),
        tests("PeerProtocolTests", ["PeerProtocol", "Environment", "KafkaProtocol", "Raft", "Replication", bytes]),
        tests("RecordLogTests", ["RecordLog", "KafkaRecords", "Platform", "SimulatedDisk", bytes]),
        tests("CoordinationTests", ["Coordination", "Environment", "Journal", "Raft", "Replication", "SimulatedDisk", bytes]),
        tests(
            "ClusterMetadataTests",
            ["ClusterMetadata", "Authentication", "Authorization", "Quotas", "Environment", "KafkaProtocol", "Replication", bytes]),
        tests(
            "GroupCoordinatorTests",
            ["GroupCoordinator", "Coordination", "Environment", "KafkaMessages", "KafkaProtocol", "Replication", bytes]),
        tests(
            "TransactionCoordinatorTests", ["TransactionCoordinator", "Coordination", "Environment", "KafkaProtocol", "Replication", bytes]),
        tests(
            "GatewayTests",
            [
                "AllFeatures", "ShareGroups", "Publishing", "ClusterHealth", "NodeFixtures", "Environment", "Authentication",
                "Authorization", "Quotas", "Gateway", "GroupCoordinator", "KafkaMessages", "KafkaProtocol", "KafkaRecords",
                "ClusterMetadata", "Node", "TransactionCoordinator", "Raft", "Coordination", "Journal", "RecordLog", "Replication",
                "Storage", "SimulatedDisk", "AdminHandlers", "PeerCalls", "ArchiveFormat", "ShareDelivery", "PeerProtocol", "AdminProtocol",
                bytes,
            ], exclude: ["Released/format-1.json"]),
        // ClusterMetadata is listed because its types' sizes are part of a node's. Otherwise an incremental build would keep the old size.
        tests(
            "AdminAPITests",
            [
                "AllFeatures", "AdminAPI", "ClusterMetadata", "Environment", "Node", "Platform", "Raft", "Replication", "PrometheusText",
                logging, bytes, nioPosix, nioHTTP1, metrics,
            ]),
        tests("KafkaClientTests", ["KafkaClient", "KafkaMessages", "KafkaProtocol", "KafkaRecords", bytes, nioPosix]),
        tests("BenchTests", ["Bench", "KafkaClient", "KafkaRecords", bytes]),
        tests(
            "MartletTests",
            [
                "Environment", "KafkaProtocol", "KafkaMessages", "KafkaRecords", "Authentication", "Authorization", "ClusterHealth",
                "Journal", "ClusterMetadata", "Gateway", "Platform", "TransportSecurity", "Node", "AdminAPI", "KafkaClient", "NodeConfig",
                "Browsing", "ClusterTools", "NodeServer", "martlet", "PeerCalls", "HTTPFetch", "ObjectStorage", argumentParser, bytes,
                "DisplayText", logging,
            ]),
        tests(
            "SimulatorTests",
            [
                "ShareGroups", "Simulator", "Environment", "Authorization", "ClusterMetadata", "Gateway", "KafkaMessages", "KafkaProtocol",
                "KafkaRecords", "Authentication", "Node", "Raft", "RecordLog", "Replication", "Storage", "TransactionCoordinator",
                "ArchiveFormat", "ShareDelivery", "ClusterHealth", "TieredStorage", "ArchiveRestore", "Coordination", "GroupCoordinator",
                "Journal", "RecordFormats", "SchemaRegistry", "Mirror", "SimulatedDisk", "PeerCalls", "RegistryService", bytes,
            ]),
        tests("SimulatedDiskTests", ["SimulatedDisk", "Environment"]),
        tests("NameResolutionTests", ["NameResolution", bytes, nioPosix]),
        tests("ObjectStorageTests", ["ObjectStorage", "Environment", bytes, nioHTTP1]),
        tests("SeaweedMQTests", ["SeaweedMQ", "Environment", bytes, nioPosix, nioHTTP1, nioHTTP2, nioHPACK, protobuf]),
        tests(
            "PlatformTests",
            [
                "Platform", "ClientListeners", "Environment", "Gateway", "KafkaProtocol", "PeerProtocol", "Raft", "Replication", logging,
                "Authorization", bytes, nioPosix, nioEmbedded,
            ]),
        tests("TransportSecurityTests", ["HTTPFetch", "TransportSecurity", "Environment", bytes, nioSSL, nioPosix]),
    ],
    swiftLanguageModes: [.v6]
)

// Each module is in the folder of its layer, in Sources and in Tests. The lowest layer is first.
let layers: KeyValuePairs<String, [String]> = [
    "Base": ["Environment", "DisplayText", "PrometheusText", "RegularExpressions"],
    "Base/C": ["CChecksums", "CExpat", "CLinuxEvents", "CLinuxFiles", "CLZ4", "COpenSSL", "CPCRE2", "CSnappy", "CZlib", "CZstd"],
    "Protocol": ["KafkaProtocol", "KafkaMessages", "AdminProtocol", "KafkaRecords", "RecordFormats"],
    "Security": ["Authentication", "Authorization", "Quotas"],
    "Consensus": ["Raft", "Journal", "Replication", "PeerProtocol"],
    "State": [
        "ShareDelivery", "RecordLog", "ArchiveFormat", "Storage", "Coordination", "ClusterMetadata", "GroupAssignment", "GroupCoordinator",
        "TransactionCoordinator", "SchemaRegistry",
    ],
    "Broker": [
        "ClusterHealth", "PeerCalls", "TieredStorage", "Gateway", "Mirror", "MirrorLinks", "AdminHandlers", "Node", "ArchiveRestore",
        "ShareGroups", "RegistryService", "ArchiveService", "Publishing", "AllFeatures",
    ],
    "Simulation": ["SimulatedDisk", "Simulator"],
    "Host": [
        "NetworkErrors", "NameResolution", "Platform", "ClientListeners", "TransportSecurity", "HTTPFetch", "ObjectStorage", "SeaweedMQ",
        "CConsoleFiles", "CProfiler", "AdminAPI",
    ],
    "ClientSide": ["KafkaClient", "Bench", "Browsing"],
    "Program": ["NodeConfig", "ClusterTools", "WebConsole", "NodeServer", "SimulateOptions", "martlet", "martlet-simulator"],
    "Tools": ["SchemaModel"],
]
for (layer, modules) in layers {
    for target in package.targets {
        if modules.contains(target.name) { target.path = "Sources/\(layer)/\(target.name)" }
        if modules.contains(where: { "\($0)Tests".lowercased() == target.name.lowercased() }) {
            target.path = "Tests/\(layer)/\(target.name)"
        }
    }
}

// Notes on a module's design are in a README.md beside its code.
let documented = [
    "AdminAPI", "ClusterMetadata", "Coordination", "Gateway", "GroupCoordinator", "Journal", "Node", "Platform", "Raft", "RecordLog",
    "Replication", "Storage", "TransactionCoordinator", "ClusterHealth", "ObjectStorage", "NodeConfig", "NodeServer", "martlet",
    "ShareDelivery", "AdminHandlers", "ArchiveRestore", "SchemaRegistry", "Mirror", "MirrorLinks",
    "ShareGroups", "ArchiveService", "Publishing",
    "PeerCalls", "GroupAssignment", "RecordFormats", "ArchiveFormat", "TieredStorage", "SeaweedMQ",
]
for target in package.targets where documented.contains(target.name) { target.exclude.append("README.md") }

// The scripts choose parts of this package through the environment (docs/internals/development.md). Otherwise it is an ordinary
// package.

/// The name of a dependency that is a product of another package.
func productName(_ dependency: Target.Dependency) -> String? {
    guard case .productItem(let name, _, _, _) = dependency else { return nil }
    return name
}

/// The names of a target and of all targets that it depends on, directly or not.
func closure(of name: String, in targets: [Target]) -> Set<String> {
    var found: Set<String> = []
    var open = [name]
    while let next = open.popLast() {
        guard found.insert(next).inserted else { continue }
        for case .byNameItem(let dependency, _) in targets.first(where: { $0.name == next })?.dependencies ?? [] { open.append(dependency) }
    }
    return found
}

// SwiftPM links all test targets into one program. scripts/test-module therefore hides everything that its one test target does not need.
if let name = Context.environment["MARTLET_TEST_TARGET"] {
    let needed = closure(of: name, in: package.targets)
    package.targets.removeAll { !needed.contains($0.name) }
    package.products = []
}

switch Context.environment["MARTLET_THIRD_PARTY"] {
case "only":
    // scripts/third-party builds every product that a target uses into one static library.
    let used = package.targets.flatMap(\.dependencies).compactMap { dependency in productName(dependency).map { ($0, dependency) } }
    let products = Dictionary(used) { first, _ in first }.sorted { $0.key < $1.key }.map(\.value)
    package.targets = [.target(name: "ThirdParty", dependencies: products)]
    package.products = [.library(name: "ThirdParty", type: .static, targets: ["ThirdParty"])]
case "prebuilt":
    // scripts/swift passes that library and its modules to the compiler and the linker.
    package.dependencies = []
    for target in package.targets { target.dependencies.removeAll { productName($0) != nil } }
default:
    break
}
