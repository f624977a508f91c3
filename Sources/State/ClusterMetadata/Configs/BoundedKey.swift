/// A group setting, with the broker settings that hold its default and its bounds. For `share.x`, these are `group.share.x`,
/// `group.share.min.x` and `group.share.max.x`.
package struct BoundedKey<Value: Sendable>: Sendable {
    let standard: BrokerKey<Value>
    let low: BrokerKey<Value>
    let high: BrokerKey<Value>
    let entry: GroupConfigs.Entry

    private init(
        own: BrokerKey<Value>, _ value: Int, _ bounds: ClosedRange<Int>, _ rule: ConfigRule, listsBounds: Bool,
        update: ConfigDefinition.Update, _ documentation: String
    ) {
        let kind = own.name.prefix { $0 != "." }
        func key(
            _ infix: String, _ value: Int, isListed: Bool, update: ConfigDefinition.Update = .atStart, _ text: String
        ) -> BrokerKey<Value> {
            let name = "group.\(kind)\(infix)\(own.name.dropFirst(kind.count))"
            return BrokerConfigs.key(name, own.type, "\(value)", rule, update, isListedOnlyWhenSet: !isListed, text)
        }
        let subject = kind == "consumer" ? " \(own.name)" : ""
        standard = key("", value, isListed: true, update: update, documentation)
        low = key(".min", bounds.lowerBound, isListed: listsBounds, "The minimum\(subject) that a group may set.")
        high = key(".max", bounds.upperBound, isListed: listsBounds, "The maximum\(subject) that a group may set.")
        entry = GroupConfigs.Entry(config: own.definition, broker: (standard.name, low.name, high.name))
    }

    /// A timing of a group's members, in milliseconds.
    /// - Parameter update: how the broker's default can change.
    init(
        _ name: String, _ value: Int, _ bounds: ClosedRange<Int>, update: ConfigDefinition.Update = .atStart, ofGroup: String,
        ofBroker: String
    )
    where Value == Duration {
        let own = GroupConfigs.key(name, .milliseconds(.int), "\(value)", .atLeast(1), isListed: true, ofGroup)
        self.init(own: own, value, bounds, .atLeast(Int64(min(1, bounds.lowerBound))), listsBounds: true, update: update, ofBroker)
    }

    init(_ name: String, _ value: Int, _ bounds: ClosedRange<Int>, _ rule: ConfigRule, _ documentation: String)
    where Value == Int {
        let own = GroupConfigs.key(name, .int, "\(value)", rule, isListed: true, documentation)
        self.init(own: own, value, bounds, rule, listsBounds: false, update: .atStart, documentation)
    }

    /// The name of the group's setting.
    package var name: String { entry.config.name }

    /// The group's own value, or else the broker's.
    package func value(in own: [String: String]?, _ broker: BrokerSettings) -> Value {
        standard.parse(own?[entry.config.name]) ?? broker[standard]
    }
}
