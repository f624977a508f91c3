// Appends a note to a file when a thread crashes. This is C, because a signal handler may neither allocate nor lock.

#include <stdint.h>

/// The file has these in the machine's byte order. Group 0 stands for no note.
typedef struct {
    uint64_t group, first, last, term;
} martlet_crash_note;

/// Handles the signals of a crash from now on, and then passes them to their previous handlers. Call it once. The file must stay open.
/// Returns 0, or the errno.
int martlet_record_crashes(int file);

/// Sets the calling thread's note.
void martlet_set_crash_note(martlet_crash_note note);
