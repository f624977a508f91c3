#define _GNU_SOURCE
#include "cchecksums.h"

#include <sched.h>
#include <unistd.h>

int martlet_usable_processors(void) {
#if defined(__linux__)
    // One set holds 1024 processors, and Linux supports at most 8192.
    cpu_set_t sets[8];
    if (sched_getaffinity(0, sizeof sets, sets) == 0) return CPU_COUNT_S(sizeof sets, sets);
#endif
    long online = sysconf(_SC_NPROCESSORS_ONLN);
    return online < 1 ? 1 : (int)online;
}
