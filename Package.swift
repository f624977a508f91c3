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

func executable(
    _ name: String, _ dependencies: [Target.Dependency], path: String? = nil, exclude: [String] = [], flags: [SwiftSetting] = settings
) -> Target {
    .executableTarget(name: name, dependencies: dependencies, path: path, exclude: exclude, swiftSettings: flags)
}

func tests(_ name: String, _ dependencies: [Target.Dependency], exclude: [String] = []) -> Target {
    .testTarget(name: name, dependencies: dependencies + ["TestTraits"], exclude: exclude, swiftSettings: settingsUnoptimised)
}

// Notes on a module's design are beside its code.
let readme = ["README.md"]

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
    swiftLanguageModes: [.v6]
)

// MARK: - Layers

// The targets in each folder of Sources and Tests, lowest first (ARCHITECTURE.md). A target lists only the dependencies that its other
// dependencies do not bring along.
var layers: [String: [Target]] = [:]

layers["Base/C"] = [
    .target(name: "CChecksums", cSettings: [.unsafeFlags(["-O2"])]),
    .target(name: "CBoringSSLBinding", dependencies: ["COpenSSL", nioSSL]),
    .systemLibrary(name: "CLinuxFiles"),
    .systemLibrary(name: "CLinuxEvents"),
    .systemLibrary(name: "CZlib", pkgConfig: "zlib", providers: [.apt(["zlib1g-dev"])]),
    .systemLibrary(name: "CSnappy", providers: [.apt(["libsnappy-dev"])]),
    .systemLibrary(name: "CLZ4", pkgConfig: "liblz4", providers: [.apt(["liblz4-dev"])]),
    .systemLibrary(name: "CZstd", pkgConfig: "libzstd", providers: [.apt(["libzstd-dev"])]),
    .systemLibrary(name: "CPCRE2", pkgConfig: "libpcre2-8", providers: [.apt(["libpcre2-dev"])]),
    .systemLibrary(name: "CExpat", pkgConfig: "expat", providers: [.apt(["libexpat1-dev"])]),
    .systemLibrary(name: "COpenSSL", pkgConfig: "libcrypto", providers: [.apt(["libssl-dev"])]),
]

layers["Base"] = [
    module("Environment", [bytes]),
    module("DisplayText", ["Environment"]),
    module("RegularExpressions", ["CPCRE2"]),
    module("PrometheusText", ["Environment"]),
    module("TestTraits", path: "Tests/Base/TestTraits", flags: settingsUnoptimised),
    .target(
        name: "CStepCounter", path: "Tests/Base/CStepCounter", cSettings: [.unsafeFlags(["-O2"])],
        linkerSettings: ["allocObject", "retain", "release", "bridgeObjectRetain", "bridgeObjectRelease"].map {
            .unsafeFlags(["-Xlinker", "--wrap=swift_\($0)"])
        }),
    tests("EnvironmentTests", ["Environment"]),
]

layers["Protocol"] = [
    module("KafkaProtocol", [bytes]),
    module("KafkaMessages", ["KafkaProtocol"]),
    module("AdminProtocol", ["KafkaMessages"]),
    module("KafkaRecords", ["KafkaProtocol", "CChecksums", "CZlib", "CSnappy", "CLZ4", "CZstd"]),
    module("TextCoding", ["Environment"]),
    module("RecordFormats", ["RegularExpressions", "TextCoding", protobuf], exclude: readme),
    tests("RecordFormatsTests", ["RecordFormats"], exclude: ["oracle-cases.jsonl"]),
    tests("KafkaProtocolTests", ["Environment", "KafkaMessages", "schema-compiler"], exclude: ["Vectors"]),
    tests("KafkaRecordsTests", ["KafkaRecords"]),
    tests("TextCodingTests", ["TextCoding"]),
]

