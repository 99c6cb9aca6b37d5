/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the services, each with its presence on one node (core/base/presence.h). */
#ifndef BLX_API_NODE_SERVICES_H
#define BLX_API_NODE_SERVICES_H

#include "core/base/presence.h"
#include "store/record/table/structs.h"

#include <blixard/store.h>

/* All pointers are borrowed until the visit returns. */
struct blx__node_service {
	const char *name;
	uint64_t revision;
	const struct blx__service *record;
	/* NULL: it has none, or the migration has just ended. Then it counts as arriving at every
	 * node, because its record is outdated. */
	const struct blx__migration *migration;
	enum blx__presence presence;
};

struct blx__node_scan {
	blx_client *client;
	const char *node;
	bool is_node_failed;
	int consistency; /* enum blx_consistency */
	uint64_t until_ns;
	/* Gets every service, also one without a presence. Returns 0 to go on. */
	int (*visit)(const struct blx__node_service *service, void *data, blx_error *error);
	void *data;
};

/* Returns 0, the first other result of a visit, or the error of a read. */
int blx__node_scan_run(const struct blx__node_scan *scan, blx_error *error);

#endif
