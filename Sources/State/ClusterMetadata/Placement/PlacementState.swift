import Coordination
package import Environment
package import HashTreeCollections
package import Placement

/// What the metadata records for healing and balancing. Only ``totals`` exists below `FeatureLevel.balancing`.
package struct PlacementState: Sendable {
    /// The partitions whose replicas or leader an operator has chosen.
    package internal(set) var manual = TreeDictionary<RaftGroupID, ManualPlacement>()
    /// Whether an operator has requested a balancing run that has not ended.
    package internal(set) var isBalanceRequested = false
    /// Whether the cluster was bootstrapped with healing, and not upgraded to it.
    package internal(set) var healsByDefault = false
    /// Follows from the topics, so it is not stored.
    package internal(set) var totals = ReplicaTotals()

    mutating func replay(_ change: PlacementChange) {
        switch change {
        case .markManual(let groups, let kind):
            for group in groups where manual[group] != .replicas { manual[group] = kind }
        case .forgetManual: manual = [:]
        case .requestBalance(let isRequested): isBalanceRequested = isRequested
        case .healByDefault: healsByDefault = true
        }
    }
}

/// Since `FeatureLevel.balancing`.
package enum PlacementChange: Sendable {
    case markManual([RaftGroupID], ManualPlacement)
    case forgetManual
    case requestBalance(Bool)
    case healByDefault
}

extension EntryWriter {
    mutating func placementChange(_ change: PlacementChange) {
        switch change {
        case .markManual(let groups, let kind):
            int(UInt8(1))
            list(groups) { $0.int($1.rawValue) }
            int(kind.rawValue)
        case .forgetManual: int(UInt8(2))
        case .requestBalance(let isRequested):
            int(UInt8(3))
            flag(isRequested)
        case .healByDefault: int(UInt8(4))
        }
    }

    mutating func placementState(_ state: PlacementState) {
        list(state.manual.sorted { $0.key < $1.key }) {
            $0.int($1.key.rawValue)
            $0.int($1.value.rawValue)
        }
        flag(state.isBalanceRequested)
        flag(state.healsByDefault)
    }
}

extension EntryReader {
    mutating func placementChange() throws(EntryCodingError) -> PlacementChange {
        let kind: UInt8 = try int()
        switch kind {
        case 1:
            let groups = try list { (reader: inout EntryReader) throws(EntryCodingError) in RaftGroupID(try reader.int()) }
            return .markManual(groups, try manualPlacement())
        case 2: return .forgetManual
        case 3: return .requestBalance(try flag())
        case 4: return .healByDefault
        default: throw EntryCodingError(description: "a placement change of kind \(kind): written by a newer Martlet; upgrade this node")
        }
    }

    mutating func placementState(into state: inout PlacementState) throws(EntryCodingError) {
        let manual = try list { (reader: inout EntryReader) throws(EntryCodingError) in
            (RaftGroupID(try reader.int()), try reader.manualPlacement())
        }
        for (group, kind) in manual { state.manual[group] = kind }
        state.isBalanceRequested = try flag()
        state.healsByDefault = try flag()
    }

    private mutating func manualPlacement() throws(EntryCodingError) -> ManualPlacement {
        let number: UInt8 = try int()
        guard let kind = ManualPlacement(rawValue: number) else {
            throw EntryCodingError(description: "a manual placement of kind \(number): written by a newer Martlet; upgrade this node")
        }
        return kind
    }
}
