import DisplayText
import KafkaClient

/// The output of `kafka-consumer-groups --describe` for one group.
struct ScriptGroupTables {
    let group: GroupDescription
    let isVerbose: Bool
    let client: KafkaClient

    /// - Parameter view: `offsets`, `members` or `state`.
    func print(_ view: String) async throws {
        guard group.exists else { return ConsumerGroupsScript.report("Consumer group '\(group.id.plain())' does not exist.") }
        if group.state == "Empty" {
            Console.noteDocument("\nConsumer group '\(group.id.plain())' has no active members.")
        } else if group.state != "Stable" {
            Console.noteDocument("\nWarning: Consumer group '\(group.id.plain())' is rebalancing.")
        }
        switch view {
        case "members": printMembers()
        case "state": try await printState()
        default: try await printOffsets()
        }
    }

    private func print(_ table: ScriptTable, verboseColumns: [String], hidden: [String] = []) {
        if !table.rows.isEmpty { Console.lines([""] + table.lines(without: hidden + (isVerbose ? [] : verboseColumns))) }
    }

    private func cell(_ value: (some CustomStringConvertible)?) -> String { value.flatMap { "\($0)".isEmpty ? nil : "\($0)" } ?? "-" }

    private func printOffsets() async throws {
        let committed = try await client.committedOffsets(of: group.id)
        let owners = group.owners
        let places = Set(committed.keys).union(owners.keys).sorted()
        let ends = try await client.offsets(of: .latest, in: places)
        var table = ScriptTable([
            "GROUP": 15, "TOPIC": 15, "PARTITION": 10, "LEADER-EPOCH": 15, "CURRENT-OFFSET": 15, "LOG-END-OFFSET": 15, "LAG": 15,
            "CONSUMER-ID": 15, "HOST": 15, "CLIENT-ID": 0,
        ])
        for place in places {
            let commit = committed[place]
            let owner = owners[place]
            let lag = commit.flatMap { commit in ends[place].map { $0 &- commit.offset } }
            table.rows.append([
                group.id, place.topic, "\(place.partition)", cell(commit?.leaderEpoch), cell(commit?.offset), cell(ends[place]), cell(lag),
                cell(owner?.id), cell(owner?.host), cell(owner?.clientID),
            ])
        }
        print(table, verboseColumns: ["LEADER-EPOCH"])
    }

    private func printMembers() {
        func assignment(_ places: [TopicPartition]?) -> String {
            let topics = Dictionary(grouping: places ?? [], by: \.topic).map { topic, places in
                "\(topic):\(places.map { "\($0.partition)" }.joined(separator: ","))"
            }
            return cell(topics.sorted().joined(separator: ";"))
        }
        var table = ScriptTable([
            "GROUP": 15, "CONSUMER-ID": 15, "GROUP-INSTANCE-ID": 17, "HOST": 15, "CLIENT-ID": 15, "#PARTITIONS": 15, "CURRENT-EPOCH": 15,
            "CURRENT-ASSIGNMENT": 20, "TARGET-EPOCH": 15, "TARGET-ASSIGNMENT": 0,
        ])
        for member in group.members {
            table.rows.append([
                group.id, member.id, cell(member.instanceID), member.host, member.clientID, "\(member.assigned?.count ?? 0)",
                cell(member.epoch), assignment(member.assigned), cell(group.assignmentEpoch), assignment(member.target),
            ])
        }
        print(
            table, verboseColumns: ["CURRENT-EPOCH", "CURRENT-ASSIGNMENT", "TARGET-EPOCH", "TARGET-ASSIGNMENT"],
            hidden: group.members.contains { $0.instanceID != nil } ? [] : ["GROUP-INSTANCE-ID"])
    }

    private func printState() async throws {
        let address = try await ScriptConnection.metadata(client, topics: []).broker(group.coordinator)?.address
        var table = ScriptTable([
            "GROUP": 15, "COORDINATOR (ID)": 25, "ASSIGNMENT-STRATEGY": 20, "STATE": 20, "GROUP-EPOCH": 15, "TARGET-ASSIGNMENT-EPOCH": 25,
            "#MEMBERS": 0,
        ])
        table.rows.append([
            group.id, "\(cell(address))  (\(group.coordinator))", cell(group.assignor), group.state,
            cell(group.assignmentEpoch == nil ? nil : group.generation), cell(group.assignmentEpoch), "\(group.members.count)",
        ])
        print(table, verboseColumns: ["GROUP-EPOCH", "TARGET-ASSIGNMENT-EPOCH"])
    }
}
