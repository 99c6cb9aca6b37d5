/* SPDX-License-Identifier: Apache-2.0 */
/* Whether something of a run is ready in its new definition, and if not, whether that can still
 * come. The verdicts and the wait for a rollout decide the first question. */
#ifndef BLX_APPLY_READINESS_H
#define BLX_APPLY_READINESS_H

#include "ops/base/prerequisites.h"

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

#define READY       ((struct readiness){.is_ready = true, .patience = PATIENCE_ALL})

#define UNCONFIRMED " may still run on a host that has not confirmed its stop"

__attribute__((format(printf, 2, 3))) struct readiness blx__unready(
	enum patience patience, const char *format, ...);

/* One pass over all that is awaited. */
struct readiness_pass {
	struct verdicts verdicts;
	struct prerequisites prerequisites;
	int64_t deadline_ms;    /* of the wait */
	json_t *requested;      /* borrowed; the set of the names that get no further request */
	blx_place_model *model; /* owned; read at its first use */
	bool lacks_model;       /* it cannot be read */
	blx_error error;        /* of a failed read, which ends the pass */
};

/* Each judges an item of effects->awaited. The result has no meaning if pass->error has a code. */
struct readiness blx__readiness_of_instance(struct readiness_pass *pass, const json_t *awaited);
struct readiness blx__readiness_of_deployment(struct readiness_pass *pass, const json_t *awaited);
struct readiness blx__readiness_of_job(struct readiness_pass *pass, const json_t *awaited);

/* For pass->prerequisites. */
enum patience blx__readiness_with_job(
	struct prerequisites *all, const char *name, const blx_record *service);

/* By the verdict on a service or a VM that is to run. */
struct readiness blx__readiness_of_record(
	struct readiness_pass *pass, const char *name, const blx_record *record);

/* An error that concerns only this record is its cause. Any other one ends the pass. */
struct readiness blx__readiness_unreadable(struct readiness_pass *pass, const blx_error *why);

/* A wait makes at most one request for a name. Returns whether that is still to be made. */
bool blx__readiness_is_first(struct readiness_pass *pass, const char *name);
/* Takes the error of that request, which may have no code. A refusal leaves the failure as it is;
 * after a temporary error the next pass tries again. */
void blx__readiness_note_request(
	struct readiness_pass *pass, const char *name, const blx_error *why);

typedef int status_fn(blx_client *client, const char *name, const blx_read_opts *opts,
	char **ret_json, blx_error *error);

/* Returns NULL after an error. */
json_t *blx__readiness_status(
	struct readiness_pass *pass, status_fn *read, const char *name, blx_error *error);

#endif
