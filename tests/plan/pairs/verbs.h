/* SPDX-License-Identifier: Apache-2.0 */
/* The operator's verbs as the writes that their calls make, and the outcome that each has stored.
 */
#ifndef BLX_PLAN_PAIRS_VERBS_H
#define BLX_PLAN_PAIRS_VERBS_H

#include "plan/cluster.h"
#include "store/record/table/structs.h"

/* What runs on host a under the name "web". A colocation also has the service "side". */
enum subject { OF_VM, OF_DATA, OF_COLOCATION, OF_JOB, SUBJECTS };

enum verb_kind { VERB_OTHER, VERB_MAINTENANCE, VERB_EVICT };

struct request;

struct verb {
	const char *name;
	unsigned subjects; /* a bit for each */
	enum verb_kind kind;
	const char *target; /* a service or a node */
	/* Returns false if the call would refuse it, or has nothing to write. */
	bool (*write)(struct request *request);
	/* Returns the enum blx__result. NULL: the verb has no outcome. */
	int (*read)(const struct request *request);
	bool (*is_true)(const struct request *request); /* what Done claims */
	const char *after; /* the verb that runs to its end before this one comes first; or NULL */
};

struct request {
	const struct verb *verb;
	int result; /* enum blx__result; None: it was not written, or has no outcome */
	int64_t number;
	unsigned boots; /* of its service, when it was written */
	bool was_true;  /* at the last step */
};

extern enum subject site_subject;
extern const struct verb verbs[];
extern const size_t verbs_count;

/* Each returns the stored record in static memory, which is zeroed if there is none. */
struct blx__service *service_of(const char *name);
struct blx__vm *vm_of(const char *name);
struct blx__host *node_of(const char *name);

unsigned copies_of(const char *name);
bool is_empty(const char *node);

#endif
