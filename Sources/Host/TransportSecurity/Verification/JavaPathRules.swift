import COpenSSL

/// Java's checks of a valid path that libcrypto lacks, or makes in another way.
struct JavaPathRules {
    /// As in Java's `jdk.certpath.disabledAlgorithms`.
    private static let rsaBitsMin: Int32 = 1024
    /// EdDSA names no digest.
    private static let digests = [
        NID_undef, NID_sha1, NID_sha224, NID_sha256, NID_sha384, NID_sha512, NID_sha512_224, NID_sha512_256, NID_sha3_224, NID_sha3_256,
        NID_sha3_384, NID_sha3_512,
    ]
    private static let curves = [NID_secp224r1, NID_X9_62_prime256v1, NID_secp384r1, NID_secp521r1]
    /// Java accepts the obsolete usages of Microsoft's and Netscape's Server Gated Cryptography in place of serverAuth.
    private static let gatedUsages = ["1.3.6.1.4.1.311.10.3.3", "2.16.840.1.113730.4.1"]
    /// The extensions that may be critical. Libcrypto allows more, such as CRL distribution points, although nothing here obeys them.
    private static let handledExtensions = [
        NID_basic_constraints, NID_key_usage, NID_ext_key_usage, NID_subject_alt_name, NID_name_constraints, NID_certificate_policies,
        NID_policy_constraints, NID_policy_mappings, NID_inhibit_any_policy,
    ]

    /// The peer's own certificate, its issuers up to the anchor, and then the anchor's trusted issuers.
    let path: [DecodedCertificate]
    /// The index of the first trusted certificate.
    let anchor: Int
    let own: CertificateDetails
    let role: ChainVerifier.Role

    func check() throws(ChainFault) {
        // A pinned self-signed certificate serves in either role.
        if anchor > 0 || !path[0].isRoot { try checkUsage() }
        // The owner of a pinned certificate could otherwise issue any name.
        guard anchor == 0 || path[anchor].isAuthority else {
            throw fault(.invalid, at: anchor, "is not a CA: it lacks CA:TRUE")
        }
        for index in 0...anchor {
            try checkKey(at: index)
            guard index < anchor else { continue }
            try checkDigest(at: index)
            try checkCriticalExtensions(at: index)
        }
        for index in path.indices.dropFirst() { try checkConstraints(of: index) }
    }

    private func fault(_ kind: ChainFault.Kind, at index: Int, _ predicate: String) -> ChainFault {
        ChainFault(kind, at: index, of: path, predicate)
    }

    // MARK: Usages and algorithms

    private func checkUsage() throws(ChainFault) {
        let isClient = role == .client
        let unfit = "is not a \(isClient ? "client" : "server") certificate"
        let isGated = own.usages?.contains(where: Self.gatedUsages.contains) ?? false
        // [certificate_usage] A certificate lacks an extended key usage. Remedy: Reissue it. Clients need `clientAuth`, and nodes also need
        // `serverAuth`.
        guard isClient ? own.isForClients : own.isForServers || isGated else {
            throw fault(
                .wrongUsage, at: 0, "\(unfit): its extended key usage lacks \(isClient ? "clientAuth" : "serverAuth") [certificate_usage]")
        }
        guard path[0].allows(KU_DIGITAL_SIGNATURE) else {
            throw fault(.wrongUsage, at: 0, "\(unfit): its key usage lacks digitalSignature")
        }
        guard let types = X509_get_ext_d2i(path[0].handle, NID_netscape_cert_type, nil, nil)?.assumingMemoryBound(to: ASN1_STRING.self)
        else {
            return
        }
        defer { ASN1_BIT_STRING_free(types) }
        guard ASN1_BIT_STRING_get_bit(types, isClient ? 0 : 1) == 1 else { throw fault(.wrongUsage, at: 0, "\(unfit), by its nsCertType") }
    }

    private func checkKey(at index: Int) throws(ChainFault) {
        guard let key = X509_get0_pubkey(path[index].handle) else { throw fault(.invalid, at: index, "has a key that cannot be decoded") }
        switch EVP_PKEY_get_base_id(key) {
        case NID_ED25519, NID_ED448: return
        case NID_rsaEncryption, NID_rsassaPss, NID_dsa:
            guard EVP_PKEY_get_bits(key) < Self.rsaBitsMin else { return }
            throw fault(.invalid, at: index, "has a key of less than \(Self.rsaBitsMin) bits")
        case NID_X9_62_id_ecPublicKey:
            var name = [CChar](repeating: 0, count: 64)
            let isNamed = EVP_PKEY_get_group_name(key, &name, 64, nil) == 1
            if isNamed, Self.curves.contains(OBJ_sn2nid(name)) { return }
        default: break
        }
        throw fault(.invalid, at: index, "has a key of an unsupported type or curve")
    }

