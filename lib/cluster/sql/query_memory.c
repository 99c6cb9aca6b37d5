/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Measures the memory of a statement. Both ways count for the whole process, so the limit is well
 * above what a statement needs.
 */
#include "cluster/sql/query_impl.h"
#include "core/os/resident.h"

void blx__query_memory_init(struct blx__query_memory *memory, const struct blx__query_temp *temp)
{
	/* An open connection takes memory. 0 means that SQLITE_CONFIG_MEMSTATUS is off. */
	*memory = (struct blx__query_memory){.temp = temp, .sqlite_begin = sqlite3_memory_used()};
	if (memory->sqlite_begin == 0) {
		blx__resident_init(&memory->resident);
	}
}

bool blx__query_memory_is_exceeded(struct blx__query_memory *memory)
{
	if (memory->sqlite_begin != 0) {
		return sqlite3_memory_used() - memory->sqlite_begin > BLX__QUERY_MEMORY_MAX;
	}
	/* The temporary files have a limit of their own. */
	return blx__resident_growth(&memory->resident) - (int64_t)memory->temp->bytes >
	       BLX__QUERY_MEMORY_MAX;
}
