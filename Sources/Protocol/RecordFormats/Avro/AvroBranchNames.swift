/// Decides which values of unions are written as `{"BRANCH": value}`: those that `AvroWriter` would not return to their branch otherwise.
struct AvroBranchNames {
    private let schema: AvroSchema
    /// For one record. When it is spent, every doubtful value gets its name, which is always correct.
    private let budget: StepBudget

    init(_ schema: AvroSchema, payloadBytes: Int) {
        self.schema = schema
        budget = StepBudget(100_000 + 64 * payloadBytes, for: "finding the branch")
    }

    /// Nil if the bare value is enough.
    func name(ofBranch index: Int, in union: Int, for json: ArraySlice<UInt8>) -> String? {
        let branches = schema.branches(of: union)
        let label = schema.details[branches[index]].label
        let found = Result { () throws -> Int? in
            if branches.count > 8 { try budget.charge(branches.count / 8) }
            guard isDoubtful(json, as: index, among: branches) else { return index }
            try budget.charge(json.count / 4)
            let value = try JSONValue(parsing: json)
            // A map whose only key is "map" would keep its branch, but lose that key.
            if value.members?.count == 1, value[label] != nil { return nil }
            return try AvroWriter.branch(for: value, in: union, of: schema, budget)
        }
        if case .success(let branch) = found, branch == index { return nil }
        return label
    }

    /// Spares most unions, such as an optional field, the trial encoding.
    private func isDoubtful(_ json: ArraySlice<UInt8>, as index: Int, among branches: [Int]) -> Bool {
        let first = Unicode.Scalar(json.first ?? 0)
        return branches.indices.contains { other in
            if other != index, mayAccept(schema.types[branches[other]], startingWith: first) { return true }
            return first == "{" && json.dropFirst(2).starts(with: schema.details[branches[other]].label.utf8)
        }
    }

    private func mayAccept(_ kind: AvroSchema.Kind, startingWith first: Unicode.Scalar) -> Bool {
        let isNumber = first == "-" || (first >= "0" && first <= "9")
        return switch kind {
        case .null: first == "n"
        case .boolean: first == "t" || first == "f"
        case .string, .enumeration: first == "\""
        case .int, .long, .float, .double: isNumber || first == "\""
        case .bytes, .fixed: isNumber || first == "\"" || first == "{"
        case .array: first == "["
        case .map, .record: first == "{"
        case .union: true
        }
    }
}
