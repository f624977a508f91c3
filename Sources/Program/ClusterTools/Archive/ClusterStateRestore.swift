import ArchiveRestore
import Authentication
import Authorization
import ClusterMetadata
import DisplayText
import KafkaClient
import KafkaMessages
import KafkaProtocol
import NIOCore
import Quotas

/// Restores what a manifest has besides topics: settings, users, ACLs and quotas. It adds what the cluster lacks, and changes nothing.
struct ClusterStateRestore {
    let manifest: ClusterManifest
    let client: KafkaClient
    let isDryRun: Bool

    /// ACLs that are created with one request.
    private static let aclsPerRequestMax = 1000
    /// Kafka's resource type for a group's settings.
    private static let groupResource: Int8 = 32

    /// - Parameter hasOwnTopics: whether the cluster has topics that do not come from the archive.
    func run(hasOwnTopics: Bool) async -> RestoredState {
        var state = RestoredState()
        func note(_ line: String) { state.lines.append(line) }
        /// - Returns: the failure.
        @discardableResult func restore(_ what: String, _ isAny: Bool, _ body: () async throws -> Int) async -> String? {
            guard isAny else { return nil }
            do {
                let count = try await body()
                note("\(what): \(count) \(isDryRun ? "would be restored" : "restored")")
                return nil
            } catch {
                state.failures.append("\(what): \(error)")
                return state.failures.last
            }
        }
        await restore("cluster-wide settings", !manifest.settings.isEmpty) { try await restoreSettings(hasOwnTopics: hasOwnTopics, note) }
        await restore("groups with settings", !manifest.groups.isEmpty) { try await restoreGroupSettings() }
        await restore("SCRAM credentials", !manifest.credentials.isEmpty) { try await restoreCredentials(note) }
        await restore("quotas", !manifest.quotas.isEmpty) { try await restoreQuotas() }
        state.aclFailure = await restore("ACLs", !manifest.rules.isEmpty) { try await restoreAcls() }
        return state
    }

    private func restoreSettings(hasOwnTopics: Bool, _ report: (String) -> Void) async throws -> Int {
        let known = Set(try await client.nodeConfigs(nil).map(\.name))
        var changes = manifest.settings.filter { !known.contains($0.key) }.sorted { $0.key < $1.key }
        if hasOwnTopics {
            // The restored topics get their former retention as settings of their own.
            let left = changes.map(\.key).filter { $0.hasPrefix("log.") }
            changes.removeAll { left.contains($0.key) }
            if !left.isEmpty {
                report("not restored, because they would apply to this cluster's own topics: \(left.joined(separator: ", "))")
            }
        }
        if !isDryRun, !changes.isEmpty {
            try await client.alterNodeConfigs(nil, changes.map { ConfigChange(key: $0.key, value: $0.value) })
        }
        return changes.count
    }

    private func restoreGroupSettings() async throws -> Int {
        var count = 0
        for settings in manifest.groups {
            let about = "group \(settings.group)"
            let describe = DescribeConfigsRequest.with {
                $0.resources = [
                    .with {
                        $0.resourceType = Self.groupResource
                        $0.resourceName = settings.group
                        $0.configurationKeys = nil
                    }
                ]
            }
            let known = try await client.send(describe, to: .controller).results.flatMap(\.configs)
                .filter { $0.configSource == ConfigSource.group.rawValue }.map(\.name)
            let changes = settings.configs.filter { !known.contains($0.key) }.sorted { $0.key < $1.key }
            guard !changes.isEmpty else { continue }
            count += 1
            guard !isDryRun else { continue }
            var resource = IncrementalAlterConfigsRequest.AlterConfigsResource()
            resource.resourceType = Self.groupResource
            resource.resourceName = settings.group
            resource.configs = changes.map { change in
                .with {
                    $0.name = change.key
                    $0.value = change.value
                }
            }
            let request = IncrementalAlterConfigsRequest.with { $0.resources = [resource] }
            try await client.retrying { [client] () async throws(KafkaClientError) in
                for result in try await client.send(request, to: .controller).responses where !result.errorCode.isNone {
                    throw .refused(result.errorCode, about: about, detail: result.errorMessage)
                }
            }
        }
        return count
    }

    /// A user that exists keeps its credentials and gets no others, so that an old password does not become valid for it.
    private func restoreCredentials(_ report: (String) -> Void) async throws -> Int {
        let known = Dictionary(try await client.users().map { user in (user.name, user.mechanisms.map { $0.0 }) }) { first, _ in first }
        for item in manifest.credentials where known[item.user]?.contains(item.mechanism) == false {
            report(
                "user \(item.user.plain()) exists, so it does not get its archived \(item.mechanism.name) credential: "
                    + "set its password with `martlet users set` if it needs that mechanism")
        }
        let missing = manifest.credentials.filter { known[$0.user] == nil }
        for item in missing where !isDryRun {
            var upsertion = AlterUserScramCredentialsRequest.ScramCredentialUpsertion()
            upsertion.name = item.user
            upsertion.mechanism = Int8(item.mechanism.rawValue)
            upsertion.iterations = item.credential.iterations
            upsertion.salt = ByteBuffer(bytes: item.credential.salt)
            upsertion.storedKey = ByteBuffer(bytes: item.credential.storedKey)
            upsertion.serverKey = ByteBuffer(bytes: item.credential.serverKey)
            let request = AlterUserScramCredentialsRequest.with { $0.upsertions = [upsertion] }
            try await client.retrying { [client] () async throws(KafkaClientError) in
                for result in try await client.send(request, to: .controller).results where !result.errorCode.isNone {
                    throw .refused(result.errorCode, about: "user \(result.user)", detail: result.errorMessage)
                }
            }
        }
        return missing.count
    }

    private func restoreQuotas() async throws -> Int {
        let known = Dictionary(try await client.quotas().map { ($0.entity, $0.quotas) }) { first, _ in first }
        var count = 0
        for item in manifest.quotas {
            let missing = item.values.filter { known[item.entity]?[$0.key.rawValue] == nil }
            count += missing.count
            guard !isDryRun, !missing.isEmpty else { continue }
            try await client.setQuotas(
                of: item.entity, Dictionary(uniqueKeysWithValues: missing.map { ($0.key.rawValue, Double?($0.value)) }))
        }
        return count
    }

    private func restoreAcls() async throws -> Int {
        let known = Set(try await client.rules())
        let missing = manifest.rules.filter { !known.contains($0) }
        for first in stride(from: 0, to: missing.count, by: Self.aclsPerRequestMax) where !isDryRun {
            try await client.addRules(Array(missing[first...].prefix(Self.aclsPerRequestMax)))
        }
        return missing.count
    }
}
