/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/version.h"

#include "cluster/group/ancestry.h"
#include "cluster/group/impl.h"
#include "cluster/group/own_write.h"
#include "cluster/group/version_limit.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/log.h"
#include "core/base/time.h"
#include "store/machine/image.h"
#include "store/machine/region/region.h"
#include "store/machine/shard/catalog.h"
#include "store/record/cluster/settings.h"

#include <inttypes.h>
#include <stdio.h>

/* How long requests wait for the last initial member. Less than the default timeout of a call. */
#define AWAIT_NS (2 * BLX__NS_PER_S)

static const uint8_t *const key = (const uint8_t *)BLX__SETTING_VERSION_KEY;

struct found {
	uint32_t version;
	uint64_t revision; /* of the last change of the setting; 0: absent */
};

static void look(void *data, const struct blx__tree *tree)
{
	struct found *found = data;
	const struct blx__item *item = blx__tree_get(tree, key, BLX__SETTING_VERSION_KEY_LEN);

	found->version = (uint32_t)blx__setting_of(tree, BLX__SETTING_VERSION);
	found->revision = item != NULL ? item->mod_revision : 0;
}

static struct found find(struct blx__group *group)
{
	struct found found;

	blx__machine_look(group->info.machine, look, &found);
	return found;
}

uint32_t blx__group_version(struct blx__group *group)
{
	return blx__machine_version(blx__group_system(group)->info.machine);
}

/* Returns the least version of all members; 0: unknown, because one is not connected or a
 * change of the configuration is not committed. */
static uint32_t least_of_members(struct blx__group *group)
{
	const struct blx__members *members = blx__group_members(group);
	uint32_t least = blx__format();
	unsigned i;

	if (blx__raft_conf_index(group->info.raft) > blx__raft_committed(group->info.raft)) {
		return 0;
	}
	for (i = 0; i < members->count; i++) {
		uint64_t id = members->list[i].id;
		uint32_t format = id == group->info.identity->id
					  ? blx__format()
					  : blx__peers_format(group->info.peers, id);

		least = format < least ? format : least;
	}
	return least;
}

/* Only a primary can change its records, and those of a follower may be of a later version. */
uint32_t blx__group_version_limit(struct blx__group *system, struct blx__own_key *ret_key)
{
	struct blx__catalog *catalog = system->info.catalog;
	uint32_t limit = blx__group_version(system);
	struct blx__image *image;

	ret_key->name = NULL;
	if (limit >= blx__format() ||
		blx__machine_region(system->info.machine)->role != BLX__REGION_PRIMARY) {
		return blx__format();
	}
	if (catalog != NULL && !blx__catalog_is_whole(catalog)) {
		return limit;
	}
	image = catalog != NULL ? blx__catalog_pin(catalog)
				: blx__machine_pin(system->info.machine);
	if (image != NULL) {
		limit = blx__own_keys_limit(blx__image_tree(image), limit, ret_key);
		blx__image_unref(image);
	}
	return limit;
}

/* Returns the version that both the members and the records allow. */
static uint32_t attainable(struct blx__group *group)
{
	uint32_t least = least_of_members(group);
	struct blx__own_key unused;
	uint32_t limit = least > blx__group_version(group)
				 ? blx__group_version_limit(group, &unused)
				 : least;

	return limit < least ? limit : least;
}

/* A leader of an earlier release may have accepted a key that bars the next version. */
static bool has_entries_of_earlier_leader(struct blx__group *group)
{
	uint64_t term = blx__guard_term_of(group->guard, blx__raft_applied(group->info.raft) + 1);

	return term != 0 && term < blx__group_term(group);
}

const char *blx__group_version_blocker(struct blx__group *group)
{
	const struct blx__members *members = blx__group_members(group);

	if (group->info.system != NULL || blx__group_version(group) >= blx__format()) {
		return NULL;
	}
	for (unsigned i = 0; i < members->count; i++) {
		uint64_t id = members->list[i].id;

		if (id != group->info.identity->id &&
			blx__peers_format(group->info.peers, id) == 0) {
			return members->list[i].name;
		}
	}
	return NULL;
}

/* Initial members that are started together may elect a leader before the last one has connected.
 */
static bool awaits_initial_member(struct blx__group *group)
{
	uint64_t now_ns = blx__group_now_ns(group);

	if (blx__group_version_blocker(group) == NULL || find(group).revision != 0) {
		return false;
	}
	if (group->version_awaited_ns == 0) {
		group->version_awaited_ns = now_ns;
	}
	return now_ns - group->version_awaited_ns < AWAIT_NS;
}

