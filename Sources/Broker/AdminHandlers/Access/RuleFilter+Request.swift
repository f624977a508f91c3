import Authorization
import Gateway
import KafkaProtocol

extension RuleFilter {
    /// Builds a filter from a request's codes. 1 means ANY, and 0 means UNKNOWN, which no client sends.
    /// - Returns: nil if a code is unknown, so that no ACL can match.
    init?(
        type: Int8, name: String?, pattern: Int8, principal: String?, host: String?, operation: Int8, permission: Int8
    ) {
        self.init()
        guard let names = Names(rawValue: pattern) else { return nil }
        self.names = names
        self.name = name.map(Name.init)
        self.principal = principal.map(Name.init)
        self.host = host.map(Name.init)
        self.type = ResourceType(rawValue: type)
        self.operation = AccessOperation(rawValue: operation)
        self.permission = Permission(rawValue: permission)
        guard type == 1 || self.type != nil, operation == 1 || self.operation != nil, permission == 1 || self.permission != nil else {
            return nil
        }
    }
}

extension AccessControl {
    /// A node without an authorizer rejects ACL requests, because an administrator would expect the ACLs to be enforced.
    var aclError: ErrorCode? { isEnabled ? nil : .securityDisabled }

    static let aclErrorText = "No Authorizer is configured on the broker: set authorizer.class.name (docs/operate/security.md)"
}
