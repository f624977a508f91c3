import AdminAPI
import Foundation
import Gateway
import NodeConfig
import Platform

extension RegistryPortOptions {
    /// - Parameter tls: that of its client listener, if it has one.
    func configuration(tls: ClientTLS?) -> RegistryServer.Configuration {
        var configuration = RegistryServer.Configuration(host: listen.host, port: Int(listen.port), listener: ListenerName(listener.name))
        if let tls {
            configuration.secure = { loops in
                let own = tls.moved(to: loops, as: AuditEvent.Client.registry)
                return { channel, secured in try own.secure(channel, of: channel.remoteAddress?.unmapped, secured: secured) }
            }
        } else if listener.login == nil, listen.host.isLoopbackHost {
            // On other addresses, clients use names that the node cannot know.
            let hostName = ProcessInfo.processInfo.hostName
            configuration.hosts = AdminHosts(
                names: [hostName, listener.advertisedAddress(hostName: hostName).address.host], metricsAreOpen: false)
        }
        return configuration
    }
}
