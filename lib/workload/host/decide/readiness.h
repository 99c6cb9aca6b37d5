/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides from the probes of one run of a service whether it is ready and whether it is alive, and
 * when the next probe is due. Pure.
 *
 *	           "rise" probes pass in a row           "fall" probes fail in a row
 *	Unknown ---------------------------------> Ready <===========================> NotReady
 *	   |                                               "rise" probes pass in a row     ^
 *	   +-------------------------------------------------------------------------------+
 *	                               "fall" probes fail in a row
 *
 * A run is dead if it fails its probes, and has been NotReady for "restart_after", or has never
 * been Ready within "grace". It lives again as soon as it is Ready.
 */
#ifndef BLX_PLAN_READINESS_H
#define BLX_PLAN_READINESS_H

#include "store/record/table/structs.h"

#include <stdbool.h>
#include <stdint.h>

#define BLX__PROBE_TEXT_SIZE 200

enum blx__probe_outcome {
	BLX__PROBE_PASSED,
	BLX__PROBE_FAILED,
	BLX__PROBE_LOST,      /* a passing trouble of the host; says nothing about the service */
	BLX__PROBE_IMPOSSIBLE /* the host cannot run this check, and no restart would help */
};

/* Times are by the monotonic clock. */
struct blx__readiness {
	int state; /* enum blx_readiness */
	bool was_ready;
	bool is_inherited; /* it was NotReady before began_ns, and may have been Ready before that
			    */
	bool is_dead;
	bool is_in_grace; /* its probes fail, but it has never been Ready and "grace" has not passed
			   */
	int64_t passes;   /* in a row, like the next */
	int64_t failures;
	uint64_t began_ns;
	uint64_t fell_ns;  /* when it was last Ready */
	uint64_t asked_ns; /* when the last probe was due */
	uint64_t due_ns;   /* of the next one */
	char cause[BLX__DETAIL_MAX];
};

/* state: what is known of a run that began earlier, else Unknown. */
void blx__readiness_begin(struct blx__readiness *run, int state, uint64_t now_ns);

/* Returns whether a probe is due. The caller must then begin one, and note its outcome before it
 * asks again. check has its defaults, here and below. */
bool blx__readiness_ask(
	struct blx__readiness *run, const struct blx__check *check, uint64_t now_ns);

/* text says why a probe has not passed. */
void blx__readiness_note(struct blx__readiness *run, const struct blx__check *check,
	enum blx__probe_outcome outcome, const char *text, uint64_t now_ns);

#endif
