/* SPDX-License-Identifier: Apache-2.0 */
/* Changes the role of the cluster. machine/region/region.h has the protocol. */
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/kv/slots.h"
#include "store/machine/keeps_impl.h"
#include "store/machine/machine_impl.h"
#include "store/machine/region/region_fork.h"
#include "store/machine/region/region_timeline.h"
#include "store/record/cluster/pair_names.h"
#include "store/record/cluster/promote.h"
#include "store/record/cluster/recover.h"

const struct blx__region *blx__machine_region(const struct blx__machine *machine)
{
	return &machine->region;
}

const struct blx__tree *blx__machine_staged(const struct blx__machine *machine)
{
	return machine->staged;
}

#define FENCE_KEY ((const uint8_t *)BLX__RECOVER_FENCE_KEY)

/* The most unseen epochs that a promotion allows for. A claim of another cluster must not use up
 * the revisions. */
#define UNSEEN_MAX 1024

/* The most epochs by which a fence may be ahead. After the last epoch no promotion would work. */
#define LEAP_MAX 65536

bool blx__machine_awaits_halt(const struct blx__machine *machine)
{
	const struct blx__region *region = &machine->region;

	/* A recovery gives the cluster another id, and a fence that no report ends. */
	return (region->flags & BLX__REGION_AWAITING) != 0 &&
	       blx__region_id_equal(
		       region->claim.primary, blx__region_id_of(machine->meta.cluster_id)) &&
	       blx__tree_get(machine->tree, FENCE_KEY, BLX__RECOVER_FENCE_LEN) != NULL;
}

static bool is_paired(const struct blx__machine *machine, struct blx__region_id id)
{
	uint8_t key[BLX__PAIR_KEY_LEN + 1];

	blx__pair_key(id.bytes, key);
	return blx__tree_get(machine->tree, key, BLX__PAIR_KEY_LEN) != NULL;
}

bool blx__machine_has_pairs(const struct blx__machine *machine)
{
	static const char dir[] = BLX__PAIRS_DIR; /* the NUL separates the components */
	struct blx__cursor cursor;

	return blx__item_begins(
		blx__cursor_seek(&cursor, machine->tree, (const uint8_t *)dir, sizeof dir), dir,
		sizeof dir);
}

bool blx__machine_is_fencing(const struct blx__machine *machine)
{
	const struct blx__region *region = &machine->region;
	struct blx__region_id old = region->origin.fork.cluster;

	if (region->role != BLX__REGION_PRIMARY || (region->flags & BLX__REGION_TELLING) == 0) {
		return false;
	}
	if (blx__pair_source_parse(region->addresses, old.bytes)) {
		return is_paired(machine, old);
	}
	/* A socket needs no pairing. A fork of its own does not say who is at the addresses. */
	return strstr(region->addresses, "unix:") != NULL ||
	       blx__region_id_equal(old, region->claim.primary) || is_paired(machine, old);
}

static int refuse(struct blx__machine *machine, const char *why)
{
	return blx__error_set(&machine->refusal, BLX_ECONFLICT, "%s", why);
}

static struct blx__region_id own_id(const struct blx__machine *machine)
{
	return blx__region_id_of(machine->meta.cluster_id);
}

/* ---- promotion -------------------------------------------------------------------- */

enum promotion {
	FORCED,
	SWITCHED, /* the source has given way */
	RESUMED   /* the cluster was demoted, and has no successor */
};

static int put_text(struct blx__machine *machine, const uint8_t *key, size_t len, const char *text)
{
	return blx__machine_put(machine, (struct blx__span){key, len},
		(struct blx__span){(const uint8_t *)text, strlen(text)});
}

/* Frees the room that the cluster's own migrations have reserved. No leader will end them here.
 * Sets *ret_any if a key was removed. */
