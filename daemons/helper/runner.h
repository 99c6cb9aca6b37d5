/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A runner of microvm.nix: a directory with bin/microvm-run, and some facts in share/microvm. The
 * other facts are in FACTS_FILE, or else on the hypervisor's command line. Only that line names
 * the QMP socket.
 */
#ifndef BLX_HELPER_RUNNER_H
#define BLX_HELPER_RUNNER_H

#include "facts.h"
#include "vm.h"

#define RUNNER_HASH_MAX 127

struct runner {
	const char *link; /* "current" or "booted" */
	char hash[RUNNER_HASH_MAX + 1];
	struct facts facts;
	char qmp[108]; /* "": not QEMU, or without a QMP socket */
	json_t *words; /* owned; the command line */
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
/* Returns whether one of its scripts names blixard-addresses, and so may use any value in it. */
bool runner_reads_record(const struct runner *runner);
bool runner_has_host_devices(const struct runner *runner);

/* These return a new list of texts, or NULL without memory. */
json_t *runner_writable_paths(const struct runner *runner, bool of_shares);
json_t *runner_first_words(const struct runner *runner, const char *file); /* of each line */
json_t *runner_virtiofs_tags(const struct runner *runner);

bool list_has(const json_t *list, const char *text);

#endif
