import Foundation

/// Everything that is needed to use a store.
package struct StoreSettings: Hashable, Sendable {
    package var address: StoreAddress
    package var credentials: CredentialSource
    /// A PEM file with the CAs that may issue the store's certificate; nil for the system's trusted CAs.
    package var authorities: String?
    /// Nil leaves encryption to the bucket's default.
    package var encryption: StoreEncryption?
    /// The KMS key for ``StoreEncryption/kms`` and ``StoreEncryption/dualLayerKMS``; nil for the account's default key.
    package var kmsKey: String?
    package var proxy: StoreProxy?

    package init(_ address: StoreAddress, _ credentials: CredentialSource) {
        self.address = address
        self.credentials = credentials
    }
}

/// The values of `x-amz-server-side-encryption`.
package enum StoreEncryption: String, CaseIterable, Sendable {
    case storeKeys = "AES256"
    case kms = "aws:kms"
    case dualLayerKMS = "aws:kms:dsse"

    package var usesKMS: Bool { self != .storeKeys }
}

/// An HTTP proxy that tunnels connections with CONNECT.
package struct StoreProxy: Hashable, Sendable, CustomStringConvertible, CustomReflectable {
    let host: String
    let port: Int
    let user: String?
    let password: String

    /// Nil unless the URL has the form `http://[USER:PASSWORD@]HOST:PORT`.
    package init?(_ url: String) {
        guard let parts = URLComponents(string: url), parts.scheme == "http", let host = parts.host, !host.isEmpty, let port = parts.port,
            (1...65535).contains(port), ["", "/"].contains(parts.path), parts.query == nil
        else { return nil }
        self.host = host.filter { $0 != "[" && $0 != "]" }
        self.port = port
        user = parts.user
        password = parts.password ?? ""
    }

    /// Omits the password, which must never be logged.
    package var description: String { "\(host):\(port)" }
    package var customMirror: Mirror { Mirror(self, children: ["host": host, "port": port]) }
}