static int end_reservations(struct blx__machine *machine, bool *ret_any)
{
	static const char dir[] = ":migrations"; /* the NUL separates the components */
	struct blx__tree *before = blx__tree_ref(machine->tree);
	struct blx__cursor cursor;
	const struct blx__item *item =
		blx__cursor_seek(&cursor, before, (const uint8_t *)dir, sizeof dir);
	int rv = 0;

	*ret_any = false;
	for (; rv != BLX_ENOMEM && blx__item_begins(item, dir, sizeof dir);
		item = blx__cursor_next(&cursor)) {
		struct blx__key key;

		rv = blx__record_reserved_by(item, &key);
		if (rv == 0 && blx__tree_get(machine->tree, key.bytes, key.len) != NULL) {
			*ret_any = true;
			rv = blx__machine_set(machine, key.bytes, key.len, NULL);
		}
	}
	blx__tree_unref(before);
	return rv == BLX_ENOENT ? 0 : rv;
}

int blx__machine_end_reservations(struct blx__machine *machine)
{
	bool any;
	int rv = end_reservations(machine, &any);

	return rv != 0 || !any ? rv : blx__machine_revision_up(machine);
}

/* Unless the cluster only resumes, hosts of the old primary may still run its services. The leader
 * then waits as after a recovery. */
static int clear_owners(struct blx__machine *machine, enum promotion how)
{
	bool is_resumed = how == RESUMED;
	struct blx__tree *before = blx__tree_ref(machine->tree);
	struct blx__promotion promotion = {.tree = before,
		.from = machine->region.origin.fork.cluster.bytes,
		.to = machine->meta.cluster_id,
		.is_resumed = is_resumed,
		.is_forced = how == FORCED};
	struct blx__cursor cursor;
	const struct blx__item *item = blx__cursor_seek(&cursor, before, (const uint8_t *)":", 1);
	int rv = 0;

	for (; rv == 0 && blx__item_begins(item, ":", 1); item = blx__cursor_next(&cursor)) {
		BLX__CLEANUP_FREE char *text = NULL;

		rv = blx__record_promote(&promotion, item, &text);
		if (rv == 0 && text != NULL) {
			rv = put_text(machine, blx__item_key(item), item->key_len, text);
		}
	}
	blx__tree_unref(before);
	return rv != 0 || is_resumed ? rv
				     : put_text(machine, FENCE_KEY, BLX__RECOVER_FENCE_LEN,
					       BLX__RECOVER_FENCE_TEXT);
}

static int make_conditions_due(struct blx__keeps *keeps)
{
	struct blx__cursor cursor;
	const struct blx__item *item = blx__cursor_seek(&cursor, keeps->kept, NULL, 0);
	int rv = keeps->nomem ? BLX_ENOMEM : 0;

	for (; rv == 0 && item != NULL; item = blx__cursor_next(&cursor)) {
		rv = blx__keeps_mark(keeps, BLX__KEEPS_PUT, blx__item_key(item), item->key_len);
	}
	return rv;
}

/* Fencing tokens are revisions, and must exceed those of epochs whose data the cluster lacks. Each
 * of these is at most two steps, and its own writes, ahead of the one before.
 * Two clusters may be promoted from the same data. An offset from their ids keeps them apart. */
static uint64_t jump_of(const struct blx__machine *machine, uint64_t epoch)
{
	const struct blx__region *region = &machine->region;
	uint64_t offset =
		blx__shard_hash(machine->meta.cluster_id, sizeof machine->meta.cluster_id);
	uint64_t unseen = epoch > region->position.epoch ? epoch - region->position.epoch - 1 : 0;

	return BLX__REGION_STEP * (1 + 3 * (unseen < UNSEEN_MAX ? unseen : UNSEEN_MAX)) +
	       offset % (BLX__REGION_STEP / 4);
}

/* A forced promotion must fence the latest primary that the cluster knows. That is not always its
 * last source: a demoted cluster may never have followed its successor. */
