// What the wrappers of malloc in packaging/allocations.c call.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { MARTLET_ADDRESS_HASH_BITS = 16 };

/// How many sampled blocks are in use, by the hash of their address. `free` searches only if there is one. Access it atomically.
extern uint8_t martlet_sampled_blocks[1 << MARTLET_ADDRESS_HASH_BITS];

static inline uint32_t martlet_hash_address(const void *address) {
    return (uint32_t)(uintptr_t)address * 0x9E3779B1u >> (32 - MARTLET_ADDRESS_HASH_BITS);
}

/// Records the allocation that has used up the calling thread's `bytes_until_sample`, and sets that again. Returns `address`.
/// `bytes_until_sample` is 0 in a new thread.
void *martlet_note_allocation(void *address, size_t size, size_t *bytes_until_sample);

/// To be called before the memory is freed.
void martlet_note_free(void *address);
