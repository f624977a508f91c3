// Linked into the static program only.
//
// A static glibc still loads the modules that /etc/nsswitch.conf names (mdns4, resolve, myhostname). They are built for the machine's own glibc, and can
// crash a program linked with another version. The program therefore uses only the two built-in resolvers: /etc/hosts and DNS.

#include <nss.h>
#include <stdio.h>
#include <stdlib.h>

#if !__GLIBC_PREREQ(2, 34)
#error "packaging needs glibc 2.34 or later (Debian 12, Ubuntu 22.04): older ones cannot resolve names in a static program"
#endif

__attribute__((constructor)) static void use_built_in_resolvers(void) {
    if (__nss_configure_lookup("hosts", "files dns") != 0) {
        perror("martlet: cannot set up name resolution");
        exit(EXIT_FAILURE);
    }
}
