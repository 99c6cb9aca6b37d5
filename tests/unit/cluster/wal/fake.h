/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The simulator's disk (sim/world/disk.h) on a loop that the test steps, with a failure or a loss
 * of power at a chosen call.
 */
#ifndef BLX_TESTS_WAL_FAKE_H
#define BLX_TESTS_WAL_FAKE_H

#include "sim/world/disk.h"
#include "support/faulty_files.h"
#include "support/manual_loop.h"

/* A new disk has this directory. */
#define FAKE_DIR "/wal"

struct fake {
	struct blx__env env;
	struct manual_loop loop;
	struct sim_world world;
	struct sim_disk disk;
	struct faulty_files faulty;
	uint64_t syncs;    /* of the disk, before the current call */
	uint64_t ops;      /* calls that change the disk */
	uint64_t writes;   /* durable writes among them */
	uint64_t crash_at; /* the power fails in that call, which may be half done; 0: never */
	bool crashed;
	uint64_t fail_at; /* that call fails with fail_code; 0: none */
	int fail_code;
	bool counts_reads; /* in ops */
};

void fake_init(struct fake *fake, uint64_t seed);
/* No file may be open. */
void fake_finish(struct fake *fake);

/* See manual_loop_step(). */
bool fake_step(struct fake *fake);
void fake_run(struct fake *fake);
void fake_advance_ms(struct fake *fake, uint64_t ms);

/* Makes the k-th call from now on fail with BLX_EIO, also one that reads. 0: none fails. */
void fake_fail_any(struct fake *fake, unsigned k);

/* The power comes back, and the rng chooses what is left of the data that was not durable. */
void fake_crash(struct fake *fake, struct blx__rng *rng);

/* The following calls are not counted and never fail. Their changes of bytes are durable. */

/* Returns a copy of the file, which the caller frees; NULL if there is no such file. */
uint8_t *fake_read(struct fake *fake, const char *path, size_t *ret_len);
void fake_write(struct fake *fake, const char *path, const void *bytes, size_t len, size_t offset);
void fake_flip(struct fake *fake, const char *path, size_t offset, unsigned bits);
bool fake_remove(struct fake *fake, const char *path);
uint64_t fake_used(const struct fake *fake);

#endif
