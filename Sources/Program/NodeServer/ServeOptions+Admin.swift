import AdminAPI
import Foundation
import NodeConfig
import Platform
import TransportSecurity

extension ServeOptions {
    /// The admin server's configuration.
    func admin(logLevel: LogThreshold, _ reported: MetricRegistry, _ tls: AdminTLS?, _ files: inout NodeFiles) -> AdminServer.Configuration
    {
        var configuration = AdminServer.Configuration(
            host: admin.listen.host, port: Int(admin.listen.port), version: Release.version, logLevel: logLevel, reported: reported)
        configuration.settings = given.map { "\($0.key)=\($0.shownValue), from \($0.source)" }
        configuration.access.takesCertificates = admin.asksForCertificates
        configuration.access.metricsAreOpen = admin.metricsAreOpen
        if let token = admin.token {
            configuration.access.token = { token }
            if let path = admin.tokenFile {
                let file = files.addSecret(OwnKey.adminTokenFile.rawValue, "token", path: path) { try AdminToken.read($0) }
                configuration.access.token = { if case .success(let latest) = file.latest { latest } else { token } }
            }
        }
        if let tls { configuration.secure = { tls.secure($0) } }
        if admin.token == nil, admin.tls == nil {
            let hostName = ProcessInfo.processInfo.hostName
            let names = [admin.listen.host, hostName] + listeners.map { $0.advertisedAddress(hostName: hostName).address.host }
            configuration.hosts = AdminHosts(names: names, metricsAreOpen: admin.isOpen || admin.metricsAreOpen)
        }
        return configuration
    }
}
