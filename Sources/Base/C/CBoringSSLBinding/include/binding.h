// The few settings of a TLS context that NIOSSL has no API for. binding.c is compiled against the headers of NIOSSL's BoringSSL, so a
// version that changes these functions fails the build. This header must not include them: their names clash with OpenSSL's.
//
// Each `context` is an SSL_CTX that has no connections yet.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/// A certificate in DER.
typedef struct {
    const uint8_t *_Nonnull bytes;
    size_t count;
} martlet_tls_certificate;

/// Judges the certificates that a peer has presented, its own first. They are valid only during the call.
/// Returns 0 to accept them, or the number of the alert to send (RFC 8446, section 6).
typedef uint8_t (*martlet_tls_verify)(void *_Nonnull owner, const martlet_tls_certificate *_Nonnull chain, size_t count, bool is_client);

typedef void (*martlet_tls_release)(void *_Nonnull owner);

/// Replaces BoringSSL's verifier. If this succeeds, `release` is called when the context and all its connections are gone.
bool martlet_tls_set_verifier(void *_Nonnull context, void *_Nonnull owner, _Nonnull martlet_tls_verify verify,
                              _Nonnull martlet_tls_release release);

/// Limits the TLS 1.3 cipher suites to these, in order of preference.
bool martlet_tls_set_tls13_suites(void *_Nonnull context, const uint16_t *_Nonnull identifiers, size_t count);

/// Makes every connection go through a full handshake.
void martlet_tls_disable_resumption(void *_Nonnull context);
