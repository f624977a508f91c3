#include "ccrashnote.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>

static _Thread_local martlet_crash_note current;
static int notes;
static struct sigaction previous[NSIG];

static void record(int number) {
    // If this fails, the next crash tries again.
    if (current.group != 0 && write(notes, &current, sizeof current) > 0) fdatasync(notes);
    current.group = 0;
    // The last log lines often explain the crash. Their thread gets 20 ms to write them.
    poll(NULL, 0, 20);
    sigaction(number, &previous[number], NULL);
    raise(number);
}

int martlet_record_crashes(int file) {
    static const int numbers[] = {SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGFPE, SIGSEGV};
    const struct sigaction action = {.sa_handler = record, .sa_flags = SA_ONSTACK};
    notes = file;
    for (size_t index = 0; index < sizeof numbers / sizeof *numbers; index++) {
        if (sigaction(numbers[index], &action, &previous[numbers[index]]) != 0) return errno;
    }
    return 0;
}

void martlet_set_crash_note(martlet_crash_note note) { current = note; }
