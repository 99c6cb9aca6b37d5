/* SPDX-License-Identifier: Apache-2.0 */
/* The operator's verbs as calls that wait, and what each of them claims when it succeeds. */
#ifndef TESTS_OVERLAP_VERBS_H
#define TESTS_OVERLAP_VERBS_H

#include "site.h"

enum verb_kind {
	VERB_OTHER,
	VERB_OF_SERVICE,
	VERB_OF_DEPLOYMENT,
	VERB_DRAIN,
	VERB_REOPEN, /* it ends the drain of its node */
	VERB_MAINTENANCE,
	VERB_EVICT
};

struct request;

struct verb {
	const char *name;
	enum verb_kind kind;
	unsigned node; /* 0: none */
	int (*call)(blx_client *client, const struct request *request, blx_error *error);
	bool (*is_true)(const struct request *request); /* NULL: it claims nothing about runs */
	const char
		*after; /* the verb that runs to its end before this one comes first; NULL: none */
};

struct request {
	const struct verb *verb;
	char node[4];
	blx_op *op; /* owned; NULL: it has not begun */
	uint64_t begun_ms;
	uint64_t true_ms; /* when its claim last held; 0: never */
	uint64_t told_ms; /* 0: it waits */
	blx_error result;
};

extern const struct verb verbs[];
extern const size_t verbs_count;

#endif
