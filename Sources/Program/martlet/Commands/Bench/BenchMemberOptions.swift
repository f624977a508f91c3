import ArgumentParser
import Bench

extension BenchGroupProtocol: ExpressibleByArgument {}

/// The options that `bench groups` and `bench rebalance` share.
struct BenchMemberOptions: ParsableArguments {
    @Option(name: .customLong("protocol"), help: "The group protocol. With consumer (KIP-848), the server assigns the topic's partitions.")
    var groupProtocol = BenchGroupProtocol.classic

    @Option(help: "With --protocol consumer: partitions of the topic, if it is created. It gets at least one for each member of a group.")
    var partitions = 6

    @Option(help: ArgumentHelp("The client software name and version that members report (KIP-511).", valueName: "name/version"))
    var software: String?

    var softwareNameAndVersion: (name: String, version: String)? {
        guard let parts: [Substring] = software?.split(separator: "/") else { return nil }
        return (name: String(parts[0]), version: String(parts[1]))
    }

    func validate() throws {
        if let software, software.split(separator: "/").count != 2 {
            throw ValidationError("--software \(software): expected NAME/VERSION")
        }
        if partitions < 1 { throw ValidationError("--partitions \(partitions): expected 1 or more") }
    }
}
