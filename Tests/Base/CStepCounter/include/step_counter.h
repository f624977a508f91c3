#pragma once

#include <stdint.h>

/// Counts the objects that the calling thread allocates, retains and releases until `step_counter_stop`. Unlike a time, the count does not
/// depend on the machine's load. One thread may count at a time.
void step_counter_start(void);

/// Returns the count.
uint64_t step_counter_stop(void);
