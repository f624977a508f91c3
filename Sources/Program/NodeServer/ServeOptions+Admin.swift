import AdminAPI
import Environment
import Foundation
import NodeConfig
import Platform

extension ServeOptions {
    /// The admin server's configuration.
    func admin(logLevel: LogThreshold, _ reported: MetricRegistry, _ tls: AdminTLS?, _ environment: any NodeEnvironment)
        -> AdminServer.Configuration
    {
        var configuration = AdminServer.Configuration(
            host: admin.listen.host, port: Int(admin.listen.port), version: Release.version, logLevel: logLevel, reported: reported)
        configuration.settings = given.map { "\($0.key)=\($0.shownValue), from \($0.source)" }
        configuration.access.takesCertificates = admin.tls.map { $0.policy.peerCertificate != .none } ?? false
        configuration.access.metricsAreOpen = admin.metricsAreOpen
        if let token = admin.token {
            configuration.access.token = { token }
            if let path = admin.tokenFile {
                let file = AdminTokenFile(path, token: token, environment: environment)
                configuration.access.token = { file.token }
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