bool blx__group_version_is_due(struct blx__group *group, uint64_t since_ns)
{
	struct blx__group *system = blx__group_system(group);

	return attainable(system) > blx__group_version(system) ||
	       (group == system && awaits_initial_member(group)) ||
	       !blx__reads_confirm_since(&system->reads, since_ns);
}

static void on_written(int code, void *data, uint64_t number)
{
	struct blx__group *group = data;

	INVARIANT(group->version_writing);
	group->version_writing = false;
	group->version_was_refused = code != 0;
	if (code == 0) {
		blx__log(BLX__LOG_INFO, "group", "%s: the cluster is at version %" PRIu64 " now",
			group->info.identity->name, number);
	}
}

/* The first ancestry secret takes no revision of its own, and no backup of its version lacks it. A
 * quota may refuse the secret, which must not keep the version from rising. BLX_ENOMEM. */
static int add_ancestry(struct blx__group *group, uint32_t version, struct blx__txn *txn)
{
	const struct blx__tree *tree = blx__group_inside(group).tree;
	uint8_t secret[BLX__SECRET_LEN];

	if (version < BLX__FORMAT_ANCESTRY || group->version_was_refused ||
		blx__ancestry_secret(tree, secret)) {
		return 0;
	}
	return blx__ancestry_renew(txn, tree, group->info.env);
}

/* The guard on the revision keeps a leader with an old replica from lowering the version. */
static void version_write(struct blx__group *group, const struct found *found, uint32_t version)
{
	struct blx__own_write_opts opts = {
		.here_only = true, .cb = on_written, .data = group, .number = version};
	struct blx__txn_line guard = {.kind = BLX__TXN_IF_REVISION,
		.key = key,
		.key_len = BLX__SETTING_VERSION_KEY_LEN,
		.revision = found->revision};
	struct blx__txn_line put = {
		.kind = BLX__TXN_PUT, .key = key, .key_len = BLX__SETTING_VERSION_KEY_LEN};
	struct blx__txn txn;
	char text[16];

	PRE(version > found->version); /* the cluster version never decreases */
	PRE(!group->version_writing);

	put.value = (const uint8_t *)text;
	put.value_len = (size_t)snprintf(text, sizeof text, "%" PRIu32, version);
	blx__txn_init(&txn);
	group->version_writing = blx__txn_add(&txn, &guard) == 0 && blx__txn_add(&txn, &put) == 0 &&
				 add_ancestry(group, version, &txn) == 0 &&
				 blx__own_write(group, &txn, &opts) == 0;
	blx__txn_finish(&txn);
}

int blx__group_version_check(struct blx__group *group, blx_error *error)
{
	uint32_t version = blx__machine_version(group->info.machine);

	if (version <= blx__format()) {
		return 0;
	}
	return blx__error_set(error, BLX_EVERSION,
		"the cluster is at version %" PRIu32 ", and this member supports version "
		"%" PRIu32 " only: upgrade it",
		version, blx__format());
}

void blx__group_version_tick(struct blx__group *group)
{
	struct found found = find(group);
	blx_error error;
	uint32_t least;

	blx_error_init(&error);
	if (blx__group_version_check(group, &error) != 0) {
		blx__group_fail(group, &error);
		return;
	}
	if (group->version_writing || !blx__group_is_leader(group) || !group->info.caught_up ||
		has_entries_of_earlier_leader(group)) {
		return;
	}
	least = attainable(group);
	if (least > found.version) {
		version_write(group, &found, least);
	}
}

/* ---- the first version ----------------------------------------------------------- */

bool blx__group_awaits_version(struct blx__group *group)
{
	return !group->first_version.is_settled && blx__group_version(group) == 1;
}

/* A leader raises the version at its next tick after the last initial member has connected. */
static bool first_version_may_come(struct blx__group *group)
{
	uint64_t limit_ns = AWAIT_NS + group->info.opts.heartbeat_ms * (uint64_t)BLX__NS_PER_MS;

	return least_of_members(group) != 1 &&
	       (blx__group_now_ns(group) - group->first_version.since_ns < limit_ns ||
		       (group->version_writing && !group->version_was_refused));
}

bool blx__group_version_poll(struct blx__group *group)
{
	PRE(group->info.system == NULL);

	if (group->first_version.is_settled) {
		return false;
	}
	if (blx__group_awaits_version(group) && group->info.caught_up &&
		!group->first_version.has_begun) {
		group->first_version.has_begun = true;
		group->first_version.since_ns = blx__group_now_ns(group);
		blx__group_version_tick(group);
	}
	group->first_version.is_settled = !blx__group_awaits_version(group) ||
					  (group->info.caught_up && !first_version_may_come(group));
	return group->first_version.is_settled;
}