static void aim_at_primary(struct blx__machine *machine)
{
	struct blx__region *region = &machine->region;
	bool is_demoted = region->role == BLX__REGION_DEMOTED;
	struct blx__region_id source = region->origin.fork.cluster;

	if (!is_demoted && (region->flags & BLX__REGION_BOUND) == 0) {
		return; /* the order to follow is newer than the claim */
	}
	/* A list of addresses may be the only way to that source. */
	if (!blx__pair_source_parse(region->addresses, source.bytes) &&
		region->addresses[0] != '\0' &&
		(!is_demoted || blx__region_id_equal(source, region->claim.primary))) {
		return;
	}
	if (is_paired(machine, region->claim.primary)) {
		strcpy(region->addresses, BLX__PAIR_SOURCE);
		blx__cluster_id_text(
			region->claim.primary.bytes, region->addresses + strlen(BLX__PAIR_SOURCE));
	}
}

/* The claim may be older than the data, if the cluster was told to follow another family and then
 * an outdated primary of its own. Members of version 3 go by the claim even then. */
static uint64_t next_epoch(const struct blx__machine *machine, bool is_related)
{
	const struct blx__region *region = &machine->region;
	bool is_outdated = machine->version >= BLX__FORMAT_LINEAGE &&
			   region->claim.epoch < region->position.epoch;

	return (is_related && !is_outdated ? region->claim.epoch : region->position.epoch) + 1;
}

/* A follower that never got the data of its source's family must not fence that source. */
static int begin_epoch(struct blx__machine *machine, enum promotion how)
{
	struct blx__region *region = &machine->region;
	bool is_related = blx__region_id_equal(region->family, region->claim.family);
	uint64_t epoch = next_epoch(machine, is_related);
	uint64_t jump = jump_of(machine, epoch);
	bool is_own = region->role == BLX__REGION_DEMOTED ||
		      blx__holdings_services(&machine->holdings) != NULL;
	bool any;
	int rv;

	if (epoch > BLX__REGION_NUMBER_MAX ||
		machine->meta.revision >= BLX__REGION_NUMBER_MAX - jump) {
		return refuse(machine, "there are no revisions left for another promotion");
	}
	/* The owners of all services must end with the old epoch. */
	if (!blx__holdings_have_all_services(&machine->holdings)) {
		return refuse(machine, "the slots of services are still moving back to group 0; "
				       "repeat this after \"blixard shard status --wait\"");
	}
	if (how == FORCED && is_related) {
		aim_at_primary(machine);
	}
	rv = blx__machine_unstage(machine);
	region->origin.fork = region->position;
	if (blx__region_id_equal(region->position.cluster, own_id(machine))) {
		region->origin.fork.revision = machine->meta.revision;
	}
	machine->meta.revision += jump;
	region->origin.revision = machine->meta.revision + 1;
	region->role = BLX__REGION_PRIMARY;
	if (how == FORCED) {
		region->flags =
			is_related && region->addresses[0] != '\0' ? BLX__REGION_TELLING : 0;
	} else if (how == SWITCHED) {
		region->flags = BLX__REGION_AWAITING;
	}
	region->claim = (struct blx__region_claim){
		.family = region->family, .primary = own_id(machine), .epoch = epoch};
	region->position =
		(struct blx__region_position){.cluster = own_id(machine), .epoch = epoch};

	/* One primary an epoch, and no fencing token of the old one is used again. */
	POST(region->claim.epoch > region->origin.fork.epoch ||
		machine->version < BLX__FORMAT_LINEAGE);
	POST(region->origin.revision > BLX__REGION_STEP);

	/* Only after a forced promotion may another cluster have writes that this one lacks. */
	rv = rv != 0 ? rv
		     : blx__machine_renew_base(machine,
			       how == FORCED && !blx__region_id_equal(region->origin.fork.cluster,
							own_id(machine)));
	if (rv == 0 && is_own && how == FORCED) {
		rv = end_reservations(machine, &any);
	}
	rv = rv != 0 ? rv : clear_owners(machine, how);
	rv = rv != 0 ? rv : make_conditions_due(&machine->keeps);
	return rv != 0 ? rv : blx__machine_revision_up(machine);
}

