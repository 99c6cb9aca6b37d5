/* SPDX-License-Identifier: Apache-2.0 */
/* The plan of "apply": what differs between the files and the store, and the transactions that
 * remove the difference. Reads nothing and writes nothing. */
#ifndef BLX_PLAN_H
#define BLX_PLAN_H

#include "ops/apply/after.h"

#include <blixard/apply.h>
#include <blixard/txn.h>

#define PLAN_ID_SIZE   BLX_APPLY_PLAN_SIZE
#define PLAN_PATH_SIZE (BLX_PATH_LEN_MAX + 32)

/* The change of one service, VM, job, setting or file. */
struct step {
	const struct section *section;
	const char *name;    /* borrowed from its change */
	const json_t *entry; /* borrowed from the files; NULL: it is pruned */
	size_t bytes;        /* of the value to put */
	bool is_tied;        /* it belongs in the transaction of the step before it */
};

struct plan {
	/* The input, which is borrowed. */
	const struct desired *desired;
	struct stored *stored;
	bool prunes;
	bool may_stop;   /* what runs and is to be pruned counts as stopped, also in stored */
	bool jobs_done;  /* BLX_APPLY_JOBS_DONE */
	bool is_sharded; /* services and VMs are, so no transaction can count them */
	bool is_uncounted[SECTIONS]; /* the client may not read the directory itself */

	struct after after;
	json_t *changes;    /* owned; as docs/schema/apply.json has them */
	struct step *steps; /* owned; one for each change */
	size_t count;
	json_t *indexes[SECTIONS]; /* owned; of the steps, by name */
	/* Owned. For each file, the list of the {"section", "name"} that use it after the plan.
	 * NULL: the files lack that section. */
	json_t *users;
	json_t *touched[SECTIONS]; /* owned; the sets of those whose files change; NULL: none */
	json_t *stops; /* owned: the {"kind", "name"} that must stop before the first step */
	/* Owned. All steps, guarded by all that the plan has read. NULL: they have too many bytes
	 * or lines for one transaction. */
	blx_txn *whole;
	char id[PLAN_ID_SIZE]; /* a hash of the changes */
};

/* Fills a plan that has its input. Reports each entry that cannot be planned, leaves it out, and
 * returns the first such code. BLX_ECONFLICT: the state of a service or VM forbids its change. */
int blx__plan_make(struct plan *plan, struct problems *problems);
/* Gives plan->whole the else-branch that it takes if a guard fails. False: there is no such
 * transaction, or it has too many lines. */
bool blx__plan_end_whole(struct plan *plan);
/* Frees all but the input. */
void blx__plan_finish(struct plan *plan);

/* Returns whether the plan removes what is stored under that name. It needs only the input. */
bool blx__plan_prunes(const struct plan *plan, size_t section, const char *name);

/* Returns the index of the step for that name; plan->count: there is none. */
size_t blx__plan_find(const struct plan *plan, size_t section, const char *name);
/* Fills plan->indexes. False: out of memory. */
bool blx__plan_index(struct plan *plan);

static inline size_t blx__user_section(const json_t *user)
{
	return (size_t)json_integer_value(json_object_get(user, "section"));
}

/* The steps from first on, and before end. */
struct batch {
	size_t first;
	size_t end;
	bool is_probe; /* its guards contradict each other, so members check it and write nothing */
};

/* Lowers batch->end until one transaction holds the steps. One step remains. Tied steps are
 * parted only if they alone exceed a transaction. */
void blx__plan_fit(const struct plan *plan, struct batch *batch);

/* Makes the transaction of a batch, with an else-branch, from what is stored now. That may be newer
 * than the plan, so the batch may shrink. BLX_ECONFLICT: a change is no longer that of the plan. */
int blx__plan_txn(struct plan *plan, struct batch *batch, blx_txn **ret_txn, blx_error *error);

#endif
