#include "binding.h"

#include <CNIOBoringSSL_ssl.h>
#include <pthread.h>
#include <stdlib.h>

#pragma clang diagnostic error "-Wimplicit-function-declaration"
#pragma clang diagnostic error "-Wincompatible-pointer-types"
#pragma clang diagnostic error "-Wint-conversion"

// Further certificates are ignored. Java accepts at most 10.
#define CHAIN_MAX 16

struct verifier {
    void *owner;
    martlet_tls_verify verify;
    martlet_tls_release release;
};

static void free_verifier(void *context, void *pointer, CRYPTO_EX_DATA *data, int index, long number, void *argument) {
    struct verifier *verifier = pointer;
    if (verifier == NULL) return;
    verifier->release(verifier->owner);
    free(verifier);
}

// The slot in which a context owns its verifier.
static int verifier_slot = -1;
static pthread_once_t verifier_slot_once = PTHREAD_ONCE_INIT;

static void reserve_verifier_slot(void) { verifier_slot = SSL_CTX_get_ex_new_index(0, NULL, NULL, NULL, free_verifier); }

// BoringSSL derives the alert from an error code.
static int error_for(uint8_t alert) {
    switch (alert) {
    case SSL_AD_UNKNOWN_CA: return X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY;
    case SSL_AD_CERTIFICATE_EXPIRED: return X509_V_ERR_CERT_HAS_EXPIRED;
    case SSL_AD_CERTIFICATE_REVOKED: return X509_V_ERR_CERT_REVOKED;
    case SSL_AD_UNSUPPORTED_CERTIFICATE: return X509_V_ERR_INVALID_PURPOSE;
    default: return X509_V_ERR_CERT_REJECTED;
    }
}

static int verify_chain(X509_STORE_CTX *verification, void *pointer) {
    const struct verifier *verifier = pointer;
    const SSL *connection = X509_STORE_CTX_get_ex_data(verification, SSL_get_ex_data_X509_STORE_CTX_idx());
    const STACK_OF(CRYPTO_BUFFER) *presented = SSL_get0_peer_certificates(connection);
    martlet_tls_certificate chain[CHAIN_MAX];
    size_t count = 0;
    for (; count < CHAIN_MAX && count < sk_CRYPTO_BUFFER_num(presented); count++) {
        const CRYPTO_BUFFER *certificate = sk_CRYPTO_BUFFER_value(presented, count);
        chain[count] = (martlet_tls_certificate){CRYPTO_BUFFER_data(certificate), CRYPTO_BUFFER_len(certificate)};
    }
    uint8_t alert = verifier->verify(verifier->owner, chain, count, SSL_is_server(connection));
    X509_STORE_CTX_set_error(verification, alert == 0 ? X509_V_OK : error_for(alert));
    return alert == 0;
}

bool martlet_tls_set_verifier(void *context, void *owner, martlet_tls_verify verify, martlet_tls_release release) {
    pthread_once(&verifier_slot_once, reserve_verifier_slot);
    struct verifier *verifier = malloc(sizeof *verifier);
    if (verifier == NULL) return false;
    *verifier = (struct verifier){owner, verify, release};
    if (verifier_slot < 0 || !SSL_CTX_set_ex_data(context, verifier_slot, verifier)) {
        free(verifier);
        return false;
    }
    SSL_CTX_set_cert_verify_callback(context, verify_chain, verifier);
    return true;
}

bool martlet_tls_set_tls13_suites(void *context, const uint16_t *identifiers, size_t count) {
    return SSL_CTX_set1_tls13_ciphers(context, identifiers, NULL, count) == 1;
}

void martlet_tls_disable_resumption(void *context) {
    SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
}
