// Lets a memory profile see the static program's allocations. The linker's --wrap sends every call of these functions here.
// While no profile is taken, each tests one flag and jumps to the C library.

#include "../Sources/Host/CProfiler/allocations.h"

void *__real_malloc(size_t size);
void *__real_calloc(size_t count, size_t size);
void *__real_realloc(void *address, size_t size);
void *__real_aligned_alloc(size_t alignment, size_t size);
int __real_posix_memalign(void **address, size_t alignment, size_t size);
void __real_free(void *address);

// Without it, the compiler merges the two calls of a wrapper, and gives the usual path a stack frame.
#define JUMP __attribute__((musttail)) return

static inline bool is_off(void) { return __builtin_expect(!__atomic_load_n(&martlet_samples_allocations, __ATOMIC_RELAXED), true); }

void *__wrap_malloc(size_t size) {
    if (is_off()) JUMP __real_malloc(size);
    return martlet_note_allocation(__real_malloc(size), size);
}

void *__wrap_calloc(size_t count, size_t size) {
    if (is_off()) JUMP __real_calloc(count, size);
    return martlet_note_allocation(__real_calloc(count, size), count * size);
}

void *__wrap_realloc(void *address, size_t size) {
    if (is_off()) JUMP __real_realloc(address, size);
    martlet_note_free(address);
    return martlet_note_allocation(__real_realloc(address, size), size);
}

void *__wrap_aligned_alloc(size_t alignment, size_t size) {
    if (is_off()) JUMP __real_aligned_alloc(alignment, size);
    return martlet_note_allocation(__real_aligned_alloc(alignment, size), size);
}

int __wrap_posix_memalign(void **address, size_t alignment, size_t size) {
    if (is_off()) JUMP __real_posix_memalign(address, alignment, size);
    const int error = __real_posix_memalign(address, alignment, size);
    if (error == 0) martlet_note_allocation(*address, size);
    return error;
}

void __wrap_free(void *address) {
    if (is_off()) JUMP __real_free(address);
    martlet_note_free(address);
    __real_free(address);
}
