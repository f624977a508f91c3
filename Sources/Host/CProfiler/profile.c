#include "profile.h"

#include <errno.h>
#include <sched.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <unistd.h>

enum { WINDOW_BYTES = 4096, PROBES_MAX = 32 };

static const size_t table_bytes = MARTLET_STACKS_MAX * sizeof(stack_entry);

int martlet_profile_claim(martlet_profile *profile) {
    return __atomic_exchange_n(&profile->is_claimed, true, __ATOMIC_SEQ_CST) ? EBUSY : 0;
}

int martlet_profile_begin(martlet_profile *profile) {
    void *entries = mmap(NULL, table_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (entries == MAP_FAILED) return ENOMEM;
    // Few entries are used, and huge pages would make all of them resident. A kernel without huge pages rejects the advice.
    madvise(entries, table_bytes, MADV_NOHUGEPAGE);
    profile->entries = entries;
    __atomic_store_n(&profile->is_running, true, __ATOMIC_SEQ_CST);
    return 0;
}

bool martlet_profile_enter(martlet_profile *profile) {
    __atomic_add_fetch(&profile->recorders, 1, __ATOMIC_SEQ_CST);
    if (__atomic_load_n(&profile->is_running, __ATOMIC_SEQ_CST)) return true;
    martlet_profile_leave(profile);
    return false;
}

void martlet_profile_leave(martlet_profile *profile) { __atomic_sub_fetch(&profile->recorders, 1, __ATOMIC_SEQ_CST); }

void martlet_profile_stop(martlet_profile *profile) {
    if (profile->finish == NULL) return;
    __atomic_store_n(&profile->is_running, false, __ATOMIC_SEQ_CST);
    while (__atomic_load_n(&profile->recorders, __ATOMIC_SEQ_CST) > 0) sched_yield();
    profile->finish();
}

martlet_stack martlet_profile_stack(const martlet_profile *profile, size_t index) {
    const stack_entry *entry = &profile->entries[index];
    return (martlet_stack){
        .count = __atomic_load_n(&entry->totals.count, __ATOMIC_RELAXED),
        .bytes = __atomic_load_n(&entry->totals.bytes, __ATOMIC_RELAXED),
        .live_count = __atomic_load_n(&entry->totals.live_count, __ATOMIC_RELAXED),
        .live_bytes = __atomic_load_n(&entry->totals.live_bytes, __ATOMIC_RELAXED),
        .depth = __atomic_load_n(&entry->totals.depth, __ATOMIC_ACQUIRE),
        .frames = entry->frames,
    };
}

void martlet_profile_free(martlet_profile *profile) {
    if (profile->finish != NULL) {
        if (profile->entries != NULL) munmap(profile->entries, table_bytes);
        profile->entries = NULL;
    }
    __atomic_store_n(&profile->is_claimed, false, __ATOMIC_SEQ_CST);
}

/// Follows the frame pointers, and returns the number of callers. The C libraries use that register for other values, so the kernel
/// copies the stack: a wrong pointer then ends the walk instead of the process.
static size_t walk(uintptr_t frame, uintptr_t *callers, size_t callers_max) {
    // Swift flags the frames of async functions in the highest byte.
    const uintptr_t address_mask = UINTPTR_MAX >> 8;
    const pid_t self = getpid();
    uintptr_t window[WINDOW_BYTES / sizeof(uintptr_t)];
    uintptr_t window_start = 0;
    uintptr_t window_end = 0;
    size_t depth = 0;
    frame &= address_mask;
    while (depth < callers_max && frame % sizeof(uintptr_t) == 0) {
        if (frame + 2 * sizeof(uintptr_t) > window_end) {
            // Up to the end of the page that holds the return address, because the next page may be unmapped.
            size_t length = ((frame + sizeof(uintptr_t)) | (WINDOW_BYTES - 1)) + 1 - frame;
            if (length > sizeof window) length = sizeof window;
            struct iovec local = {window, length};
            struct iovec remote = {(void *)frame, length};
            if (process_vm_readv(self, &local, 1, &remote, 1, 0) != (ssize_t)length) break;
            window_start = frame;
            window_end = frame + length;
        }
        const uintptr_t *record = &window[(frame - window_start) / sizeof(uintptr_t)];
        if (record[1] == 0) break;
        // A return address may already belong to the next function.
        callers[depth++] = record[1] - 1;
        uintptr_t next = record[0] & address_mask;
        if (next <= frame) break;
        frame = next;
    }
    return depth;
}

/// Entry 0 takes the stacks that find no room.
static stack_entry *find_entry(martlet_profile *profile, const uintptr_t *frames, size_t depth) {
    uint64_t hash = 1;
    for (size_t index = 0; index < depth; index++) {
        hash = (hash ^ frames[index]) * 0x9E3779B97F4A7C15;
        hash ^= hash >> 32;
    }
    hash |= 1;
    for (size_t probe = 0; probe < PROBES_MAX; probe++) {
        stack_entry *entry = &profile->entries[1 + (hash + probe) % (MARTLET_STACKS_MAX - 1)];
        uint64_t found = 0;
        if (__atomic_compare_exchange_n(&entry->hash, &found, hash, false, __ATOMIC_RELAXED, __ATOMIC_RELAXED)) {
            memcpy(entry->frames, frames, depth * sizeof *frames);
            __atomic_store_n(&entry->totals.depth, depth, __ATOMIC_RELEASE);
            return entry;
        }
        if (found == hash) return entry;
    }
    return &profile->entries[0];
}

martlet_stack *martlet_profile_record(martlet_profile *profile, uintptr_t instruction, uintptr_t frame, int64_t count, int64_t bytes) {
    const int saved_errno = errno;
    uintptr_t frames[MARTLET_FRAMES_MAX];
    size_t depth = 0;
    if (instruction != 0) frames[depth++] = instruction;
    depth += walk(frame, frames + depth, MARTLET_FRAMES_MAX - depth);
    martlet_stack *totals = &find_entry(profile, frames, depth)->totals;
    __atomic_add_fetch(&totals->count, count, __ATOMIC_RELAXED);
    __atomic_add_fetch(&totals->bytes, bytes, __ATOMIC_RELAXED);
    errno = saved_errno;
    return totals;
}
