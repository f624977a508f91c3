// swift-tools-version: 6.2
import PackageDescription

// Your own package names Martlet's git URL here. Without MARTLET_URL this one takes the checkout that it lies in.
let martlet: Package.Dependency =
    Context.environment["MARTLET_URL"].map { .package(url: $0, from: "0.1.0") } ?? .package(name: "martlet", path: "../..")

let package = Package(
    name: "lines",
    dependencies: [martlet],
    targets: [.executableTarget(name: "lines", dependencies: [.product(name: "KafkaClient", package: "martlet")], path: "Sources")]
)
