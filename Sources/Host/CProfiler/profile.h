// The table of call stacks that both profilers fill. Recording takes no lock and allocates nothing.
#pragma once

#include "cprofiler.h"

typedef struct {
    /// 0 while the entry is unused.
    uint64_t hash;
    martlet_stack totals;
    uintptr_t frames[MARTLET_FRAMES_MAX];
} stack_entry;

struct martlet_profile {
    /// From a request for the profile until it is freed.
    bool is_claimed;
    bool is_running;
    /// The threads between `martlet_profile_enter` and `martlet_profile_leave`.
    int recorders;
    stack_entry *entries;
    /// Turns the source of the samples off, after the last one has been recorded. NULL if it samples until the process ends.
    void (*finish)(void);
};

/// Returns 0 or EBUSY.
int martlet_profile_claim(martlet_profile *profile);

/// Creates the table, and accepts samples. Returns 0 or an errno.
int martlet_profile_begin(martlet_profile *profile);

/// Whether the profile is running. If so, it does not stop before `martlet_profile_leave`.
bool martlet_profile_enter(martlet_profile *profile);
void martlet_profile_leave(martlet_profile *profile);

/// Adds a sample of the calling thread, and returns the totals of its stack.
/// `instruction` is the interrupted instruction, or 0. `frame` is the frame pointer at which the walk begins.
martlet_stack *martlet_profile_record(martlet_profile *profile, uintptr_t instruction, uintptr_t frame, int64_t count, int64_t bytes);
