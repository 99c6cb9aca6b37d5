/* SPDX-License-Identifier: Apache-2.0 */
/* What the leader waits for on behalf of a service, and how long is left. Pure. */
#ifndef BLX_PLAN_SERVICE_AWAITED_H
#define BLX_PLAN_SERVICE_AWAITED_H

#include "workload/leader/decide/scene/scene.h"

#define BLX__NO_DEADLINE INT64_C(-1)

struct blx__service_wait {
	const char *name; /* for programs, a constant; NULL: the service's rule is no wait */
	char node[BLX_NAME_SIZE];   /* that has the service, or had it last; empty: none */
	char text[BLX__DETAIL_MAX]; /* for people; it follows "waits for" */
	int64_t left_ns;            /* not negative, or BLX__NO_DEADLINE */
};

/* Follows from the service's rule (table.h). age_ns: how old the silences of the scene are. */
void blx__service_wait_of(const struct blx__scene *scene, const struct blx__scene_service *service,
	int64_t age_ns, struct blx__service_wait *ret_wait);

#endif