static int promote(struct blx__machine *machine, const struct blx__region_command *command)
{
	struct blx__region *region = &machine->region;

	if (region->role == BLX__REGION_PRIMARY) {
		return 0;
	}
	if (command->is_forced) {
		return begin_epoch(machine, FORCED);
	}
	if (region->role == BLX__REGION_DEMOTED) {
		return blx__region_id_equal(region->claim.primary, own_id(machine))
			       ? begin_epoch(machine, RESUMED)
			       : refuse(machine, "another cluster is the primary; follow it first, "
						 "or force the promotion if it is lost");
	}
	if ((region->flags & BLX__REGION_HELD) != 0) {
		return refuse(machine, "this cluster has writes that its source lacks; look at the "
				       "diff, and accept their loss first");
	}
	region->flags = (uint8_t)((region->flags & ~BLX__REGION_PAUSED) | BLX__REGION_PROMOTING);
	return 0;
}

static int take_over(struct blx__machine *machine, const struct blx__region_command *command)
{
	const struct blx__region *region = &machine->region;

	return (region->flags & BLX__REGION_PROMOTING) != 0 &&
			       blx__region_position_equal(&command->from, &region->position)
		       ? begin_epoch(machine, SWITCHED)
		       : BLX_ECONFLICT;
}

static int end_waivers(struct blx__machine *machine)
{
	static const char dir[] = ":services"; /* the NUL separates the components */
	struct blx__tree *before = blx__tree_ref(machine->tree);
	struct blx__cursor cursor;
	const struct blx__item *item =
		blx__cursor_seek(&cursor, before, (const uint8_t *)dir, sizeof dir);
	int rv = 0;

	for (; rv == 0 && blx__item_begins(item, dir, sizeof dir);
		item = blx__cursor_next(&cursor)) {
		BLX__CLEANUP_FREE char *text = NULL;

		rv = blx__record_halted(before, item, &text);
		if (rv == 0 && text != NULL) {
			rv = put_text(machine, blx__item_key(item), item->key_len, text);
		}
	}
	blx__tree_unref(before);
	return rv;
}

static int release(struct blx__machine *machine, const struct blx__region_command *command)
{
	int rv;

	(void)command;
	if (!blx__machine_awaits_halt(machine)) {
		return 0;
	}
	machine->region.flags &= (uint8_t)~BLX__REGION_AWAITING;
	rv = blx__machine_set(machine, FENCE_KEY, BLX__RECOVER_FENCE_LEN, NULL);
	rv = rv != 0 ? rv : end_waivers(machine);
	return rv != 0 ? rv : blx__machine_revision_up(machine);
}

/* ---- demotion --------------------------------------------------------------------- */

static int demote(struct blx__machine *machine, const struct blx__region_command *command)
{
	(void)command;
	if (machine->region.role == BLX__REGION_PRIMARY) {
		machine->region.role = BLX__REGION_DEMOTED;
		machine->region.flags &= BLX__REGION_TELLING; /* for the next promotion */
	}
	return 0;
}

/* A claim that does not beat the known one changes nothing. Its sender sees that in the answer. */
static int fence(struct blx__machine *machine, const struct blx__region_command *command)
{
	struct blx__region *region = &machine->region;
	bool is_source = region->role != BLX__REGION_FOLLOWER &&
			 blx__region_same_history(&command->from, &region->position);

	if (!blx__region_claim_beats(&command->claim, &region->claim) ||
		blx__region_id_equal(command->claim.primary, own_id(machine)) ||
		(!command->is_forced && !is_source)) {
		return 0;
	}
	if (command->claim.epoch - region->claim.epoch > LEAP_MAX) {
		return refuse(machine, "the epoch of the other cluster is too far ahead");
	}
	(void)demote(machine, command);
	region->claim = command->claim;
	region->flags &= (uint8_t)~BLX__REGION_PROMOTING;
	region->generation++;
	return blx__machine_unstage(machine);
}

