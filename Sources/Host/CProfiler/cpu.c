// The kernel sends SIGPROF to the running thread each time the process has used another interval of CPU time.
#include "profile.h"

#include <errno.h>
#include <signal.h>
#include <sys/time.h>
#include <ucontext.h>

static int set_timer(long microseconds) {
    const struct itimerval timer = {.it_interval.tv_usec = microseconds, .it_value.tv_usec = microseconds};
    return setitimer(ITIMER_PROF, &timer, NULL);
}

/// The handler stays installed, because a signal that is still pending would otherwise terminate the process.
static void finish(void) { set_timer(0); }

static martlet_profile profile = {.finish = finish};

static void take_sample(int signal, siginfo_t *info, void *context) {
    (void)signal;
    (void)info;
    if (!martlet_profile_enter(&profile)) return;
    const mcontext_t *registers = &((const ucontext_t *)context)->uc_mcontext;
#if defined(__x86_64__)
    martlet_profile_record(&profile, (uintptr_t)registers->gregs[REG_RIP], (uintptr_t)registers->gregs[REG_RBP], 1, 0);
#elif defined(__aarch64__)
    martlet_profile_record(&profile, registers->pc, registers->regs[29], 1, 0);
#else
    (void)registers;
    martlet_profile_record(&profile, 0, (uintptr_t)__builtin_frame_address(0), 1, 0);
#endif
    martlet_profile_leave(&profile);
}

martlet_profile *martlet_profile_cpu(int *error) {
    *error = martlet_profile_claim(&profile);
    if (*error != 0) return NULL;
    *error = martlet_profile_begin(&profile);
    if (*error != 0) {
        martlet_profile_free(&profile);
        return NULL;
    }
    const struct sigaction action = {.sa_sigaction = take_sample, .sa_flags = SA_SIGINFO | SA_RESTART};
    if (sigaction(SIGPROF, &action, NULL) == 0 && set_timer(MARTLET_CPU_SAMPLE_MICROSECONDS) == 0) return &profile;
    *error = errno;
    martlet_profile_stop(&profile);
    martlet_profile_free(&profile);
    return NULL;
}