layers["Security"] = [
    module("Authentication", ["TextCoding", "COpenSSL"]),
    module("Authorization", ["KafkaProtocol", hashTrees, algorithms]),
    module("Quotas", ["Environment", "KafkaProtocol", hashTrees]),
    tests("AuthorizationTests", ["Authorization", "Environment"]),
    tests("QuotasTests", ["Quotas"]),
    tests("AuthenticationTests", ["Authentication"]),
]

layers["Consensus"] = [
    module("Raft", ["Environment", algorithms], exclude: readme),
    module("Journal", ["Raft", "CChecksums"], exclude: readme),
    module("Replication", ["Journal", deque], exclude: readme),
    module("PeerProtocol", ["KafkaProtocol", "Replication"]),
    tests("RaftTests", ["Raft"], exclude: ["Transcripts"]),
    tests("JournalTests", ["Journal", "SimulatedDisk"]),
    tests("ReplicationTests", ["Replication", "SimulatedDisk"]),
    tests("PeerProtocolTests", ["PeerProtocol"]),
]

layers["State"] = [
    module("GroupAssignment", exclude: readme),
    module("Placement", ["Environment"], exclude: readme),
    module("RecordLog", ["Environment", "KafkaRecords", algorithms, deque], exclude: readme),
    module("ArchiveFormat", ["RecordLog"], exclude: readme),
    module("Coordination", ["KafkaProtocol", "Replication"], exclude: readme),
    module(
        "ClusterMetadata", ["Authentication", "Authorization", "Quotas", "Coordination", "ArchiveFormat", "Placement", "DisplayText"],
        exclude: readme),
    module("GroupCoordinator", ["KafkaMessages", "Coordination", "GroupAssignment"], exclude: readme),
    module("TransactionCoordinator", ["Coordination"], exclude: readme),
    module("Storage", ["Replication", "RecordLog"], exclude: readme),
    tests("GroupAssignmentTests", ["GroupAssignment", "Environment"]),
    tests("PlacementTests", ["Placement"]),
    tests("StorageTests", ["Storage"]),
    tests("ArchiveFormatTests", ["ArchiveFormat", "SimulatedDisk"]),
    tests("RecordLogTests", ["RecordLog", "Platform", "SimulatedDisk"]),
    tests("CoordinationTests", ["Coordination", "SimulatedDisk"]),
    tests("ClusterMetadataTests", ["ClusterMetadata"]),
    tests("GroupCoordinatorTests", ["GroupCoordinator"]),
    tests("TransactionCoordinatorTests", ["TransactionCoordinator"]),
]

layers["Broker"] = [
    module("ClusterHealth", ["Placement"], exclude: readme),
    module("PeerCalls", ["KafkaMessages", "ClusterMetadata", "TransactionCoordinator", "Storage"], exclude: readme),
    module(
        "Gateway", ["ClusterHealth", "GroupCoordinator", "PeerCalls", "AdminProtocol", "RecordFormats", "DisplayText"], exclude: readme),
    module("FeatureInterfaces", ["Gateway"]),
    module("AdminHandlers", ["Gateway"], exclude: readme, flags: settingsSmall),
    module(
        "ArchiveRestore", ["DisplayText", "RecordFormats", "ClusterMetadata", "GroupCoordinator"], exclude: readme,
        flags: settingsUnoptimised),
    module("Node", ["AdminHandlers", "FeatureInterfaces", "PeerProtocol", "PrometheusText"], exclude: readme),
    module("NodeFixtures", ["AllFeatures", "SimulatedDisk"], path: "Tests/Broker/NodeFixtures"),
    executable("request-costs", ["NodeFixtures"], path: "Tests/Broker/RequestCosts"),
    tests("AccumulatedStateTests", ["NodeFixtures", "CStepCounter"]),
    tests("ClusterHealthTests", ["ClusterHealth"]),
    tests("GatewayTests", ["NodeFixtures"], exclude: ["Released/format-1.json"]),
]

