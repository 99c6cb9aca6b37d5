/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/resident.h"

#include "core/os/text_file.h"
#include "core/os/monotonic.h"

#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

/* Returns the second number of the file, or -1. */
static long read_resident_pages(void)
{
	char text[128];
	const char *second;

	blx__kernel_file_read("/proc/self/statm", text, sizeof text);
	second = strchr(text, ' ');
	return second != NULL ? strtol(second, NULL, 10) : -1;
}

/* Without /proc, only the peak is known. */
static int64_t resident_bytes(void)
{
	long pages = read_resident_pages();
	struct rusage usage = {0};

	if (pages >= 0) {
		return (int64_t)pages * sysconf(_SC_PAGESIZE);
	}
	(void)getrusage(RUSAGE_SELF, &usage);
	return (int64_t)usage.ru_maxrss * 1024;
}

void blx__resident_init(struct blx__resident *resident)
{
	int64_t bytes = resident_bytes();

	*resident = (struct blx__resident){
		.begin = bytes, .latest = bytes, .latest_ms = blx__monotonic_ms()};
}

int64_t blx__resident_growth(struct blx__resident *resident)
{
	int64_t now = blx__monotonic_ms();

	if (now != resident->latest_ms) {
		resident->latest = resident_bytes();
		resident->latest_ms = now;
	}
	return resident->latest - resident->begin;
}
