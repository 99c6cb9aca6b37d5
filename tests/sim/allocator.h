/* SPDX-License-Identifier: Apache-2.0 */
/* The allocator that gives each block to the member that runs (world/memory.h). */
#ifndef SIM_ALLOCATOR_H
#define SIM_ALLOCATOR_H

/* Makes it the allocator of the library, libraft, Jansson and SQLite. Once in a process. */
void sim_memory_install(void);

#endif
