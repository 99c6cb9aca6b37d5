/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stamp DISK EPOCH: runs in the test guest. Ten times a second it writes the line
 * "stamp BOOT COUNTER UPTIME_MS EPOCH" to the first empty sector. It asks the disk for that sector,
 * not its own memory, so the lines of two guests on one disk alternate. stamps.py checks them.
 */
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#define SECTOR 512

static _Alignas(4096) char sector[SECTOR];

static bool is_used(int disk, off_t at)
{
	return pread(disk, sector, SECTOR, at * SECTOR) == SECTOR && sector[0] != 0;
}

static off_t first_empty(int disk)
{
	off_t low = 0;
	off_t high = lseek(disk, 0, SEEK_END) / SECTOR;

	while (low < high) {
		off_t middle = (low + high) / 2;

		if (is_used(disk, middle)) {
			low = middle + 1;
		} else {
			high = middle;
		}
	}
	return low;
}

int main(int argc, char **argv)
{
	int disk = argc == 3 ? open(argv[1], O_RDWR | O_DIRECT) : -1;
	unsigned long long boot;
	off_t at;

	if (disk < 0 || getrandom(&boot, sizeof boot, 0) != sizeof boot) {
		perror("stamp");
		return 1;
	}
	at = first_empty(disk);
	for (unsigned long counter = 0;; counter++, at++) {
		struct timespec now;

		while (is_used(disk, at)) {
			at++;
		}
		(void)clock_gettime(CLOCK_MONOTONIC, &now);
		memset(sector, 0, SECTOR);
		(void)snprintf(sector, SECTOR, "stamp %016llx %lu %lld %s\n", boot, counter,
			(long long)now.tv_sec * 1000 + now.tv_nsec / 1000000, argv[2]);
		if (pwrite(disk, sector, SECTOR, at * SECTOR) != SECTOR) {
			perror("stamp: write");
			return 1;
		}
		(void)usleep(100000); /* the interval of the stamps; it waits for nothing */
	}
}
