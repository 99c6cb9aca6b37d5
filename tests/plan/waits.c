/* SPDX-License-Identifier: Apache-2.0 */
#include "waits.h"

#include "cluster_impl.h"
#include "core/base/time.h"
#include "oracle.h"
#include "workload/leader/loop/explain.h"

#include <stdlib.h>
#include <string.h>

/* The oracle would expect a decision. */
static bool ask(const char *service, struct blx__service_wait *ret_wait)
{
	bool was_off = oracle_is_off;
	int rv;

	oracle_is_off = true;
	rv = blx__reconcile_explain(&fleet.leaders[0], service, ret_wait);
	oracle_is_off = was_off;
	return rv == 0;
}

static bool waits_for(char **args, struct blx__service_wait *ret_wait)
{
	return ask(args[0], ret_wait) && ret_wait->name != NULL &&
	       strcmp(ret_wait->name, args[1]) == 0;
}

bool wait_is_none(char **args)
{
	struct blx__service_wait wait;

	return ask(args[0], &wait) && wait.name == NULL;
}

bool wait_has_no_deadline(char **args)
{
	struct blx__service_wait wait;

	return waits_for(args, &wait) && wait.left_ns == BLX__NO_DEADLINE;
}

bool wait_has_left(char **args)
{
	struct blx__service_wait wait;

	return waits_for(args, &wait) &&
	       wait.left_ns >= strtol(args[2], NULL, 10) * BLX__NS_PER_S &&
	       wait.left_ns <= strtol(args[3], NULL, 10) * BLX__NS_PER_S;
}
