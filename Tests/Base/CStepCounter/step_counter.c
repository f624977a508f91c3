#include "step_counter.h"

#include <stddef.h>

static __thread uint64_t steps;

uint64_t step_count(void) { return steps; }

// The linker sends the program's calls of these functions of the Swift runtime here. Package.swift has the same list.
#define COUNT(result, name, parameters, arguments) \
    extern result __real_##name parameters;        \
    result __wrap_##name parameters {              \
        steps += 1;                                \
        return __real_##name arguments;            \
    }

COUNT(void *, swift_allocObject, (const void *type, size_t size, size_t alignment), (type, size, alignment))
COUNT(void *, swift_retain, (void *object), (object))
COUNT(void, swift_release, (void *object), (object))
COUNT(void *, swift_bridgeObjectRetain, (void *object), (object))
COUNT(void, swift_bridgeObjectRelease, (void *object), (object))
