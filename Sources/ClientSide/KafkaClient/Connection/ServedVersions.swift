public import KafkaMessages
public import KafkaProtocol

/// The API versions that a node supports, from its ApiVersions response.
public struct ServedVersions: Sendable {
    private var ranges: [Int16: ClosedRange<Int16>] = [:]

    public init(_ response: ApiVersionsResponse) {
        for api in response.apiKeys where api.minVersion <= api.maxVersion { ranges[api.apiKey] = api.minVersion...api.maxVersion }
    }

    /// The highest version that both sides support, at most `newest`; nil if there is none.
    public func highest<Request: RequestMessage>(_: Request.Type, newest: Int16? = nil) -> Int16? {
        guard let served = ranges[Request.wireKey] else { return nil }
        let low = max(served.lowerBound, Request.versions.lowerBound)
        let high = min(served.upperBound, Request.versions.upperBound, newest ?? .max)
        return low <= high ? high : nil
    }

    /// The versions of an API that the node supports; nil if it supports none.
    public subscript(_ api: ApiKey) -> ClosedRange<Int16>? { ranges[api.rawValue] }
}
