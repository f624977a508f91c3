// Lets a memory profile see the static program's allocations. The linker's --wrap sends every call of these functions here.
// Unless its block is sampled, each runs a few instructions and jumps to the C library.

#include "../Sources/Host/CProfiler/allocations.h"

void *__real_malloc(size_t size);
void *__real_calloc(size_t count, size_t size);
void *__real_realloc(void *address, size_t size);
void *__real_aligned_alloc(size_t alignment, size_t size);
int __real_posix_memalign(void **address, size_t alignment, size_t size);
void __real_free(void *address);

// Without it, the compiler merges the two calls of a wrapper, and gives the usual path a stack frame.
#define JUMP __attribute__((musttail)) return

static _Thread_local size_t bytes_until_sample;

static inline bool is_skipped(size_t size) {
    if (__builtin_expect(size >= bytes_until_sample, false)) return false;
    bytes_until_sample -= size;
    return true;
}

static inline bool may_be_sampled(void *address) {
    return __builtin_expect(__atomic_load_n(&martlet_sampled_blocks[martlet_hash_address(address)], __ATOMIC_RELAXED) != 0, false);
}

void *__wrap_malloc(size_t size) {
    if (is_skipped(size)) JUMP __real_malloc(size);
    return martlet_note_allocation(__real_malloc(size), size, &bytes_until_sample);
}

void *__wrap_calloc(size_t count, size_t size) {
    if (is_skipped(count * size)) JUMP __real_calloc(count, size);
    return martlet_note_allocation(__real_calloc(count, size), count * size, &bytes_until_sample);
}

void *__wrap_realloc(void *address, size_t size) {
    if (may_be_sampled(address)) martlet_note_free(address);
    if (is_skipped(size)) JUMP __real_realloc(address, size);
    return martlet_note_allocation(__real_realloc(address, size), size, &bytes_until_sample);
}

void *__wrap_aligned_alloc(size_t alignment, size_t size) {
    if (is_skipped(size)) JUMP __real_aligned_alloc(alignment, size);
    return martlet_note_allocation(__real_aligned_alloc(alignment, size), size, &bytes_until_sample);
}

int __wrap_posix_memalign(void **address, size_t alignment, size_t size) {
    if (is_skipped(size)) JUMP __real_posix_memalign(address, alignment, size);
    const int error = __real_posix_memalign(address, alignment, size);
    martlet_note_allocation(error == 0 ? *address : NULL, size, &bytes_until_sample);
    return error;
}

void __wrap_free(void *address) {
    if (!may_be_sampled(address)) JUMP __real_free(address);
    martlet_note_free(address);
    __real_free(address);
}