static int told(struct blx__machine *machine, const struct blx__region_command *command)
{
	(void)command;
	machine->region.flags &= (uint8_t)~BLX__REGION_TELLING;
	return 0;
}

/* ---- following -------------------------------------------------------------------- */

/* A new cluster starts its timeline when it is paired, which is before it follows. */
static bool has_data(const struct blx__machine *machine)
{
	struct blx__cursor cursor;
	const struct blx__item *item = blx__cursor_seek(&cursor, machine->tree, NULL, 0);

	while (item != NULL &&
		(blx__region_key_is_local_at(
			 machine->version, blx__item_key(item), item->key_len) ||
			(machine->version >= BLX__FORMAT_LINEAGE && blx__fork_is_lineage(item)))) {
		item = blx__cursor_next(&cursor);
	}
	return item != NULL;
}

static int follow(struct blx__machine *machine, const struct blx__region_command *command)
{
	struct blx__region *region = &machine->region;
	struct blx__span text = command->bytes;
	int rv;

	if (text.len == 0 || text.len >= sizeof region->addresses ||
		memchr(text.data, 0, text.len) != NULL) {
		return BLX_EPROTO;
	}
	if (region->role == BLX__REGION_PRIMARY &&
		(machine->holdings.count > 0 || has_data(machine))) {
		return refuse(machine, "this cluster is a primary, and has data; demote it first");
	}
	/* With sharded services, the map that drops their prefix does that. */
	rv = region->role == BLX__REGION_DEMOTED &&
			     blx__holdings_services(&machine->holdings) == NULL
		     ? blx__machine_end_reservations(machine)
		     : 0;
	if (rv != 0) {
		return rv;
	}
	region->role = BLX__REGION_FOLLOWER;
	region->flags = command->is_forced ? BLX__REGION_DISCARDING : 0;
	memcpy(region->addresses, text.data, text.len);
	region->addresses[text.len] = '\0';
	return blx__machine_unstage(machine);
}

static int bind_source(struct blx__machine *machine, const struct blx__region_command *command)
{
	struct blx__region *region = &machine->region;
	int rv;

	if (region->role != BLX__REGION_FOLLOWER ||
		blx__region_id_equal(command->claim.primary, own_id(machine))) {
		return BLX_ECONFLICT;
	}
	rv = blx__region_check_source(region, &command->claim, &machine->refusal);
	if (rv == 0 && !blx__region_claim_equal(&command->claim, &region->claim)) {
		region->claim = command->claim;
		rv = blx__machine_unstage(machine);
	}
	if (rv != 0) {
		return rv;
	}
	region->flags |= BLX__REGION_BOUND;
	/* There is nothing to discard, and the order must not hold for a later fork. */
	if (blx__region_id_equal(region->position.cluster, region->claim.primary) &&
		region->position.epoch == region->claim.epoch) {
		region->flags &= (uint8_t)~BLX__REGION_DISCARDING;
	}
	return 0;
}

static int pause_or_resume(struct blx__machine *machine, const struct blx__region_command *command)
{
	struct blx__region *region = &machine->region;

	if (region->role != BLX__REGION_FOLLOWER) {
		return refuse(machine, "this cluster follows no other");
	}
	region->flags &= (uint8_t) ~(BLX__REGION_PAUSED | BLX__REGION_PROMOTING);
	if (command->verb == BLX__REGION_PAUSE) {
		region->flags |= BLX__REGION_PAUSED;
	}
	return 0;
}

static int accept_loss(struct blx__machine *machine, const struct blx__region_command *command)
{
	(void)command;
	return (machine->region.flags & BLX__REGION_HELD) != 0
		       ? blx__machine_install(machine)
		       : refuse(machine,
				 "no image waits to be accepted; see the status of the region");
}

/* ---- the verbs -------------------------------------------------------------------- */

