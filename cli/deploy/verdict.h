/* SPDX-License-Identifier: Apache-2.0 */
/* The one word for the health of a deployment, which all tables share. */
#ifndef BLX_CLI_DEPLOY_VERDICT_H
#define BLX_CLI_DEPLOY_VERDICT_H

#include "cli.h"

/* The JSON has the verdict of the best copy. People read "Ready" as a word about all copies. */
static inline const char *deployment_verdict(const json_t *status)
{
	bool is_degraded = status_is(status, "verdict", "Ready") &&
			   status_has_text(status, "cause") &&
			   !status_is(status, "rollout", "Stopped");

	return is_degraded ? "Degraded" : status_text(status, "verdict");
}

/* The same for a table, which also tells a start from a fault. */
static inline const char *deployment_word(const json_t *status)
{
	return status_flag(status, "starting") ? blx__verdicts_word(status)
					       : deployment_verdict(status);
}

#endif
