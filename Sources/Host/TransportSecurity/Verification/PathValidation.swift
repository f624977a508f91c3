import COpenSSL
import Environment

/// Lets libcrypto build and validate one path from a certificate to a trusted one (RFC 5280, section 6).
enum PathValidation {
    /// Every trusted certificate is a trust anchor, whether it is a root, an intermediate CA or the peer's own.
    /// - Returns: `own`, then its issuers up to the anchor.
    static func path(
        from own: DecodedCertificate, through presented: [DecodedCertificate], to trusted: [DecodedCertificate]
    ) throws(ChainFault) -> [DecodedCertificate] {
        let verification = X509_STORE_CTX_new()
        let presentedStack = OPENSSL_sk_new_null()
        let trustedStack = OPENSSL_sk_new_null()
        defer {
            X509_STORE_CTX_free(verification)
            OPENSSL_sk_free(presentedStack)
            OPENSSL_sk_free(trustedStack)
        }
        guard verification != nil, push(presented, onto: presentedStack), push(trusted, onto: trustedStack),
            X509_STORE_CTX_init(verification, nil, own.handle, presentedStack) == 1, configure(verification)
        else { throw ChainFault(.invalid, at: 0, of: [own], "cannot be verified: libcrypto is out of memory") }
        X509_STORE_CTX_set0_trusted_stack(verification, trustedStack)
        let isValid = X509_verify_cert(verification) == 1

        let chain = X509_STORE_CTX_get0_chain(verification)
        let issuers = (1..<max(1, OPENSSL_sk_num(chain))).compactMap { index in
            let handle = OpaquePointer(OPENSSL_sk_value(chain, index))
            return presented.first { $0.handle == handle } ?? trusted.first { $0.handle == handle }
        }
        let path = [own] + issuers
        guard isValid else {
            let depth = min(max(0, Int(X509_STORE_CTX_get_error_depth(verification))), issuers.count)
            throw fault(X509_STORE_CTX_get_error(verification), at: depth, of: path)
        }
        return path
    }

    private static func push(_ certificates: [DecodedCertificate], onto stack: OpaquePointer?) -> Bool {
        stack != nil && certificates.allSatisfy { OPENSSL_sk_push(stack, UnsafeRawPointer($0.handle)) > 0 }
    }

    /// Sets no purpose, because libcrypto would also require it of the CAs. ``JavaPathRules`` checks usages and common names.
    private static func configure(_ verification: OpaquePointer?) -> Bool {
        X509_STORE_CTX_set_verify_cb(verification) { isValid, verification in
            isValid == 1 || PathValidation.isForgiven(verification) ? 1 : 0
        }
        let parameters = X509_STORE_CTX_get0_param(verification)
        X509_VERIFY_PARAM_set_hostflags(parameters, UInt32(X509_CHECK_FLAG_NEVER_CHECK_SUBJECT))
        return X509_VERIFY_PARAM_set_flags(parameters, UInt(X509_V_FLAG_PARTIAL_CHAIN | X509_V_FLAG_POLICY_CHECK)) == 1
            && X509_VERIFY_PARAM_add0_policy(parameters, OBJ_nid2obj(NID_any_policy)) == 1
    }

    /// Java ignores these extensions of an anchor. ``JavaPathRules`` decides whether the anchor may be an issuer.
    private static func isForgiven(_ verification: OpaquePointer?) -> Bool {
        let ignored = [X509_V_ERR_PATH_LENGTH_EXCEEDED, X509_V_ERR_UNHANDLED_CRITICAL_EXTENSION, X509_V_ERR_INVALID_CA]
        return ignored.contains(X509_STORE_CTX_get_error(verification))
            && X509_STORE_CTX_get_error_depth(verification) >= X509_STORE_CTX_get_num_untrusted(verification)
    }

    private static func fault(_ error: Int32, at depth: Int, of path: [DecodedCertificate]) -> ChainFault {
        let details = path[depth].details ?? CertificateDetails()
        let above = path[(depth + 1)...]
        func make(_ kind: ChainFault.Kind, _ predicate: String) -> ChainFault { ChainFault(kind, at: depth, of: path, predicate) }
        switch error {
        case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT, X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY, X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT,
            X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN, X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
            return make(.unknownIssuer, "was issued by \(details.issuer), which is not a trusted CA")
        case X509_V_ERR_CERT_SIGNATURE_FAILURE:
            return make(.unknownIssuer, "was signed by a namesake of \(details.issuer), which is not a trusted CA")
                .suspecting(above.first)
        case X509_V_ERR_CERT_HAS_EXPIRED where path[depth].details != nil:
            return make(.expired, "expired on \(details.notAfter.day)")
        case X509_V_ERR_CERT_NOT_YET_VALID where path[depth].details != nil:
            return make(.expired, "is not valid before \(details.notBefore.day): is a clock wrong?")
        case X509_V_ERR_PERMITTED_VIOLATION, X509_V_ERR_EXCLUDED_VIOLATION:
            return make(.invalid, "has a name that the name constraints of its CA forbid: \(text(of: error))")
                .suspecting(above.first { $0.hasExtension(NID_name_constraints) })
        default: return make(.invalid, "is invalid: \(text(of: error))")
        }
    }

    static func text(of error: Int32) -> String { String(cString: X509_verify_cert_error_string(Int(error))) }
}
