/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/daemon/trim.h"

#include <malloc.h>
#include <stdio.h>
#include <unistd.h>

/* Time without a write before memory is returned. By then the library has usually taken a snapshot
 * and freed the entries before it. The snapshot may take longer, so further attempts follow, each
 * after twice the time. */
#define QUIET_MS     15000
#define QUIET_MAX_MS 240000

/* Maximum size of the store. With a larger one, returning memory would take so long that a leader
 * could lose its followers. */
#define RESIDENT_MAX (UINT64_C(1) << 30)

static uint64_t resident(void)
{
	FILE *file = fopen("/proc/self/statm", "r");
	unsigned long pages = 0;

	if (file == NULL) {
		return UINT64_MAX;
	}
	if (fscanf(file, "%*u %lu", &pages) != 1) {
		pages = 0;
	}
	(void)fclose(file);
	return (uint64_t)pages * (uint64_t)sysconf(_SC_PAGESIZE);
}

bool blx__trim_is_due(struct trim *trim, uint64_t revision, int64_t now_ms)
{
	if (trim->quiet_ms == 0 || revision != trim->revision) {
		*trim = (struct trim){
			.revision = revision, .since_ms = now_ms, .quiet_ms = QUIET_MS};
	}
	if (trim->quiet_ms > QUIET_MAX_MS || now_ms - trim->since_ms < trim->quiet_ms) {
		return false;
	}
	trim->quiet_ms *= 2;
	return true;
}

void blx__trim_tick(struct trim *trim, uint64_t revision, int64_t now_ms)
{
	if (blx__trim_is_due(trim, revision, now_ms) && resident() <= RESIDENT_MAX) {
#ifdef __GLIBC__
		(void)malloc_trim(0);
#endif
	}
}
