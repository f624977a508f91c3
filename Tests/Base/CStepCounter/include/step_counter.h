#pragma once

#include <stdint.h>

/// How many objects this program's code has allocated, retained and released on the calling thread. Unlike a time, the count does not
/// depend on the machine's load.
uint64_t step_count(void);
