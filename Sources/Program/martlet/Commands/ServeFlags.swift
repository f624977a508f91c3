// Generated from the settings' declarations. Do not edit. To update: scripts/generate/setting-tables
// swift-format-ignore-file

import ArgumentParser
import NodeConfig

struct ServeFlags: ParsableArguments {
    @Option(help: .about(.dataDir), completion: .directory) var dataDir: String?
    @Option(help: .about(.listen)) var listen: String?
    @Option(help: .about(.advertised)) var advertised: String?
    @Option(help: .about(.adminListen)) var adminListen: String?
    @Option(help: .about(.adminToken)) var adminToken: String?
    @Option(help: .about(.adminTokenFile), completion: .file()) var adminTokenFile: String?
    @Option(help: .about(.adminSecurity)) var adminSecurity: String?
    @Option(help: .about(.consoleListener)) var consoleListener: String?
    @Option(help: .about(.consoleCA), completion: .file()) var consoleCa: String?
    @Option(help: .about(.registryListen)) var schemaRegistryListen: String?
    @Option(help: .about(.registryListener)) var schemaRegistryListener: String?
    @Option(help: .about(.registryURL)) var consoleSchemaRegistryUrl: String?
    @Option(help: .about(.registryUser)) var consoleSchemaRegistryUser: String?
    @Option(help: .about(.registryPasswordFile), completion: .file()) var consoleSchemaRegistryPasswordFile: String?
    @Option(help: .about(.registryCA), completion: .file()) var consoleSchemaRegistryCa: String?
    @Option(help: .about(.peers)) var peers: String?
    @Option(help: .about(.peerListen)) var peerListen: String?
    @Option(help: .about(.peerAdvertised)) var peerAdvertised: String?
    @Option(help: .about(.peerSecurity)) var peerSecurity: String?
    @Option(help: .about(.tlsCertificate), completion: .file()) var tlsCertificate: String?
    @Option(help: .about(.tlsKey), completion: .file()) var tlsKey: String?
    @Option(help: .about(.tlsCA), completion: .file()) var tlsCa: String?
    @Option(help: .about(.tlsCRL), completion: .file()) var tlsCrl: String?
    @Option(help: .about(.tlsPrincipal)) var tlsPrincipal: String?
    @Option(help: .about(.firstUserName)) var firstUserName: String?
    @Option(help: .about(.firstUserPasswordFile), completion: .file()) var firstUserPasswordFile: String?
    @Option(help: .about(.archive)) var archive: String?
    @Option(help: .about(.archiveEndpoint)) var archiveEndpoint: String?
    @Option(help: .about(.archiveRegion)) var archiveRegion: String?
    @Option(help: .about(.archiveAddressing)) var archiveAddressing: String?
    @Option(help: .about(.archiveCredentials)) var archiveCredentials: String?
    @Option(help: .about(.archiveEncryption)) var archiveEncryption: String?
    @Option(help: .about(.archiveKMSKey)) var archiveKmsKey: String?
    @Option(help: .about(.archiveProxy)) var archiveProxy: String?
    @Option(help: .about(.queueBroker)) var seaweedmqBroker: String?
    @Option(help: .about(.queueFiler)) var seaweedmqFiler: String?
    @Option(help: .about(.queueCA), completion: .file()) var seaweedmqTlsCa: String?
    @Option(help: .about(.queueCertificate), completion: .file()) var seaweedmqTlsCertificate: String?
    @Option(help: .about(.queueKey), completion: .file()) var seaweedmqTlsKey: String?
    @Option(help: .about(.queueVerifyHostName)) var seaweedmqTlsVerifyHostName: String?
    @Option(help: .about(.queueSigningKeyFile), completion: .file()) var seaweedmqSigningKeyFile: String?
    @Option(help: .about(.cores)) var cores: String?
    @Option(help: .about(.leaderReturnDelay)) var leaderReturnDelayMs: String?
    @Option(help: .about(.featureLevelMax)) var featureLevelMax: String?
    @Flag(help: .about(.ephemeral)) var ephemeral = false
    @Flag(help: .about(.acceptDataLoss)) var acceptDataLoss = false
    @Flag(help: .about(.acceptRevocationLists)) var acceptRevocationLists = false
    @Flag(help: .about(.joinOnly)) var joinOnly = false
    @Option(help: .about(.expectedNodes)) var expectedNodes: String?
    @Option(help: .about(.readyFile), completion: .file()) var readyFile: String?
    @Option(help: .about(.logLevel)) var logLevel: String?
    @Option(help: .about(.logFormat)) var logFormat: String?
    @Option(help: .about(.auditEvents)) var auditEvents: String?
    @Option(help: .about(.auditFile), completion: .file()) var auditFile: String?

    var values: [(OwnKey, String?)] { [
        (.dataDir, dataDir),
        (.listen, listen),
        (.advertised, advertised),
        (.adminListen, adminListen),
        (.adminToken, adminToken),
        (.adminTokenFile, adminTokenFile),
        (.adminSecurity, adminSecurity),
        (.consoleListener, consoleListener),
        (.consoleCA, consoleCa),
        (.registryListen, schemaRegistryListen),
        (.registryListener, schemaRegistryListener),
        (.registryURL, consoleSchemaRegistryUrl),
        (.registryUser, consoleSchemaRegistryUser),
        (.registryPasswordFile, consoleSchemaRegistryPasswordFile),
        (.registryCA, consoleSchemaRegistryCa),
        (.peers, peers),
        (.peerListen, peerListen),
        (.peerAdvertised, peerAdvertised),
        (.peerSecurity, peerSecurity),
        (.tlsCertificate, tlsCertificate),
        (.tlsKey, tlsKey),
        (.tlsCA, tlsCa),
        (.tlsCRL, tlsCrl),
        (.tlsPrincipal, tlsPrincipal),
        (.firstUserName, firstUserName),
        (.firstUserPasswordFile, firstUserPasswordFile),
        (.archive, archive),
        (.archiveEndpoint, archiveEndpoint),
        (.archiveRegion, archiveRegion),
        (.archiveAddressing, archiveAddressing),
        (.archiveCredentials, archiveCredentials),
        (.archiveEncryption, archiveEncryption),
        (.archiveKMSKey, archiveKmsKey),
        (.archiveProxy, archiveProxy),
        (.queueBroker, seaweedmqBroker),
        (.queueFiler, seaweedmqFiler),
        (.queueCA, seaweedmqTlsCa),
        (.queueCertificate, seaweedmqTlsCertificate),
        (.queueKey, seaweedmqTlsKey),
        (.queueVerifyHostName, seaweedmqTlsVerifyHostName),
        (.queueSigningKeyFile, seaweedmqSigningKeyFile),
        (.cores, cores),
        (.leaderReturnDelay, leaderReturnDelayMs),
        (.featureLevelMax, featureLevelMax),
        (.ephemeral, ephemeral ? "true" : nil),
        (.acceptDataLoss, acceptDataLoss ? "true" : nil),
        (.acceptRevocationLists, acceptRevocationLists ? "true" : nil),
        (.joinOnly, joinOnly ? "true" : nil),
        (.expectedNodes, expectedNodes),
        (.readyFile, readyFile),
        (.logLevel, logLevel),
        (.logFormat, logFormat),
        (.auditEvents, auditEvents),
        (.auditFile, auditFile),
    ]
    }
}
