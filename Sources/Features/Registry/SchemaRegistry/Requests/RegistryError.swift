package import RecordFormats

extension RegistryResponse {
    package init(failure: any Error) {
        switch failure {
        case let error as RegistryError: self.init(error.code, error.description)
        case let error as FormatError: self.init(error.isOverLimit ? .tooLarge : .invalidSchema, "Invalid schema: \(error)")
        default: self.init(.store, "\(failure)")
        }
    }
}

/// Why a request failed. Clients match the first words of some messages, so those are the usual ones.
package struct RegistryError: Error, CustomStringConvertible {
    package let code: RegistryResponse.Code
    package let description: String

    package init(_ code: RegistryResponse.Code, _ message: String) {
        self.code = code
        description = message
    }

    static func missing(_ subject: Subject) -> RegistryError { RegistryError(.noSubject, "Subject '\(subject)' not found.") }

    static func missing(version: Int32?) -> RegistryError { RegistryError(.noVersion, "Version \(version ?? -1) not found.") }
}
