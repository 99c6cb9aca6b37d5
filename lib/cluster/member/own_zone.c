/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/member/own_zone.h"

#include "cluster/group/group.h"
#include "cluster/group/own_write.h"
#include "cluster/group/version.h"
#include "core/base/format.h"
#include "core/base/log.h"
#include "core/base/time.h"
#include "store/kv/path.h"

#include <stdio.h>
#include <string.h>

/* The pause after a write, in election timeouts. This replica may not have it yet. */
#define PAUSE_TIMEOUTS 2

void blx__own_zone_init(struct blx__own_zone *own, struct blx__group *group, const char *zone)
{
	*own = (struct blx__own_zone){.group = group};
	(void)snprintf(own->zone, sizeof own->zone, "%s", zone != NULL ? zone : "");
}

static void on_written(int code, void *data, uint64_t number)
{
	struct blx__own_zone *own = data;
	const struct blx__group *group = own->group;

	(void)number;
	if (code != 0 && code != own->code && !blx__group_info(group)->stopping) {
		blx__log(BLX__LOG_WARN, "node", "%s: write the zone %s: %s; will retry",
			blx__group_own_name(group), own->zone, blx_strerror(code));
	}
	own->code = code;
	own->is_writing = false;
	own->retry_ns = blx__group_now_ns(group) +
			(uint64_t)blx__group_info(group)->opts.election_timeout_ms *
				PAUSE_TIMEOUTS * BLX__NS_PER_MS;
}

static void zone_write(struct blx__own_zone *own, const struct blx__key *key)
{
	struct blx__own_write_opts opts = {.cb = on_written, .data = own};
	struct blx__txn_line put = {.kind = BLX__TXN_PUT,
		.key = key->bytes,
		.key_len = key->len,
		.value = (const uint8_t *)own->zone,
		.value_len = strlen(own->zone)};
	struct blx__txn txn;

	blx__txn_init(&txn);
	own->is_writing =
		blx__txn_add(&txn, &put) == 0 && blx__own_write(own->group, &txn, &opts) == 0;
	blx__txn_finish(&txn);
}

/* Members of earlier versions would refuse the write while they apply it. */
void blx__own_zone_tick(struct blx__own_zone *own)
{
	struct blx__group *group = own->group;
	const struct blx__item *item;
	struct blx__key key;

	if (own->zone[0] == '\0' || own->is_writing || !blx__group_info(group)->caught_up ||
		blx__group_info(group)->stopping || blx__group_leader(group) == 0 ||
		blx__group_now_ns(group) < own->retry_ns ||
		blx__group_version(group) < BLX__FORMAT_GROUPS ||
		blx__key_child("a zone", BLX__ZONES_DIR, blx__group_own_name(group), &key, NULL) !=
			0) {
		return;
	}
	item = blx__tree_get(blx__group_inside(group).tree, key.bytes, key.len);
	if (item == NULL || item->value_len != strlen(own->zone) ||
		memcmp(blx__item_value(item), own->zone, item->value_len) != 0) {
		zone_write(own, &key);
	}
}
