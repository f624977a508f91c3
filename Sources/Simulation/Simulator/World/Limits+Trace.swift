public import Environment

extension Limits: CustomDebugStringConvertible {
    /// A trace begins with this text, so it must be the same in every process. The default text has the addresses of the features' types.
    public var debugDescription: String {
        let fields = Swift.Mirror(reflecting: self).children.map { label, value -> String in
            var shown = value
            if let features = value as? [ObjectIdentifier: any FeatureLimits], !features.isEmpty {
                shown = features.values.map { "\($0)" }.sorted()
            }
            return "\(label ?? ""): \(String(reflecting: shown))"
        }
        return "Environment.Limits(\(fields.joined(separator: ", ")))"
    }
}
