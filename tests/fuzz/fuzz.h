/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Fuzz targets: functions that take any bytes and must neither crash, nor leak, nor break a
 * property that they check. libFuzzer calls them with inputs of its own (libfuzzer.c). The unit
 * tests replay the committed inputs in every build, and make each allocation fail in turn
 * (replay.c).
 *
 * To add a target: write its struct in a file of its own, and name it in targets.c. Its seeds go
 * to corpus/NAME/ by "scripts/fuzz --seeds". The decoders that it covers go to decoders.txt.
 */
#ifndef BLX_TESTS_FUZZ_H
#define BLX_TESTS_FUZZ_H

#include "core/base/buf.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct fuzz_target {
	const char *name;
	void (*run)(const uint8_t *data, size_t len);
	/* Makes lengths and checksums right again after a mutation, so that it reaches what they
	 * protect. Never needs more room. NULL: the input has none. */
	void (*mend)(uint8_t *data, size_t len);
	/* Calls fuzz_seed() for real encodings. */
	void (*seed)(void);
	size_t len_max;
};

/* Ends with a NULL. */
extern const struct fuzz_target *const fuzz_targets[];

/* NULL: there is no target with that name. */
const struct fuzz_target *fuzz_find(const char *name);

/* Runs the target once. Returns how many allocations it made. */
unsigned long fuzz_run(const struct fuzz_target *target, const uint8_t *data, size_t len);

/* Runs the target with only the k-th allocation failing, from 1. */
void fuzz_run_failing(
	const struct fuzz_target *target, const uint8_t *data, size_t len, unsigned long k);

/* Returns whether an allocation has failed in this run. Results may then be missing. */
bool fuzz_no_memory(void);

/* A property of the target. It need not hold when memory runs out. */
#define FUZZ_HOLDS(x)                                                                              \
	do {                                                                                       \
		if (!(x) && !fuzz_no_memory()) {                                                   \
			fuzz_fail(__FILE__, __LINE__, #x);                                         \
		}                                                                                  \
	} while (0)

/* A property that must hold even then. */
#define FUZZ_ALWAYS(x)                                                                             \
	do {                                                                                       \
		if (!(x)) {                                                                        \
			fuzz_fail(__FILE__, __LINE__, #x);                                         \
		}                                                                                  \
	} while (0)

__attribute__((noreturn)) void fuzz_fail(const char *file, int line, const char *what);

/* Writes a seed to corpus/TARGET/name. Only for the seed function of a target. */
void fuzz_seed(const char *name, const void *data, size_t len);
/* Takes the content of the buffer, and leaves it empty and without memory. */
void fuzz_seed_buf(const char *name, struct blx__buf *buf);
/* The first byte selects what the target does with the rest. */
void fuzz_seed_kind(const char *name, unsigned kind, const char *text);
void fuzz_seed_text(const char *name, const char *text);

/* Writes the seeds of all targets below the directory. */
void fuzz_seeds_write(const char *root);

#endif
