/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A runner of microvm.nix: a directory with bin/microvm-run and facts in share/microvm. The
 * contract has no files for the QMP socket, the drives and the size of the machine. They are read
 * from QEMU's command line, which is the last "exec" of bin/microvm-run.
 */
#ifndef BLX_HELPER_RUNNER_H
#define BLX_HELPER_RUNNER_H

#include "vm.h"

#define RUNNER_HASH_MAX 127

struct runner {
	const char *link; /* "current" or "booted" */
	char hash[RUNNER_HASH_MAX + 1];
	char hypervisor[32]; /* "": unknown */
	char qmp[108];       /* "": not QEMU, or without a QMP socket */
	bool calls_incoming; /* its script runs blixard-incoming */
	json_t *words;       /* owned; the command line */
};

/* BLX_ENOENT: the link leads to no runner. Call runner_finish() also after a failure. */
int runner_read(struct vm *vm, const char *link, struct runner *runner);
/* Reads "booted", or "current" if there is none. */
int runner_read_running(struct vm *vm, struct runner *runner);
void runner_finish(struct runner *runner);

/* Returns the word behind an option of the command line, or "". */
const char *runner_option(const struct runner *runner, const char *option);
/* Returns whether a word of the command line contains the text. */
bool runner_mentions(const struct runner *runner, const char *text);
bool runner_has_balloon(const struct runner *runner);

/* These return a new list of texts, or NULL without memory. */
json_t *runner_drives(const struct runner *runner, bool is_writable);
json_t *runner_raw_drives(const struct runner *runner);                    /* writable ones */
json_t *runner_first_words(const struct runner *runner, const char *file); /* of each line */
json_t *runner_virtiofs_tags(const struct runner *runner);

bool list_has(const json_t *list, const char *text);

#endif
