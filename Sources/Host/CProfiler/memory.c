// Samples the calls of malloc, and follows the sampled blocks until they are freed.
#include "allocations.h"
#include "profile.h"

#include <errno.h>

enum { BUCKET_BITS = 13, BUCKET_SLOTS = 8 };

/// A sampled block that has not been freed. One whose bucket is full counts as freed.
typedef struct {
    void *address;
    martlet_stack *stack;
    int64_t count;
    int64_t bytes;
} live_block;

extern void *__wrap_malloc(size_t size) __attribute__((weak));

bool martlet_samples_allocations;

/// Not part of the profile's table, so that `free` can search it without keeping the profile from stopping.
static live_block live_blocks[1 << BUCKET_BITS][BUCKET_SLOTS];
static _Thread_local int64_t bytes_until_sample = MARTLET_MEMORY_SAMPLE_BYTES / 2;
static _Thread_local uint64_t random_state;

static void finish(void) {
    __atomic_store_n(&martlet_samples_allocations, false, __ATOMIC_SEQ_CST);
    for (size_t bucket = 0; bucket < 1 << BUCKET_BITS; bucket++) {
        for (live_block *block = live_blocks[bucket]; block < live_blocks[bucket] + BUCKET_SLOTS; block++) {
            if (__atomic_load_n(&block->address, __ATOMIC_RELAXED) == NULL) continue;
            __atomic_store_n(&block->address, NULL, __ATOMIC_RELAXED);
            block->stack->live_count += block->count;
            block->stack->live_bytes += block->bytes;
        }
    }
}

static martlet_profile profile = {.finish = finish};

martlet_profile *martlet_profile_memory(int *error) {
    *error = __wrap_malloc == NULL ? ENOTSUP : martlet_profile_begin(&profile);
    if (*error != 0) return NULL;
    __atomic_store_n(&martlet_samples_allocations, true, __ATOMIC_SEQ_CST);
    return &profile;
}

static live_block *bucket_of(void *address) { return live_blocks[(uintptr_t)address * 0x9E3779B97F4A7C15 >> (64 - BUCKET_BITS)]; }

static bool replace_address(live_block *block, void *expected, void *address) {
    if (__atomic_load_n(&block->address, __ATOMIC_RELAXED) != expected) return false;
    return __atomic_compare_exchange_n(&block->address, &expected, address, false, __ATOMIC_ACQ_REL, __ATOMIC_RELAXED);
}

/// The intervals vary, or a loop that allocates a fixed pattern would always be sampled at the same place.
static bool is_sampled(size_t size) {
    if (size >= MARTLET_MEMORY_SAMPLE_BYTES) return true;
    bytes_until_sample -= (int64_t)size;
    if (bytes_until_sample > 0) return false;
    random_state = random_state * 6364136223846793005 + 1442695040888963407;
    bytes_until_sample += MARTLET_MEMORY_SAMPLE_BYTES / 2 + (int64_t)(random_state >> 33) % MARTLET_MEMORY_SAMPLE_BYTES;
    return true;
}

void *martlet_note_allocation(void *address, size_t size) {
    if (address == NULL || size == 0 || !is_sampled(size) || !martlet_profile_enter(&profile)) return address;
    const int64_t bytes = size < MARTLET_MEMORY_SAMPLE_BYTES ? MARTLET_MEMORY_SAMPLE_BYTES : (int64_t)size;
    const int64_t count = bytes / (int64_t)size;
    martlet_stack *stack = martlet_profile_record(&profile, 0, (uintptr_t)__builtin_frame_address(0), count, bytes);
    live_block *bucket = bucket_of(address);
    for (live_block *block = bucket; block < bucket + BUCKET_SLOTS; block++) {
        if (!replace_address(block, NULL, address)) continue;
        block->stack = stack;
        block->count = count;
        block->bytes = bytes;
        break;
    }
    martlet_profile_leave(&profile);
    return address;
}

void martlet_note_free(void *address) {
    if (address == NULL) return;
    live_block *bucket = bucket_of(address);
    for (live_block *block = bucket; block < bucket + BUCKET_SLOTS; block++) {
        if (replace_address(block, address, NULL)) return;
    }
}