    private func checkDigest(at index: Int) throws(ChainFault) {
        var digest = NID_undef
        guard X509_get_signature_info(path[index].handle, &digest, nil, nil, nil) == 1, Self.digests.contains(digest) else {
            throw fault(.invalid, at: index, "is signed with an insecure or unsupported digest")
        }
    }

    private func checkCriticalExtensions(at index: Int) throws(ChainFault) {
        let certificate = path[index].handle
        for position in 0..<max(0, X509_get_ext_count(certificate)) {
            let item = X509_get_ext(certificate, position)
            let identifier = OBJ_obj2nid(X509_EXTENSION_get_object(item))
            if X509_EXTENSION_get_critical(item) == 1, !Self.handledExtensions.contains(identifier) {
                throw fault(.invalid, at: index, "is invalid: \(PathValidation.text(of: X509_V_ERR_UNHANDLED_CRITICAL_EXTENSION))")
            }
        }
    }

    // MARK: Name constraints

    /// Libcrypto has checked the subject and the alternative names against the constraints up to the anchor.
    private func checkConstraints(of index: Int) throws(ChainFault) {
        guard let decoded = X509_get_ext_d2i(path[index].handle, NID_name_constraints, nil, nil) else { return }
        let constraints = decoded.assumingMemoryBound(to: NAME_CONSTRAINTS.self)
        defer { NAME_CONSTRAINTS_free(constraints) }
        var error = index > anchor ? NAME_CONSTRAINTS_check(path[0].handle, constraints) : X509_V_OK
        if error == X509_V_OK, let name = impliedName(under: constraints.pointee, isTrusted: index >= anchor) {
            error = check(name, against: constraints)
        }
        guard error != X509_V_OK else { return }
        let predicate = "has a name that the name constraints of \(path[index].subject) forbid: \(PathValidation.text(of: error))"
        throw fault(.invalid, at: 0, predicate).suspecting(anchor == 0 ? nil : path[min(index, anchor)])
    }

    /// The alternative name for which the common name stands, in the notation of OpenSSL's configuration; nil if none.
    private func impliedName(under constraints: NAME_CONSTRAINTS, isTrusted: Bool) -> String? {
        if case .server(let host?) = role, own.hosts.isEmpty, CertificateDetails.parsed(address: host) == nil {
            return CertificateDetails.isHostName(host) ? "DNS:\(host)" : nil
        }
        // Earlier releases ignore the common name beside alternative names. They know no chain with constraints on addresses.
        let wasIgnored = path[0].hasExtension(NID_subject_alt_name) && (isTrusted || !Self.limitsAddresses(constraints))
        guard !wasIgnored, let name = own.commonName else { return nil }
        if CertificateDetails.parsed(address: name) != nil { return own.addresses.isEmpty ? "IP:\(name)" : nil }
        return own.hosts.isEmpty && CertificateDetails.isHostName(name) ? "DNS:\(name)" : nil
    }

    private static func limitsAddresses(_ constraints: NAME_CONSTRAINTS) -> Bool {
        let lists: [OpaquePointer?] = [constraints.permittedSubtrees, constraints.excludedSubtrees]
        return lists.contains { subtrees in
            (0..<max(0, OPENSSL_sk_num(subtrees))).contains { index in
                OPENSSL_sk_value(subtrees, index).assumingMemoryBound(to: GENERAL_SUBTREE.self).pointee.base.pointee.type == GEN_IPADD
            }
        }
    }

    /// Libcrypto checks only the names in a certificate, so this makes a copy that has the name.
    private func check(_ name: String, against constraints: UnsafeMutablePointer<NAME_CONSTRAINTS>) -> Int32 {
        let copy = X509_dup(path[0].handle)
        let names = X509V3_EXT_conf_nid(nil, nil, NID_subject_alt_name, name)
        defer {
            X509_free(copy)
            X509_EXTENSION_free(names)
        }
        guard copy != nil, names != nil else { return X509_V_ERR_UNSUPPORTED_NAME_SYNTAX }
        X509_EXTENSION_free(X509_delete_ext(copy, X509_get_ext_by_NID(copy, NID_subject_alt_name, -1)))
        guard X509_add_ext(copy, names, -1) == 1 else { return X509_V_ERR_OUT_OF_MEM }
        // This decodes the extensions.
        X509_get_extension_flags(copy)
        return NAME_CONSTRAINTS_check(copy, constraints)
    }
}