layers["Simulation"] = [
    module("SimulatedDisk", ["Environment"]),
    module("Simulator", ["AllFeatures", "SimulatedDisk", "ArchiveRestore", "PeerProtocol"], exclude: ["Mirrors/README.md"]),
    tests("SimulatorTests", ["Simulator"]),
    tests("SimulatedDiskTests", ["SimulatedDisk"]),
]

layers["Host"] = [
    .target(name: "CConsoleFiles", exclude: ["web", "tsconfig.json"], cSettings: [.headerSearchPath("web")]),
    .target(name: "CCrashNote"),
    .target(name: "CProfiler", cSettings: [.define("_GNU_SOURCE"), .unsafeFlags(["-O2", "-fno-omit-frame-pointer"])]),
    module("NetworkErrors", [bytes, nioPosix]),
    module("NameResolution", [bytes, nioPosix]),
    module(
        "Platform", ["PeerProtocol", "NetworkErrors", "CLinuxFiles", "NameResolution", "CLinuxEvents", "CCrashNote", logging],
        exclude: readme),
    module("ClientListeners", ["Gateway", "Platform"]),
    module("TransportSecurity", ["TextCoding", "COpenSSL", "CBoringSSLBinding", nioSSL, nioTLS, nioEmbedded, deque]),
    module("HTTPFetch", ["NameResolution", "NetworkErrors", "TransportSecurity", nioHTTP1, httpClient]),
    module("ObjectStorage", ["HTTPFetch", "CExpat"], exclude: readme),
    module("SeaweedMQ", ["HTTPFetch", nioHTTP2, nioHPACK, protobuf, metrics], exclude: ["Messages/messages.proto", "README.md"]),
    module(
        "AdminAPI", ["Node", "Platform", "DisplayText", "CConsoleFiles", "CProfiler", nioHTTP1, metrics], exclude: readme,
        flags: settingsSmall),
    tests("AdminAPITests", ["AllFeatures", "AdminAPI"]),
    tests("NameResolutionTests", ["NameResolution"]),
    tests("ObjectStorageTests", ["ObjectStorage"]),
    tests("SeaweedMQTests", ["SeaweedMQ"]),
    tests("PlatformTests", ["ClientListeners", nioEmbedded]),
    tests("TransportSecurityTests", ["HTTPFetch"]),
]

layers["ClientSide"] = [
    module(
        "KafkaClient",
        ["KafkaRecords", "Authentication", "Authorization", "Quotas", "NameResolution", "TransportSecurity", "AdminProtocol"]),
    module("Bench", ["GroupAssignment", "KafkaClient"]),
    module("Browsing", ["RecordFormats", "KafkaClient"]),
    // A package of its own. It is a target here too, so that the tests have it without a second build of the library.
    executable("lines-example", ["KafkaClient"], path: "Examples/Lines/Sources", flags: settingsUnoptimised),
    tests("KafkaClientTests", ["KafkaClient"]),
    tests("BenchTests", ["Bench"]),
]

layers["Program"] = [
    module("NodeConfig", ["Platform", "ObjectStorage", "SeaweedMQ", "AllFeatures", yaml], exclude: readme, flags: settingsUnoptimised),
    module("ClusterTools", ["Browsing", "NodeConfig", "ArchiveRestore"], flags: settingsUnoptimised),
    module("WebConsole", ["AdminAPI", "ClusterTools"], flags: settingsUnoptimised),
    module("NodeServer", ["ClientListeners", "WebConsole"], exclude: readme, flags: settingsUnoptimised),
    module("SimulateOptions", [argumentParser], flags: settingsUnoptimised),
    executable("martlet-simulator", ["SimulateOptions", "Simulator"], flags: settingsUnoptimised),
    executable("martlet", ["Bench", "NodeServer", "SimulateOptions"], exclude: readme, flags: settingsUnoptimised),
    tests("MartletTests", ["martlet"]),
]

layers["Tools"] = [
    module("SchemaModel"),
    executable("schema-compiler", ["SchemaModel"], path: "Sources/Tools/SchemaCompiler"),
]

