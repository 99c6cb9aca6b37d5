/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The entry points of libFuzzer, for all targets in one program:
 *
 *	fuzz TARGET [options of libFuzzer] [DIRECTORY of inputs]...
 */
#include "fuzz.h"

#include "core/base/crc32c.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define VARIABLE "BLX_FUZZ_TARGET"

size_t LLVMFuzzerMutate(uint8_t *data, size_t len, size_t len_max);
int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);
size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t len, size_t len_max, unsigned seed);

static const struct fuzz_target *target;

/* Copies the arguments, and adds the target's own option. */
static void add_option(int *argc, char ***argv)
{
	static char option[64];
	char **args = calloc((size_t)*argc + 2, sizeof *args);

	if (args == NULL) {
		exit(1);
	}
	memcpy(args, *argv, (size_t)*argc * sizeof *args);
	(void)snprintf(option, sizeof option, "-max_len=%zu", target->len_max);
	args[(*argc)++] = option;
	*argv = args;
}

/* Takes the target's name from the arguments. Processes that libFuzzer starts itself have it in
 * the environment. */
int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	const char *name = getenv(VARIABLE);

	if (*argc > 1 && fuzz_find((*argv)[1]) != NULL) {
		name = (*argv)[1];
		(void)setenv(VARIABLE, name, 1);
		(*argv)[1] = (*argv)[0];
		(*argv)++;
		(*argc)--;
	}
	target = name != NULL ? fuzz_find(name) : NULL;
	if (target == NULL) {
		(void)fprintf(stderr, "usage: fuzz TARGET [options] [DIRECTORY]...\n");
		exit(2);
	}
	add_option(argc, argv);
	return 0;
}

/* One input in eight also runs with one allocation failing. Which one follows from the input, so
 * that a crash can be repeated. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	unsigned long made = fuzz_run(target, data, len);
	uint32_t chance = blx__crc32c(0, data, len);

	if (made > 0 && chance % 8 == 0) {
		fuzz_run_failing(target, data, len, 1 + chance / 8 % made);
	}
	return 0;
}

/* One mutation in sixteen keeps what it broke. */
size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t len, size_t len_max, unsigned seed)
{
	len = LLVMFuzzerMutate(data, len, len_max);
	if (target->mend != NULL && seed % 16 != 0) {
		target->mend(data, len);
	}
	return len;
}
