// What the wrappers of malloc in packaging/allocations.c call.
#pragma once

#include <stdbool.h>
#include <stddef.h>

/// Set while a memory profile runs. Access it atomically.
extern bool martlet_samples_allocations;

/// Returns `address`.
void *martlet_note_allocation(void *address, size_t size);

/// To be called before the memory is freed.
void martlet_note_free(void *address);
