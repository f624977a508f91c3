import Authentication
import Authorization
import Browsing
import KafkaClient
import KafkaMessages
import KafkaProtocol
import Quotas

/// Builds the Access page: users, ACLs and quotas.
struct AccessLists {
    let pages: ConsolePages

    private var client: KafkaClient { pages.client }
    private var query: ConsoleQuery { pages.query }

    struct AccessPage: Encodable {
        struct User: Encodable {
            var name: String
            var mechanisms: [String]
        }

        struct Rule: Encodable {
            var rule: ConsoleAcl
            /// The resources in words.
            var resource: String
        }

        struct QuotaRow: Encodable {
            var entity: ConsoleEntity
            /// The entity in words.
            var name: String
            var values: [String: Double]
        }

        /// Only the list of the open tab is set, and none if it cannot be read.
        var users: [User]?
        var rules: [Rule]?
        var quotas: [QuotaRow]?
        var paging: Paging?
        /// Why the list cannot be read. The other tabs need other ACLs, so this does not fail the page.
        var refusal: String?
        var mayChange = false
        /// The operations that apply to each type of resource.
        var operations: [String: [String]]?
    }

    func page() async throws -> AccessPage {
        let tab = try query.choice("tab", of: "users", "rules", "quotas")
        let needle = Needle(query["search"] ?? "")
        var page: AccessPage
        do {
            switch tab {
            case "users": page = try await users(needle)
            case "rules": page = try await rules(needle)
            default: page = try await quotas(needle)
            }
        } catch let error as KafkaClientError where error.code == .clusterAuthorizationFailed || error.code == .securityDisabled {
            return AccessPage(refusal: "\(error)")
        }
        let may = try await pages.allowed {
            let request = DescribeClusterRequest.with { $0.includeClusterAuthorizedOperations = true }
            return try await client.send(request, to: .any).clusterAuthorizedOperations
        }
        // Without Describe on the cluster, a user is not told its operations. It can still have AlterConfigs, which quotas need.
        let isAllowed = tab == "quotas" ? may.isEmpty || may.contains("AlterConfigs") : may.contains("Alter")
        page.mayChange = pages.guest.readOnly == nil && isAllowed
        return page
    }

    private func users(_ needle: Needle) async throws -> AccessPage {
        let all = try await client.users().filter { needle.isIn($0.name) }
            .map { AccessPage.User(name: $0.name, mechanisms: $0.mechanisms.map(\.mechanism.name)) }
        let shown = try SortedPage(
            all, query, standard: "name", columns: ["name": { .text($0.name) }, "mechanisms": { .text($0.mechanisms.joined()) }])
        return AccessPage(users: shown.rows, paging: shown.paging)
    }

    private func rules(_ needle: Needle) async throws -> AccessPage {
        let all = try await client.rules().filter { needle.isIn($0.principal.text) || needle.isIn($0.resource.name.text) }
        let shown = try SortedPage(
            all, query, standard: "principal",
            columns: [
                "principal": { .text($0.principal.text) }, "permission": { .text("\($0.permission)") },
                "operation": { .text("\($0.operation)") }, "resource": { .text("\($0.resource)") }, "host": { .text($0.host.text) },
            ])
        var page = AccessPage(rules: shown.rows.map { AccessPage.Rule(rule: ConsoleAcl($0), resource: "\($0.resource)") })
        page.paging = shown.paging
        page.operations = Dictionary(
            uniqueKeysWithValues: ResourceType.allCases.map { type in
                ("\(type)", AccessOperation.allCases.filter { $0 == .all || type.operations.contains(OperationSet($0)) }.map(\.description))
            })
        return page
    }

    private func quotas(_ needle: Needle) async throws -> AccessPage {
        let all = try await client.quotas()
            .map { AccessPage.QuotaRow(entity: ConsoleEntity($0.entity), name: "\($0.entity)", values: $0.quotas) }
            .filter { needle.isIn($0.name) }
        func value(_ quota: Quota) -> (AccessPage.QuotaRow) -> SortKey {
            // Positive numbers have the order of their bit patterns.
            { .count($0.values[quota.rawValue]?.bitPattern) }
        }
        let shown = try SortedPage(
            all, query, standard: "name",
            columns: [
                "name": { .text($0.name) }, Quota.producedBytes.rawValue: value(.producedBytes),
                Quota.fetchedBytes.rawValue: value(.fetchedBytes), Quota.requestTime.rawValue: value(.requestTime),
                Quota.partitionChanges.rawValue: value(.partitionChanges), Quota.connections.rawValue: value(.connections),
            ])
        return AccessPage(quotas: shown.rows, paging: shown.paging)
    }
}
