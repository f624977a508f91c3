// Samples the calls of malloc for the life of the process, and follows the sampled blocks until they are freed.
#include "allocations.h"
#include "profile.h"

#include <errno.h>
#include <math.h>

enum { BUCKET_BITS = 13, BUCKET_SLOTS = 8 };

/// A sampled block that has not been freed. One whose bucket is full counts as freed.
typedef struct {
    void *address;
    martlet_stack *stack;
    int64_t count;
    int64_t bytes;
} live_block;

extern void *__wrap_malloc(size_t size) __attribute__((weak));

uint8_t martlet_sampled_blocks[1 << MARTLET_ADDRESS_HASH_BITS];

static live_block live_blocks[1 << BUCKET_BITS][BUCKET_SLOTS];
static _Thread_local uint64_t random_state;

/// It has no `finish`, because the sampling never ends. A request only claims it, to count the allocations from then on.
static martlet_profile profile;

int martlet_sample_memory(void) { return __wrap_malloc == NULL ? ENOTSUP : martlet_profile_begin(&profile); }

martlet_profile *martlet_profile_memory(int *error) {
    *error = __atomic_load_n(&profile.is_running, __ATOMIC_ACQUIRE) ? martlet_profile_claim(&profile) : ENOTSUP;
    if (*error != 0) return NULL;
    for (stack_entry *entry = profile.entries; entry < profile.entries + MARTLET_STACKS_MAX; entry++) {
        // A write would make the pages of unused entries resident.
        if (__atomic_load_n(&entry->totals.count, __ATOMIC_RELAXED) == 0) continue;
        __atomic_store_n(&entry->totals.count, 0, __ATOMIC_RELAXED);
        __atomic_store_n(&entry->totals.bytes, 0, __ATOMIC_RELAXED);
    }
    return &profile;
}

static live_block *bucket_of(uint32_t hash) { return live_blocks[hash >> (MARTLET_ADDRESS_HASH_BITS - BUCKET_BITS)]; }

/// The intervals are exponentially distributed, so every byte has the same chance, whatever was allocated before it. Never 0.
static size_t next_interval(void) {
    if (random_state == 0) random_state = (uintptr_t)&random_state;
    random_state = random_state * 6364136223846793005 + 1442695040888963407;
    return 1 + (size_t)(-log((double)((random_state >> 11) + 1) / 0x1p53) * MARTLET_MEMORY_SAMPLE_BYTES);
}

static void add_live(const live_block *block, int sign) {
    __atomic_add_fetch(&block->stack->live_count, sign * block->count, __ATOMIC_RELAXED);
    __atomic_add_fetch(&block->stack->live_bytes, sign * block->bytes, __ATOMIC_RELAXED);
}

void *martlet_note_allocation(void *address, size_t size, size_t *bytes_until_sample) {
    const bool is_sampled = size >= (*bytes_until_sample == 0 ? next_interval() : *bytes_until_sample);
    *bytes_until_sample = next_interval();
    if (!is_sampled || address == NULL || !__atomic_load_n(&profile.is_running, __ATOMIC_ACQUIRE)) return address;
    // The sample stands for the allocations of its size that were not sampled, too.
    const double weight = -1 / expm1(-(double)size / MARTLET_MEMORY_SAMPLE_BYTES);
    const int64_t count = (int64_t)(weight + 0.5);
    const int64_t bytes = (int64_t)(weight * (double)size);
    martlet_stack *stack = martlet_profile_record(&profile, 0, (uintptr_t)__builtin_frame_address(0), count, bytes);
    const uint32_t hash = martlet_hash_address(address);
    for (live_block *block = bucket_of(hash); block < bucket_of(hash) + BUCKET_SLOTS; block++) {
        void *unused = NULL;
        if (!__atomic_compare_exchange_n(&block->address, &unused, address, false, __ATOMIC_ACQUIRE, __ATOMIC_RELAXED)) continue;
        // Nobody can free the block before this call returns.
        block->stack = stack;
        block->count = count;
        block->bytes = bytes;
        add_live(block, 1);
        __atomic_add_fetch(&martlet_sampled_blocks[hash], 1, __ATOMIC_RELAXED);
        break;
    }
    return address;
}

void martlet_note_free(void *address) {
    if (address == NULL) return;
    const uint32_t hash = martlet_hash_address(address);
    for (live_block *block = bucket_of(hash); block < bucket_of(hash) + BUCKET_SLOTS; block++) {
        if (__atomic_load_n(&block->address, __ATOMIC_RELAXED) != address) continue;
        add_live(block, -1);
        __atomic_sub_fetch(&martlet_sampled_blocks[hash], 1, __ATOMIC_RELAXED);
        __atomic_store_n(&block->address, NULL, __ATOMIC_RELEASE);
        return;
    }
}
