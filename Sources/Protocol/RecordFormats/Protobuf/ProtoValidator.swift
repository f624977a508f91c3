import SwiftProtobuf

/// Checks a Protobuf message against its type in one pass. Unknown fields are valid, because applications pass them on.
struct ProtoValidator {
    let schema: ProtoSchema
    let budget: StepBudget

    func check(_ payload: ArraySlice<UInt8>, asOneOf types: [Int]) throws {
        for type in types {
            do {
                return try check(payload, as: schema.messages[type], depth: 0)
            } catch let error as FormatError where !error.isOverLimit && type != types.last {
                continue
            }
        }
    }

    private func check(_ payload: ArraySlice<UInt8>, as type: ProtoSchema.Message, depth: Int) throws {
        try FormatLimits.check(depth: depth)
        try budget.charge(type.required.count)
        var input = PayloadReader(payload)
        var missing = Set(type.required)
        while !input.rest.isEmpty {
            let tag = try input.varint()
            let position = type.byNumber[Int(tag >> 3)]
            try FormatError.inside(position.map { ".\(type.fields[$0].name)" } ?? "") {
                let occurrence = try ProtoFields.read(tag, &input, depth: depth) { try budget.charge() }
                guard let position else { return }
                if !missing.isEmpty { missing.remove(position) }
                try check(occurrence, wireType: tag & 7, as: type.fields[position], depth: depth)
            }
        }
        if let position = missing.min() { throw FormatError("it is required, but missing").inside(".\(type.fields[position].name)") }
    }

    private func check(_ value: ProtoFields.Occurrence, wireType: UInt64, as field: ProtoSchema.Field, depth: Int) throws {
        let encoding = field.kind.encoding
        switch field.kind {
        case .unknown: break
        // Java clients register a group as a message, so either encoding is accepted.
        case .message(let index) where value.encoding == .delimited: try check(value.bytes, as: schema.messages[index], depth: depth + 1)
        case .scalar(.string) where wireType == encoding.rawValue: _ = try value.bytes.validatedText()
        case _ where wireType == encoding.rawValue: break
        case _ where wireType == ProtoFields.Occurrence.Encoding.delimited.rawValue && field.isRepeated:
            var packed = PayloadReader(value.bytes)
            while !packed.rest.isEmpty { _ = try ProtoFields.readPacked(encoding, &packed) }
        default: throw FormatError("wire type \(wireType) is not valid for \(field.typeName)")
        }
    }
}
