/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds out whether the services in "after" are ready (service/start_order.h). The host waits for
 * them, and not the leader, because a host also starts its services after a boot or a
 * crash. Placement therefore never waits, and cannot deadlock with "together-with".
 */
#include "workload/host/run/agent_impl.h"

#include "core/base/crc32c.h"
#include "core/base/mem.h"
#include "workload/host/decide/start_order.h"
#include "store/kv/path.h"
#include "store/record/service/start_order.h"
#include "workload/host/run/agent_record.h"

#include <stdio.h>
#include <string.h>

#define ANSWERS 64

/* While records change, a dependency that is not ready is read again after this time. */
#define AGAIN_NS (50 * BLX__NS_PER_MS)

/* Many services may wait for the same one, and each look asks for each. */
struct blx__agent_answer {
	char name[BLX_NAME_SIZE];
	enum blx__dependency state;
	uint64_t version; /* of the records */
	uint64_t read_ns;
};

struct blx__agent_after {
	uint64_t revision; /* of the service's record */
	size_t count;
	char names[BLX__VALUES_MAX][BLX_NAME_SIZE];
};

static enum blx__dependency state_of(
	struct blx__agent *agent, const struct blx__tree *tree, const char name[BLX_NAME_SIZE])
{
	struct blx__agent_answer *answer =
		&agent->answers[blx__crc32c(0, name, strlen(name)) % ANSWERS];
	uint64_t version = agent->revision + agent->shards.changes + agent->shards.shifts;
	uint64_t now = agent->ops->mono_ns(agent->data);
	struct blx__key key;

	if (blx__path_parse_name(name, strlen(name), key.bytes, &key.len, NULL) == 0 &&
		blx__agent_doubts(agent, key.bytes, key.len)) {
		return BLX__DEPENDENCY_NOT_READY;
	}
	if (strcmp(answer->name, name) != 0 ||
		(answer->version != version && (answer->state == BLX__DEPENDENCY_READY ||
						       now - answer->read_ns >= AGAIN_NS))) {
		memcpy(answer->name, name, sizeof answer->name);
		answer->state = blx__dependency_state(tree, name);
		answer->version = version;
		answer->read_ns = now;
	}
	return answer->state;
}

/* False: the record has changed, or out of memory. */
static bool read_names(struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	struct blx__agent *agent = entry->agent;
	struct blx__service *service;

	if (agent->answers == NULL) {
		agent->answers = blx__calloc(ANSWERS, sizeof *agent->answers);
	}
	if (entry->after == NULL) {
		entry->after = blx__calloc(1, sizeof *entry->after);
	}
	if (agent->answers == NULL || entry->after == NULL) {
		return false;
	}
	service = entry->after->revision != entry->revision ? blx__agent_read(entry, tree) : NULL;
	if (service != NULL) {
		entry->after->revision = entry->revision;
		entry->after->count = service->after_count;
		memcpy(entry->after->names, service->after, sizeof entry->after->names);
		blx__agent_record_destroy(service);
	}
	return entry->after->revision == entry->revision;
}

const char (*blx__agent_after_names(struct blx__agent_entry *entry, const struct blx__tree *tree,
	size_t *ret_count))[BLX_NAME_SIZE]
{
	const struct blx__agent_after *after = read_names(entry, tree) ? entry->after : NULL;

	if (after == NULL) {
		return NULL;
	}
	*ret_count = after->count;
	return after->names;
}

void blx__agent_order_observe(
	struct blx__agent_entry *entry, const struct blx__tree *tree, struct blx__agent_view *view)
{
	if (!blx__agent_wish_is_to_run(&entry->wish) ||
		!blx__agent_start_may_wait(&entry->wish, view->status)) {
		return;
	}
	view->awaits_dependency = !read_names(entry, tree);
	for (size_t i = 0; !view->awaits_dependency && i < entry->after->count; i++) {
		view->dependency = entry->after->names[i];
		view->dependency_state = state_of(entry->agent, tree, view->dependency);
		view->awaits_dependency = view->dependency_state != BLX__DEPENDENCY_READY;
	}
}
