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

let bytes: Target.Dependency = .product(name: "NIOCore", package: "swift-nio")
let logging: Target.Dependency = .product(name: "Logging", package: "swift-log")

// Lowest first: a target may depend only on targets above it (ARCHITECTURE.md).
let package = Package(
    name: "martlet",
    products: [.executable(name: "martlet", targets: ["martlet"]), .library(name: "KafkaClient", targets: ["KafkaClient"])],
    dependencies: [
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
        .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.37.6"),
        .package(url: "https://github.com/apple/swift-nio-http2", from: "1.46.0"),
        .package(url: "https://github.com/apple/swift-protobuf", from: "1.39.0", traits: []),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
        .package(url: "https://github.com/apple/swift-metrics", from: "2.13.0"),
        .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
        .package(url: "https://github.com/jpsim/Yams", from: "6.2.2"),
        .package(url: "https://github.com/swift-server/async-http-client", from: "1.37.0"),
    ],
    targets: [
        // C
        .target(name: "CChecksums", cSettings: [.unsafeFlags(["-O2"])]),
        .target(name: "CConsoleFiles", exclude: ["web", "tsconfig.json"], cSettings: [.headerSearchPath("web")]),
        .systemLibrary(name: "CLinuxFiles"),
        .systemLibrary(name: "CZlib", pkgConfig: "zlib", providers: [.apt(["zlib1g-dev"])]),
        .systemLibrary(name: "CSnappy", providers: [.apt(["libsnappy-dev"])]),
        .systemLibrary(name: "CLZ4", pkgConfig: "liblz4", providers: [.apt(["liblz4-dev"])]),
        .systemLibrary(name: "CZstd", pkgConfig: "libzstd", providers: [.apt(["libzstd-dev"])]),
        .systemLibrary(name: "CPCRE2", pkgConfig: "libpcre2-8", providers: [.apt(["libpcre2-dev"])]),
        .systemLibrary(name: "COpenSSL", pkgConfig: "libcrypto", providers: [.apt(["libssl-dev"])]),

        // Seam and protocol
        .target(name: "Environment", dependencies: [bytes], swiftSettings: settings),
        .target(name: "KafkaProtocol", dependencies: [bytes], swiftSettings: settings),
        .target(name: "KafkaMessages", dependencies: ["KafkaProtocol", bytes], swiftSettings: settings),
        .target(
            name: "KafkaRecords",
            dependencies: ["KafkaProtocol", "CChecksums", "CZlib", "CSnappy", "CLZ4", "CZstd", bytes],
            swiftSettings: settings),

        .target(name: "Authentication", dependencies: ["Environment", "COpenSSL"], swiftSettings: settings),
        .target(
            name: "Authorization",
            dependencies: ["KafkaProtocol", .product(name: "HashTreeCollections", package: "swift-collections")], swiftSettings: settings),
        .target(
            name: "Quotas",
            dependencies: ["Environment", "KafkaProtocol", .product(name: "HashTreeCollections", package: "swift-collections")],
            swiftSettings: settings),
        .target(name: "ClusterHealth", dependencies: ["Environment"], swiftSettings: settings),

        // Replication
        .target(name: "Raft", dependencies: ["Environment", bytes], swiftSettings: settings),
        .target(name: "Journal", dependencies: ["Environment", "Raft", "CChecksums", bytes], swiftSettings: settings),
        .target(
            name: "RecordLog", dependencies: ["Environment", "KafkaRecords", "CChecksums", bytes],
            swiftSettings: settings),
        .target(
            name: "Replication",
            dependencies: [
                "Environment", "Raft", "Journal", bytes, .product(name: "DequeModule", package: "swift-collections"),
            ], swiftSettings: settings),
        .target(
            name: "PeerProtocol", dependencies: ["Environment", "KafkaProtocol", "Raft", "Replication", bytes], swiftSettings: settings),
        .target(
            name: "Coordination",
            dependencies: [
                "Environment", "KafkaProtocol", "Raft", "Replication", "CChecksums", bytes,
                .product(name: "DequeModule", package: "swift-collections"),
            ], swiftSettings: settings),
        .target(
            name: "ClusterMetadata",
            dependencies: [
                "Environment", "KafkaProtocol", "Authentication", "Authorization", "Quotas", "Raft", "Replication", "Coordination",
                "CChecksums", bytes,
                .product(name: "HashTreeCollections", package: "swift-collections"),
                .product(name: "DequeModule", package: "swift-collections"),
            ],
            swiftSettings: settings),
        .target(
            name: "GroupCoordinator",
            dependencies: [
                "Environment", "KafkaProtocol", "KafkaMessages", "Coordination", bytes,
                .product(name: "DequeModule", package: "swift-collections"),
            ], swiftSettings: settings),
        .target(
            name: "TransactionCoordinator", dependencies: ["Environment", "KafkaProtocol", "Coordination", bytes], swiftSettings: settings),
        .target(
            name: "Storage",
            dependencies: [
                "Environment", "KafkaProtocol", "KafkaRecords", "RecordLog", "Raft", "Replication", bytes,
                .product(name: "DequeModule", package: "swift-collections"),
            ],
            swiftSettings: settings),

        // Doors
        .target(
            name: "Gateway",
            dependencies: [
                "ClusterHealth",
                "Environment", "KafkaProtocol", "KafkaMessages", "KafkaRecords", "Authentication", "Authorization", "Quotas", "Raft",
                "Replication", "Coordination", "ClusterMetadata", "GroupCoordinator", "TransactionCoordinator", "Storage", logging, bytes,
                "CPCRE2", .product(name: "DequeModule", package: "swift-collections"),
            ],
            swiftSettings: settings),
        .target(name: "NetworkErrors", dependencies: [bytes, .product(name: "NIOPosix", package: "swift-nio")], swiftSettings: settings),
        .target(
            name: "Platform",
            dependencies: [
                "Environment", "KafkaProtocol", "Replication", "PeerProtocol", "NetworkErrors", "CChecksums", "CLinuxFiles", logging,
                bytes, .product(name: "NIOPosix", package: "swift-nio"), .product(name: "DequeModule", package: "swift-collections"),
            ],
            swiftSettings: settings),
        .target(
            name: "ClientListeners",
            dependencies: [
                "Environment", "KafkaProtocol", "Storage", "Gateway", "NetworkErrors", "Platform", bytes,
                .product(name: "NIOPosix", package: "swift-nio"), .product(name: "DequeModule", package: "swift-collections"),
            ],
            swiftSettings: settings),
        .target(
            name: "TransportSecurity",
            dependencies: [
                "Environment", bytes, .product(name: "NIOSSL", package: "swift-nio-ssl"), .product(name: "NIOTLS", package: "swift-nio"),
                .product(name: "DequeModule", package: "swift-collections"),
            ],
            swiftSettings: settings),
        .target(
            name: "ObjectStorage",
            dependencies: [
                "Environment", "NetworkErrors", "COpenSSL", bytes, .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"), .product(name: "NIOSSL", package: "swift-nio-ssl"),
                .product(name: "AsyncHTTPClient", package: "async-http-client"),
            ],
            swiftSettings: settings),
        .target(
            name: "SeaweedMQ",
            dependencies: [
                "Environment", "NetworkErrors", bytes, .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"), .product(name: "NIOHTTP2", package: "swift-nio-http2"),
                .product(name: "NIOHPACK", package: "swift-nio-http2"), .product(name: "SwiftProtobuf", package: "swift-protobuf"),
            ],
            exclude: ["Messages/messages.proto"], swiftSettings: settings),
        .target(
            name: "Node",
            dependencies: [
                "ClusterHealth",
                "Environment", "KafkaProtocol", "KafkaMessages", "KafkaRecords", "Authorization", "Raft", "Journal", "RecordLog",
                "Replication",
                "Coordination",
                "ClusterMetadata", "GroupCoordinator", "TransactionCoordinator", "Storage", "Gateway", "PeerProtocol", bytes,
            ],
            swiftSettings: settings),
        .target(
            name: "AdminAPI",
            dependencies: [
                "ClusterHealth",
                "Environment", "KafkaProtocol", "Raft", "Journal", "RecordLog", "Replication", "Coordination", "ClusterMetadata",
                "GroupCoordinator", "TransactionCoordinator", "Storage", "Quotas", "Gateway", "Node", "NetworkErrors", "Platform", logging,
                bytes,
                .product(name: "NIOPosix", package: "swift-nio"), .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "Metrics", package: "swift-metrics"), "CConsoleFiles",
            ],
            swiftSettings: settings),
        .target(
            name: "Simulator",
            dependencies: [
                "ClusterHealth",
                "Environment", "Authorization", "Raft", "Journal", "RecordLog", "Replication", "Coordination", "ClusterMetadata",
                "GroupCoordinator", "TransactionCoordinator", "Storage", "Gateway", "Node", "KafkaProtocol", "KafkaMessages",
                "KafkaRecords",
                bytes,
            ],
            swiftSettings: settings),
        .target(
            name: "KafkaClient",
            dependencies: [
                "Environment", "KafkaProtocol", "KafkaMessages", "KafkaRecords", "Authentication", "Authorization", "Quotas",
                "TransportSecurity", bytes, .product(name: "NIOPosix", package: "swift-nio"),
            ],
            swiftSettings: settings),
        .target(
            name: "Bench",
            dependencies: [
                "KafkaClient", "KafkaProtocol", "KafkaMessages", "KafkaRecords", bytes,
                .product(name: "NIOPosix", package: "swift-nio"),
            ],
            swiftSettings: settings),
        .target(
            name: "Browsing", dependencies: ["KafkaClient", "KafkaProtocol", "KafkaMessages", "KafkaRecords", bytes],
            swiftSettings: settings),
        .executableTarget(
            name: "martlet",
            dependencies: [
                "ClusterHealth",
                "AdminAPI", "Environment", "Authentication", "Authorization", "Quotas", "ClusterMetadata", "Gateway", "Node", "Platform",
                "ClientListeners", "Simulator", "KafkaClient",
                "KafkaProtocol", "ObjectStorage", "SeaweedMQ", "Browsing",
                "KafkaMessages", "KafkaRecords", "Bench", "Journal", "PeerProtocol", "Raft", "RecordLog", "Replication",
                "TransportSecurity", logging, bytes,
                .product(name: "Yams", package: "Yams"),
                .product(name: "Metrics", package: "swift-metrics"),
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ],
            swiftSettings: settingsUnoptimised),

        // Tools
        .target(name: "SchemaModel", swiftSettings: settings),
        .executableTarget(
            name: "schema-compiler", dependencies: ["SchemaModel"], path: "Sources/SchemaCompiler", swiftSettings: settings),

        .executableTarget(
            name: "wire-benchmark", dependencies: ["KafkaProtocol", "KafkaMessages", bytes], path: "Sources/WireBenchmark",
            swiftSettings: settings),

        // A package of its own. It is a target here too, so that the tests have it without a second build of the library.
        .executableTarget(
            name: "lines-example", dependencies: ["KafkaClient"], path: "Examples/Lines/Sources", swiftSettings: settingsUnoptimised),

        // Tests
        .target(
            name: "NodeFixtures",
            dependencies: [
                "Environment", "Gateway", "KafkaMessages", "KafkaProtocol", "ClusterMetadata", "Node", "Simulator", bytes,
            ], path: "Tests/NodeFixtures", swiftSettings: settings),
        .executableTarget(
            name: "request-costs", dependencies: ["NodeFixtures", "Environment", "Gateway", "KafkaProtocol", bytes],
            path: "Tests/RequestCosts", swiftSettings: settings),
        .testTarget(
            name: "AuthorizationTests", dependencies: ["Authorization", "Environment", "KafkaProtocol"], swiftSettings: settingsUnoptimised),
        .testTarget(name: "ClusterHealthTests", dependencies: ["ClusterHealth", "Environment"], swiftSettings: settingsUnoptimised),
        .testTarget(name: "QuotasTests", dependencies: ["Quotas", "Environment", "KafkaProtocol"], swiftSettings: settingsUnoptimised),
        .testTarget(name: "AuthenticationTests", dependencies: ["Authentication", "Environment"], swiftSettings: settingsUnoptimised),
        .testTarget(name: "EnvironmentTests", dependencies: ["Environment"], swiftSettings: settingsUnoptimised),
        .testTarget(
            name: "KafkaProtocolTests",
            dependencies: ["Environment", "KafkaProtocol", "KafkaMessages", "SchemaModel", "schema-compiler", bytes], exclude: ["Vectors"],
            swiftSettings: settingsUnoptimised),
        .testTarget(
            name: "KafkaRecordsTests", dependencies: ["KafkaRecords", "CChecksums", bytes], swiftSettings: settingsUnoptimised),
        .testTarget(
            name: "StorageTests", dependencies: ["Storage", "Environment", "KafkaRecords", "RecordLog", bytes],
            swiftSettings: settingsUnoptimised),
        .testTarget(
            name: "RaftTests", dependencies: ["Raft", "Environment", bytes], exclude: ["Transcripts"], swiftSettings: settingsUnoptimised),
        .testTarget(
            name: "JournalTests", dependencies: ["Journal", "Raft", "Simulator", bytes], swiftSettings: settingsUnoptimised),
        .testTarget(
            name: "ReplicationTests", dependencies: ["Replication", "Journal", "Raft", "Environment", "Simulator", bytes],
            swiftSettings: settingsUnoptimised),
        .testTarget(
            name: "PeerProtocolTests", dependencies: ["PeerProtocol", "Environment", "KafkaProtocol", "Raft", "Replication", bytes],
            swiftSettings: settingsUnoptimised),
        .testTarget(
            name: "RecordLogTests", dependencies: ["RecordLog", "KafkaRecords", "Platform", "Simulator", bytes],
            swiftSettings: settingsUnoptimised),
        .testTarget(
            name: "CoordinationTests", dependencies: ["Coordination", "Environment", "Journal", "Raft", "Replication", "Simulator", bytes],
            swiftSettings: settingsUnoptimised),
        .testTarget(
            name: "ClusterMetadataTests",
            dependencies: ["ClusterMetadata", "Authentication", "Authorization", "Quotas", "Environment", "KafkaProtocol", bytes],
            swiftSettings: settingsUnoptimised),
        .testTarget(
            name: "GroupCoordinatorTests",
            dependencies: ["GroupCoordinator", "Coordination", "Environment", "KafkaMessages", "KafkaProtocol", bytes],
            swiftSettings: settingsUnoptimised),
        .testTarget(
            name: "TransactionCoordinatorTests",
            dependencies: ["TransactionCoordinator", "Coordination", "Environment", "KafkaProtocol", bytes],
            swiftSettings: settingsUnoptimised),
        .testTarget(
            name: "GatewayTests",
            dependencies: [
                "ClusterHealth",
                "NodeFixtures", "Environment", "Authentication", "Authorization", "Quotas", "Gateway", "GroupCoordinator", "KafkaMessages",
                "KafkaProtocol", "KafkaRecords", "ClusterMetadata", "Node", "TransactionCoordinator",
                "Raft", "Coordination", "Journal",
                "RecordLog", "Replication", "Storage", "Simulator", bytes,
            ],
            exclude: ["Released/format-1.json"], swiftSettings: settingsUnoptimised),
        .testTarget(
            name: "AdminAPITests",
            dependencies: [
                // The metadata, too: its size is part of a node's, which these tests make. A build after a change would else keep the former size.
                "AdminAPI", "ClusterMetadata", "Environment", "Node", "Platform", logging, bytes,
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "Metrics", package: "swift-metrics"),
            ],
            swiftSettings: settingsUnoptimised),
        .testTarget(
            name: "KafkaClientTests",
            dependencies: [
                "KafkaClient", "KafkaMessages", "KafkaProtocol", "KafkaRecords", bytes, .product(name: "NIOPosix", package: "swift-nio"),
            ],
            swiftSettings: settingsUnoptimised),
        .testTarget(name: "BenchTests", dependencies: ["Bench", "KafkaClient", "KafkaRecords", bytes], swiftSettings: settingsUnoptimised),
        .testTarget(
            name: "MartletTests",
            dependencies: [
                "ClusterHealth",
                "martlet", "AdminAPI", "ClusterMetadata", "Environment", "Gateway", "Journal", "KafkaClient", "KafkaMessages",
                "KafkaRecords",
                "Node", "Platform", "TransportSecurity", logging, bytes,
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ],
            swiftSettings: settingsUnoptimised),
        .testTarget(
            name: "SimulatorTests",
            dependencies: [
                "Simulator", "Environment", "Authorization", "ClusterMetadata", "Gateway", "KafkaMessages", "KafkaProtocol", "KafkaRecords",
                "Node", "Raft", "RecordLog", "Replication", "Storage", "TransactionCoordinator", bytes,
            ],
            swiftSettings: settingsUnoptimised),
        .testTarget(name: "ObjectStorageTests", dependencies: ["ObjectStorage", "Environment", bytes], swiftSettings: settingsUnoptimised),
        .testTarget(
            name: "SeaweedMQTests",
            dependencies: [
                "SeaweedMQ", "Environment", bytes, .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"), .product(name: "NIOHTTP2", package: "swift-nio-http2"),
                .product(name: "NIOHPACK", package: "swift-nio-http2"), .product(name: "SwiftProtobuf", package: "swift-protobuf"),
            ],
            swiftSettings: settingsUnoptimised),
        .testTarget(
            name: "PlatformTests",
            dependencies: [
                "Platform", "ClientListeners", "Environment", "Gateway", "KafkaProtocol", "PeerProtocol", "Raft", "Replication", logging,
                bytes,
                .product(name: "NIOPosix", package: "swift-nio"), .product(name: "NIOEmbedded", package: "swift-nio"),
            ],
            swiftSettings: settingsUnoptimised),
        .testTarget(
            name: "TransportSecurityTests",
            dependencies: [
                "TransportSecurity", "Environment", bytes, .product(name: "NIOSSL", package: "swift-nio-ssl"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ],
            swiftSettings: settingsUnoptimised),
    ],
    swiftLanguageModes: [.v6]
)

// Notes on a module's design are in a README.md beside its code.
let documented = [
    "AdminAPI", "ClusterMetadata", "Coordination", "Gateway", "GroupCoordinator", "Journal", "Node", "Platform", "Raft", "RecordLog",
    "Replication", "Storage", "TransactionCoordinator", "martlet", "ClusterHealth",
]
for target in package.targets where documented.contains(target.name) { target.exclude.append("README.md") }

// The scripts choose parts of this package through the environment (docs/development.md). Without these variables it is an ordinary package.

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
