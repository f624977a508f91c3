#include "step_counter.h"

#include <stdbool.h>
#include <stddef.h>

// The Swift runtime calls through these pointers while the flag is set. It offers them to profilers.
extern bool _swift_enableSwizzlingOfAllocationAndRefCountingFunctions_forInstrumentsOnly;
extern void *(*_swift_allocObject)(const void *type, size_t size, size_t alignment);
extern void *(*_swift_retain)(void *object);
extern void (*_swift_release)(void *object);

static void *(*allocate)(const void *, size_t, size_t);
static void *(*retain)(void *);
static void (*release)(void *);
static __thread uint64_t steps;

static void *count_allocation(const void *type, size_t size, size_t alignment) {
    steps += 1;
    return allocate(type, size, alignment);
}

static void *count_retain(void *object) {
    steps += 1;
    return retain(object);
}

static void count_release(void *object) {
    steps += 1;
    release(object);
}

void step_counter_start(void) {
    if (allocate == NULL) {
        allocate = _swift_allocObject;
        retain = _swift_retain;
        release = _swift_release;
        _swift_allocObject = count_allocation;
        _swift_retain = count_retain;
        _swift_release = count_release;
    }
    steps = 0;
    _swift_enableSwizzlingOfAllocationAndRefCountingFunctions_forInstrumentsOnly = true;
}

uint64_t step_counter_stop(void) {
    _swift_enableSwizzlingOfAllocationAndRefCountingFunctions_forInstrumentsOnly = false;
    return steps;
}