static int (*const steps[BLX__REGION_VERBS])(
	struct blx__machine *machine, const struct blx__region_command *command) = {
	[BLX__REGION_FOLLOW] = follow,
	[BLX__REGION_PAUSE] = pause_or_resume,
	[BLX__REGION_RESUME] = pause_or_resume,
	[BLX__REGION_ACCEPT] = accept_loss,
	[BLX__REGION_DEMOTE] = demote,
	[BLX__REGION_PROMOTE] = promote,
	[BLX__REGION_FENCE] = fence,
	[BLX__REGION_TAKE_OVER] = take_over,
	[BLX__REGION_TOLD] = told,
	[BLX__REGION_RELEASE] = release,
	[BLX__REGION_BIND] = bind_source,
	[BLX__REGION_APPLY] = blx__machine_follow,
	[BLX__REGION_STAGE] = blx__machine_follow,
};

/* Returns whether the verb may change the role in this way (machine/region/region.h). */
static bool is_transition(uint8_t from, uint8_t to, uint8_t verb)
{
	switch (to) {
	case BLX__REGION_PRIMARY:
		return verb == BLX__REGION_PROMOTE || verb == BLX__REGION_TAKE_OVER;
	case BLX__REGION_DEMOTED:
		return from == BLX__REGION_PRIMARY &&
		       (verb == BLX__REGION_DEMOTE || verb == BLX__REGION_FENCE);
	default:
		return verb == BLX__REGION_FOLLOW;
	}
}

/* What a verb may change only in certain ways. */
struct standing {
	uint8_t role;
	struct blx__region_claim claim;
	uint64_t revision;
};

/* These hold for any command that is not refused, from any sender. */
static void check_standing(
	const struct blx__machine *machine, const struct standing *before, uint8_t verb)
{
	const struct blx__region *region = &machine->region;

	POST(region->role == before->role || is_transition(before->role, region->role, verb));
	/* The epoch never goes back, and a primary that learns of a higher one stops writing. */
	POST(!blx__region_claim_beats(&before->claim, &region->claim));
	POST(region->role != BLX__REGION_PRIMARY ||
		blx__region_claim_equal(&before->claim, &region->claim) ||
		blx__region_id_equal(region->claim.primary, own_id(machine)));
	if (region->role == BLX__REGION_PRIMARY && before->role != BLX__REGION_PRIMARY) {
		/* A promotion begins an epoch of its own, beyond all earlier fencing tokens. */
		POST(!blx__region_claim_equal(&before->claim, &region->claim));
		POST(blx__region_id_equal(region->position.cluster, own_id(machine)));
		POST(region->position.epoch == region->claim.epoch);
		POST(machine->meta.revision > before->revision + BLX__REGION_STEP);
		POST(region->staging.run == 0); /* no image of the old source can be installed */
	}
}

int blx__machine_change_region(struct blx__machine *machine, struct blx__span bytes)
{
	struct standing before = {.role = machine->region.role,
		.claim = machine->region.claim,
		.revision = machine->meta.revision};
	struct blx__region_command command;
	struct blx__buf value;
	int rv = blx__region_command_get(bytes.data, bytes.len, &command);

	if (rv != 0 || machine->group != BLX__SYSTEM_GROUP) {
		return BLX_EPROTO;
	}
	if (command.verb != BLX__REGION_FENCE && command.generation != machine->region.generation) {
		return refuse(machine, "the role of the cluster has just changed; see its status");
	}
	rv = steps[command.verb](machine, &command);
	if (rv != 0) {
		return rv;
	}
	check_standing(machine, &before, command.verb);
	machine->noted_leader = 0;
	machine->region.generation += command.verb <= BLX__REGION_PROMOTE;
	blx__buf_init(&value);
	blx__region_put(&value, &machine->region);
	return blx__ledger_put(&machine->ledger, blx__ledger_key(BLX__LEDGER_REGION), &value);
}
