// Sampling profilers for this process. They are in C because they run in a signal handler and inside malloc, where Swift must not.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    /// The CPU time that one sample stands for.
    MARTLET_CPU_SAMPLE_MICROSECONDS = 10000,
    /// The average number of allocated bytes between two samples. A quarter of it would cost 2% of the CPU time for compressed batches.
    MARTLET_MEMORY_SAMPLE_BYTES = 2 * 1024 * 1024,
    /// The distinct call stacks of a profile. Samples of further ones are counted in one stack without frames.
    MARTLET_STACKS_MAX = 16384,
    /// The frames of a call stack. Outer ones are dropped.
    MARTLET_FRAMES_MAX = 96,
};

/// The totals of one call stack.
typedef struct {
    /// Samples of the CPU, or estimated allocations, since the profile was requested.
    int64_t count;
    int64_t bytes;
    /// The allocations since `martlet_sample_memory` that have not been freed.
    int64_t live_count;
    int64_t live_bytes;
    size_t depth;
    /// An address inside each function, the innermost first.
    const uintptr_t *_Nullable frames;
} martlet_stack;

typedef struct martlet_profile martlet_profile;

/// Starts to sample the threads that use the CPU.
/// Returns NULL and sets `error` on failure: EBUSY if the previous profile of this kind has not been freed.
martlet_profile *_Nullable martlet_profile_cpu(int *_Nonnull error);

/// Samples the calls of malloc until the process ends. Call it once.
/// Returns 0 or an errno: ENOTSUP unless the program is linked with packaging/allocations.c.
int martlet_sample_memory(void);

/// Like `martlet_profile_cpu`, for those samples. The error is ENOTSUP unless `martlet_sample_memory` has succeeded.
martlet_profile *_Nullable martlet_profile_memory(int *_Nonnull error);

/// Stops sampling the CPU, and waits for the samples in progress. The sampling of memory goes on.
void martlet_profile_stop(martlet_profile *_Nonnull profile);

/// One stack of a stopped profile, for an index below MARTLET_STACKS_MAX. The totals of an unused one are 0.
martlet_stack martlet_profile_stack(const martlet_profile *_Nonnull profile, size_t index);

/// Frees a stopped profile, so that the next one can begin.
void martlet_profile_free(martlet_profile *_Nonnull profile);

/// Looks up the functions at ascending addresses in the program's symbol table, and demangles the names of Swift.
/// Sets each of `names` to a string that the caller frees, or to NULL if the function is unknown.
void martlet_name_functions(const uintptr_t *_Nonnull addresses, size_t count, char *_Nullable *_Nonnull names);
