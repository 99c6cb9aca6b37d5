/* SPDX-License-Identifier: Apache-2.0 */
/* Reports what a former cluster has left on this host (service/leftovers.h). */
#include "workload/host/run/agent_impl.h"

#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/kv/path.h"
#include "store/record/cluster/recover.h"
#include "store/record/service/leftovers.h"
#include "workload/host/run/data_dirs.h"

#include <string.h>

#define READ_AGAIN_NS (10 * BLX__NS_PER_S)

/* ---- stamps ---------------------------------------------------------------------- */

struct scan {
	const struct blx__agent *agent;
	const struct blx__tree *tree;
	struct blx__leftovers *leftovers;
	struct blx__service *service;
	int code;
};

static void on_kept(const struct blx__kept_stamp *stamp, void *data)
{
	const struct blx__record *of = blx__record_of(BLX_RECORD_SERVICE);
	struct scan *scan = data;
	struct blx__leftovers *leftovers = scan->leftovers;
	const struct blx__item *item = NULL;
	struct blx__key key;
	int rv;

	if (strcmp(stamp->cluster, scan->agent->cluster) != 0 &&
		blx__key_child(of->what, of->dir, stamp->service, &key, NULL) == 0) {
		item = blx__tree_get(scan->tree, key.bytes, key.len);
	}
	if (item == NULL || item->create_revision >= (uint64_t)leftovers->recovery) {
		return;
	}
	rv = blx__record_decode(of, blx__item_value(item), item->value_len, scan->service, NULL);
	scan->code = rv == BLX_ENOMEM ? rv : scan->code;
	blx__free(scan->service->extra);
	/* An operator may take these back before the service starts. */
	scan->service->data.none = 0;
	scan->service->data_accepted[0] = '\0';
	if (rv != 0 || scan->service->epoch >= leftovers->recovery ||
		!blx__kept_stamp_is_newer(stamp, scan->service)) {
		return;
	}
	if (leftovers->stamps_count < BLX__LEFTOVER_STAMPS_MAX) {
		leftovers->stamps[leftovers->stamps_count++] = *stamp;
	} else {
		leftovers->has_more = 1;
	}
}

/* A former cluster writes no further stamps, so each run reads them once. */
static void read_stamps(struct blx__agent *agent, const struct blx__tree *tree, uint64_t recovery)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	struct scan scan = {.agent = agent,
		.tree = tree,
		.leftovers = blx__calloc(1, sizeof *scan.leftovers),
		.service = service};
	struct blx__data_dirs *dirs = agent->data_dirs;
	int rv = service != NULL && scan.leftovers != NULL ? 0 : BLX_ENOMEM;

	if (rv == 0) {
		scan.leftovers->recovery = (int64_t)recovery;
		scan.leftovers->has_units = 1;
		rv = dirs != NULL ? dirs->ops->each_kept(dirs, on_kept, &scan) : 0;
	}
	rv = rv != 0 ? rv : scan.code;
	if (rv != 0) {
		blx__log(BLX__LOG_WARN, "agent", "%s: read " BLX__KEPT_STAMPS_DIR ": %s",
			agent->node, blx_strerror(rv));
		agent->report.leftovers_again_ns = agent->ops->mono_ns(agent->data) + READ_AGAIN_NS;
		blx__free(scan.leftovers);
		return;
	}
	blx__free(agent->report.leftovers);
	agent->report.leftovers = scan.leftovers;
}

/* ---- units ----------------------------------------------------------------------- */

/* No cluster has run a unit that the host refuses, or one of a user's manager that is not there. */
static bool may_be_left(const struct blx__agent_entry *entry)
{
	if (!(entry->relevant || entry->stray || entry->inherited) || entry->wish.owned ||
		!entry->watching || entry->refused.code != 0) {
		return false;
	}
	if (entry->known && !blx__agent_is_answered(entry)) {
		return strncmp(entry->manager, "user", strlen("user")) != 0 ||
		       strcmp(entry->status.sub, BLX__SUB_HANGS) == 0;
	}
	return !blx__agent_is_down(entry) || (entry->was_used && entry->may_be_held);
}

/* An entry sleeps only while its unit is at rest. */
static bool has_units(const struct blx__agent *agent)
{
	for (size_t i = 0; i < agent->index.awake_count; i++) {
		if (may_be_left(agent->index.awake[i])) {
			return true;
		}
	}
	return !agent->found || !agent->held;
}

/* ---- the report ------------------------------------------------------------------ */

static const struct blx__leftovers *stored_of(const struct blx__agent *agent)
{
	static const struct blx__leftovers none;

	return agent->report.stored != NULL ? &agent->report.stored->leftovers : &none;
}

static bool has_read(const struct blx__agent *agent, uint64_t recovery)
{
	return agent->report.leftovers != NULL &&
	       agent->report.leftovers->recovery == (int64_t)recovery;
}

void blx__agent_leftovers_report(
	struct blx__agent *agent, const struct blx__tree *tree, struct blx__unit_report *report)
{
	const struct blx__leftovers *stored = stored_of(agent);
	uint64_t recovery = blx__recovery_revision(tree);
	struct blx__leftovers *own;

	/* The leader removes the report with the former member. */
	if (recovery != 0 && !has_read(agent, recovery) && !agent->has_only_drivers &&
		agent->node_member == agent->member && !agent->shards.has_doubts &&
		agent->ops->mono_ns(agent->data) >= agent->report.leftovers_again_ns) {
		read_stamps(agent, tree, recovery);
	}
	if (!has_read(agent, recovery)) {
		report->leftovers = *stored;
		return;
	}
	/* Once the host was clean, each unit on it is this cluster's. */
	own = agent->report.leftovers;
	own->has_units = own->has_units && blx__restore_is_waiting(tree) &&
			 (stored->recovery != own->recovery || stored->has_units) &&
			 has_units(agent);
	report->leftovers = *own;
}

/* The stamps of a run only become fewer than those of the run before. */
bool blx__agent_leftovers_are_stored(
	const struct blx__agent *agent, const struct blx__unit_report *report)
{
	const struct blx__leftovers *stored = stored_of(agent);
	const struct blx__leftovers *own = &report->leftovers;

	return stored->recovery == own->recovery && stored->has_units == own->has_units &&
	       stored->has_more == own->has_more && stored->stamps_count == own->stamps_count;
}
