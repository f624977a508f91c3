#include <openssl/crypto.h>

// By default, libcrypto frees its state in an exit handler. Other threads still run then, so the process could crash instead of exiting
// with its status. Only the first call into libcrypto can turn that off, which is why this one precedes `main`.
__attribute__((constructor)) static void keep_libcrypto_until_the_end(void) { OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL); }
