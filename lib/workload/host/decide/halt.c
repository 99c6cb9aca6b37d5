/* SPDX-License-Identifier: Apache-2.0 */
/* decide/halt.h has the rule. */
#include "workload/host/decide/halt.h"

#include "core/base/mem.h"
#include "store/record/cluster/failover_times.h"
#include "workload/leader/decide/scene/scene.h"
#include "store/kv/path.h"
#include "store/record/table/fields.h"
#include "store/record/service/on_node.h"
#include "store/record/cluster/recover.h"
#include "store/record/rule/rule.h"
#include "store/record/service/waiver.h"
#include "store/record/service/host_id.h"

#include <string.h>

static int decode(int kind, const struct blx__item *item, void *ret_record)
{
	return ret_record == NULL ? BLX_ENOMEM
				  : blx__record_decode(blx__record_of(kind), blx__item_value(item),
					    item->value_len, ret_record, NULL);
}

/* Returns 0 if out of memory. */
static int64_t longest_stop_ms(const struct blx__tree *tree)
{
	static const char dir[] = ":services"; /* the NUL separates the components */
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	struct blx__cursor cursor;
	const struct blx__item *item =
		blx__cursor_seek(&cursor, tree, (const uint8_t *)dir, sizeof dir);
	int64_t stop_ms = BLX__STOP_TIMEOUT_MS; /* of a unit whose record is gone */

	for (; blx__item_begins(item, dir, sizeof dir); item = blx__cursor_next(&cursor)) {
		int rv = decode(BLX_RECORD_SERVICE, item, service);

		if (rv == BLX_ENOMEM) {
			return 0;
		}
		if (rv == 0) {
			if (!service->shared && blx__stop_agreed_ms(service) > stop_ms) {
				stop_ms = blx__stop_agreed_ms(service);
			}
			blx__free(service->extra);
		}
	}
	return stop_ms;
}

/* Returns 0 if the node has no lease, and can run nothing. An unknown lease counts as the longest.
 */
static int64_t lease_ms_of(
	const struct blx__tree *tree, const struct blx__item *item, const char *name)
{
	BLX__CLEANUP_FREE struct blx__host *node = blx__malloc(sizeof *node);
	bool may_run = true;

	if (decode(BLX_RECORD_HOST, item, node) != 0) {
		return BLX__LEASE_MAX_MS;
	}
	blx__free(node->extra);
	if (node->member != 0 && node->lease > 0) {
		return node->lease;
	}
	(void)blx__node_may_run(tree, name, &may_run);
	return may_run ? BLX__LEASE_MAX_MS : 0;
}

/* Returns whether a service may run on the node without a lease. node NULL: on a host that no
 * record names. True if out of memory. */
static bool has_waiver(const struct blx__tree *tree, const char *node)
{
	static const char dir[] = ":services";
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	struct blx__cursor cursor;
	const struct blx__item *item =
		blx__cursor_seek(&cursor, tree, (const uint8_t *)dir, sizeof dir);
	struct blx__host_id host = {.name = node}; /* a waiver of any of its members counts */
	bool has = false;

	for (; !has && blx__item_begins(item, dir, sizeof dir); item = blx__cursor_next(&cursor)) {
		int rv = blx__record_may_name(item, "waiver")
				 ? decode(BLX_RECORD_SERVICE, item, service)
				 : BLX_EINVAL;

		has = rv == BLX_ENOMEM;
		if (rv == 0) {
			has = node == NULL ? service->waiver == BLX_WAIVER_UNTRACED
					   : blx__waiver_is_granted(service->waiver) &&
						     blx__host_is(host, service->seen_node, 0) &&
						     !blx__service_has_ended(service);
			blx__free(service->extra);
		}
	}
	return has;
}

bool blx__halt_has_expired(
	struct blx__halt *halt, const struct blx__tree *tree, int64_t lease_ms, int64_t ago_ns)
{
	int64_t margin_ns = (int64_t)blx__failover_times_of(tree).margin_ns;

	if (lease_ms == 0) {
		return true;
	}
	/* Most hosts report before that, which saves reading all services. */
	if (halt->stop_ms == 0 && ago_ns >= blx__fence_ns(lease_ms, 0, margin_ns)) {
		halt->stop_ms = longest_stop_ms(tree);
	}
	return halt->stop_ms != 0 && ago_ns >= blx__fence_ns(lease_ms, halt->stop_ms, margin_ns);
}

bool blx__plan_is_halted(struct blx__halt *halt, const struct blx__tree *tree, int64_t ago_ns)
{
	static const char dir[] = ":nodes";
	struct blx__cursor cursor;
	const struct blx__item *item =
		blx__cursor_seek(&cursor, tree, (const uint8_t *)dir, sizeof dir);

	/* The cluster was still waiting for the hosts of its own predecessor. */
	if (blx__tree_get(tree, (const uint8_t *)BLX__RECOVER_FENCE_KEY, BLX__RECOVER_FENCE_LEN) !=
		NULL) {
		return false;
	}
	for (; blx__item_begins(item, dir, sizeof dir); item = blx__cursor_next(&cursor)) {
		char name[BLX__PATH_TEXT_SIZE];
		const uint8_t *key;
		size_t len;

		if (blx__record_kind_of_key(blx__item_key(item), item->key_len, &key, &len) !=
			BLX_RECORD_HOST) {
			continue;
		}
		(void)blx__path_format_name(key, len, name);
		if (!halt->has_reported(name, halt->data) &&
			(!blx__halt_has_expired(
				 halt, tree, lease_ms_of(tree, item, name), ago_ns) ||
				has_waiver(tree, name))) {
			return false;
		}
	}
	return !has_waiver(tree, NULL);
}
