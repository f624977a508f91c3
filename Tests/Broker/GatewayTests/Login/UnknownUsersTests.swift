import Authentication
import ClusterMetadata
import Environment
import KafkaProtocol
import Testing

@testable import Gateway

struct UnknownUsersTests {
    private func register(_ node: Int32, directory: UInt64) -> MetadataCommand {
        .registerNode(NodeRecord(id: NodeID(node), directory: directory, rack: nil, endpoints: []))
    }

    private func salt(_ commands: [MetadataCommand], settings: [String: String] = [:]) -> [UInt8] {
        var image = MetadataImage()
        for command in [.formCluster(id: KafkaUUID(high: 1, low: 2))] + commands { image.replay(command) }
        return UnknownUsers(image, settings: settings).credential(of: "nobody", .sha512).salt
    }

    @Test func theSaltDependsOnSecretsBesideTheClusterID() {
        let founders = [register(1, directory: 11), register(2, directory: 22)]
        #expect(salt(founders) != salt([register(1, directory: 11), register(2, directory: 23)]))
        #expect(salt(founders) != salt(founders, settings: ["delegation.token.secret.key": "secret"]))
    }

    @Test func theSaltSurvivesNewDisksAndNewUsers() {
        let founders = [register(1, directory: 11), register(2, directory: 22)]
        let user = ScramCredential(salt: [1], iterations: 4096, storedKey: [2], serverKey: [3])
        #expect(salt(founders) == salt(founders + [register(1, directory: 12), .setCredential(user: "alice", .sha512, user)]))
    }
}