// MARK: - Features

let shareGroups = [
    module("ShareDelivery", ["Coordination"], exclude: readme),
    module("ShareGroups", ["Node", "ShareDelivery"], exclude: readme),
    tests("ShareDeliveryTests", ["ShareDelivery"]),
]

let tieredStorage = [
    module("TieredStorage", ["KafkaMessages", "ArchiveFormat", "Storage"], exclude: readme),
    module("ArchiveService", ["Node", "TieredStorage", "ArchiveRestore"], exclude: readme),
    tests("TieredStorageTests", ["TieredStorage"]),
]

let seaweedMQ = [
    module("Publishing", ["Node"], exclude: readme)
]

let registry = [
    module("SchemaRegistry", ["RecordFormats", "ClusterMetadata"], exclude: readme),
    module("RegistryService", ["Node", "SchemaRegistry"]),
    tests("SchemaRegistryTests", ["SchemaRegistry"]),
]

let mirror = [
    module("Mirror", ["Node"], exclude: readme),
    module("MirrorLinks", ["Mirror", "DisplayText"], exclude: readme, flags: settingsSmall),
    tests("MirrorLinksTests", ["NodeFixtures"]),
    tests("MirrorTests", ["NodeFixtures"]),
]

let offsetsTopic = [
    module("OffsetsExport", ["Node"], exclude: readme),
    tests("OffsetsExportTests", ["NodeFixtures"]),
]

// The folders in Sources/Features. Without its line, the server is built without a feature.
let features: KeyValuePairs<String, [Target]> = [
    "ShareGroups": shareGroups,
    "TieredStorage": tieredStorage,
    "SeaweedMQ": seaweedMQ,
    "Registry": registry,
    "Mirror": mirror,
    "OffsetsTopic": offsetsTopic,
]

let featureList = module("AllFeatures", ["Node"], flags: settings + features.map { .define("WITH_\($0.key.uppercased())") })
for (folder, targets) in features {
    for target in targets where !target.isTest {
        target.path = "Sources/Features/\(folder)/\(target.name)"
        featureList.dependencies.append(.byName(name: target.name))
    }
}
layers["Features"] = features.flatMap(\.value) + [featureList]

// MARK: - The package

for (folder, targets) in layers.sorted(by: { $0.key < $1.key }) {
    for target in targets where target.path == nil { target.path = "\(target.isTest ? "Tests" : "Sources")/\(folder)/\(target.name)" }
    package.targets += targets
}

// SwiftPM recompiles a target only after a change in a direct dependency, but its code also contains the type sizes of indirect ones.
for target in package.targets {
    var indirect = closure(of: target.name, in: package.targets).subtracting([target.name])
    for case .byNameItem(let name, _) in target.dependencies { indirect.remove(name) }
    target.dependencies += indirect.sorted().map { .byName(name: $0) }
}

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
    // scripts/prepare/third-party builds every product that a target uses into one static library.
    let used = package.targets.flatMap(\.dependencies).compactMap { dependency in productName(dependency).map { ($0, dependency) } }
    let products = Dictionary(used) { first, _ in first }.sorted { $0.key < $1.key }.map(\.value)
    package.targets = [.target(name: "ThirdParty", dependencies: products)]
    package.products = [.library(name: "ThirdParty", type: .static, targets: ["ThirdParty"])]
case "prebuilt":
    // scripts/swift passes that library and its modules to the compiler and the linker.
    package.dependencies = []
    for target in package.targets { target.dependencies.removeAll { productName($0) != nil } }
    if let sources = Context.environment["MARTLET_THIRD_PARTY_SOURCES"] {
        let headers = "\(sources)/swift-nio-ssl/Sources/CNIOBoringSSL/include"
        package.targets.first { $0.name == "CBoringSSLBinding" }?.cSettings = [.unsafeFlags(["-I", headers])]
    }
default:
    break
}
