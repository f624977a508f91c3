import Foundation

/// Security settings of Kafka 2.8 to 4.3 that Martlet does not implement. Each is listed by its full name, so that a misspelt name is an
/// error.
enum KafkaSecuritySettings {
    /// A setting that loads Java code, which cannot run here.
    private struct PlugIn {
        /// The values with which Kafka behaves as Martlet does. An empty value is accepted too.
        var builtIn: [String] = []
        /// What to do instead.
        var advice: String
    }

    private static let security = "org.apache.kafka.common.security."

    private static let plugIns: [String: PlugIn] = [
        "principal.builder.class": PlugIn(
            builtIn: [security + "authenticator.DefaultKafkaPrincipalBuilder"],
            advice: "derive principals with ssl.principal.mapping.rules, tls.principal or sasl.oauthbearer.sub.claim.name"),
        "create.topic.policy.class.name": PlugIn(advice: "restrict who creates topics with ACLs"),
        "alter.config.policy.class.name": PlugIn(advice: "restrict who changes settings with ACLs"),
        "client.quota.callback.class": PlugIn(advice: "set quotas with martlet quotas set"),
        "sasl.server.callback.handler.class": PlugIn(
            builtIn: [
                security + "plain.internals.PlainServerCallbackHandler", security + "scram.internals.ScramServerCallbackHandler",
                security + "oauthbearer.OAuthBearerValidatorCallbackHandler",
                security + "oauthbearer.secured.OAuthBearerValidatorCallbackHandler",
                security + "authenticator.SaslServerCallbackHandler",
            ], advice: "use SCRAM users, PLAIN users in sasl.jaas.config, or sasl.oauthbearer.jwks.endpoint.url"),
        "sasl.oauthbearer.jwt.validator.class": PlugIn(
            builtIn: [security + "oauthbearer.DefaultJwtValidator", security + "oauthbearer.BrokerJwtValidator"],
            advice: "set sasl.oauthbearer.expected.issuer, .audience and .scope"),
        "ssl.engine.factory.class": PlugIn(builtIn: [security + "ssl.DefaultSslEngineFactory"], advice: tlsAdvice),
        "ssl.provider": PlugIn(builtIn: ["SunJSSE"], advice: tlsAdvice),
        "security.providers": PlugIn(advice: tlsAdvice),
        "ssl.keymanager.algorithm": PlugIn(builtIn: ["SunX509", "NewSunX509", "PKIX"], advice: tlsAdvice),
        "ssl.trustmanager.algorithm": PlugIn(builtIn: ["PKIX", "SunPKIX", "SunX509", "X509", "X.509"], advice: tlsAdvice),
    ]

    private static let tlsAdvice = "configure TLS with tls.certificate, tls.key and tls.ca"

    /// Ignoring these grants no access. They configure a broker as a client of other brokers, or Kerberos, which no listener offers.
    private static let harmless = Set(
        """
        delegation.token.expiry.check.interval.ms delegation.token.master.key
        sasl.client.callback.handler.class sasl.jaas.config sasl.kerberos.kinit.cmd sasl.kerberos.min.time.before.relogin
        sasl.kerberos.principal.to.local.rules sasl.kerberos.service.name sasl.kerberos.ticket.renew.jitter
        sasl.kerberos.ticket.renew.window.factor sasl.login.callback.handler.class sasl.login.class sasl.login.connect.timeout.ms
        sasl.login.read.timeout.ms sasl.login.refresh.buffer.seconds sasl.login.refresh.min.period.seconds
        sasl.login.refresh.window.factor sasl.login.refresh.window.jitter sasl.login.retry.backoff.max.ms sasl.login.retry.backoff.ms
        sasl.mechanism sasl.mechanism.controller.protocol sasl.mechanism.inter.broker.protocol
        sasl.oauthbearer.assertion.algorithm sasl.oauthbearer.assertion.claim.aud sasl.oauthbearer.assertion.claim.exp.seconds
        sasl.oauthbearer.assertion.claim.iss sasl.oauthbearer.assertion.claim.jti.include sasl.oauthbearer.assertion.claim.nbf.seconds
        sasl.oauthbearer.assertion.claim.sub sasl.oauthbearer.assertion.file sasl.oauthbearer.assertion.private.key.file
        sasl.oauthbearer.assertion.private.key.passphrase sasl.oauthbearer.assertion.template.file
        sasl.oauthbearer.client.credentials.client.id sasl.oauthbearer.client.credentials.client.secret
        sasl.oauthbearer.header.urlencode sasl.oauthbearer.jwt.retriever.class sasl.oauthbearer.scope sasl.oauthbearer.token.endpoint.url
        """.split(whereSeparator: \.isWhitespace).map(String.init))

    static func contains(_ key: String) -> Bool { plugIns[key] != nil || harmless.contains(key) }

    /// Why a node must not start with this value, and what to do instead; nil if the setting can be ignored.
    static func objection(to key: String, _ value: String) -> String? {
        let value = value.trimmingCharacters(in: .whitespacesAndNewlines)
        // Kafka's log prints a setting without a value as `null`, and people copy that.
        guard let plugIn = plugIns[key], !(plugIn.builtIn + ["", "null"]).contains(value) else { return nil }
        return "\(value) is Java code, which Martlet cannot run; remove the setting, and \(plugIn.advice)"
    }

    /// The setting that a listener's key names, which may begin with a SASL mechanism; nil if it is none of these.
    /// - Parameter key: without `listener.name.NAME.`.
    static func name(ofListenerKey key: String) -> String? {
        let mechanism = ["plain.", "scram-sha-256.", "scram-sha-512.", "oauthbearer.", "gssapi."].first(where: key.hasPrefix) ?? ""
        let name = String(key.dropFirst(mechanism.count))
        return contains(name) ? name : nil
    }
}
