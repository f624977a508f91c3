// Old PKCS#12 stores use RC2. A static program cannot load the legacy provider, so only the deprecated functions offer it.
#define OPENSSL_SUPPRESS_DEPRECATED

#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/param_build.h>
#include <openssl/pkcs12.h>
#include <openssl/rand.h>
#include <openssl/rc2.h>
#include <openssl/rsa.h>
#include <openssl/x509v3.h>

// Swift does not import macros that are defined in terms of other macros.
static const int COpenSSLPublicKey = EVP_PKEY_PUBLIC_KEY;
