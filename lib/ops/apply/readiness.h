/* SPDX-License-Identifier: Apache-2.0 */
/* Whether something of a run is ready in its new definition, and if not, whether that can still
 * come. The verdicts and the wait for a rollout decide the first question. */
#ifndef BLX_APPLY_READINESS_H
#define BLX_APPLY_READINESS_H

#include "ops/base/patience.h"
#include "ops/base/verdicts.h"

#include <blixard/placement.h>

/* A service that has just started must stay ready for this long. A program that cannot run with its
 * definition mostly ends within a second, and its host reports that 300 ms later. */
#define STABLE_MS 2000

struct readiness {
	bool is_ready;
	enum patience patience;
	bool needs_restart;
	/* Of a service that is ready. */
	bool is_new_run;                    /* it has started since the plan, or within STABLE_MS */
	int64_t failed_at;                  /* as in its record */
	char cause[BLX_ERROR_MESSAGE_SIZE]; /* empty if it is ready */
};

/* One pass over all that is awaited. Set the client and the options of verdicts, the times,
 * and failed_before, which is an empty object for the first pass. */
struct readiness_pass {
	struct verdicts verdicts;
	int64_t deadline_ms;    /* of the wait */
	json_t *prerequisites;  /* owned; by name, the patience with what others are "after" */
	json_t *failed_before;  /* borrowed; by deployment, see retry_judge() */
	int64_t begun_ms;       /* of the wait */
	blx_place_model *model; /* owned; read at its first use */
	bool lacks_model;       /* it cannot be read */
	blx_error error;        /* of a failed read, which ends the pass */
};

/* Judges an item of effects->awaited. The result has no meaning if pass->error has a code. */
void blx__readiness_judge(
	struct readiness_pass *pass, const json_t *awaited, struct readiness *ret_readiness);
void blx__readiness_pass_finish(struct readiness_pass *pass);

#endif
