/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/region/region.h"

#include "core/base/format.h"
#include "store/kv/slots.h"
#include "store/kv/tree.h"
#include "store/kv/txn.h"
#include "store/machine/image.h"
#include "store/machine/shard/ledger.h"
#include "store/record/cluster/checkpoint_record.h"
#include "store/record/cluster/pair_names.h"
#include "store/record/service/unit_report.h"

#include <blixard/txn.h>
#include <inttypes.h>
#include <stdio.h>

/* ---- which keys are replicated ---------------------------------------------------- */

/* The first row that matches counts. A key without a row is replicated: the data of users, leases,
 * locks, views, access rules, shard rules, and the definitions of services and VMs. */
static const struct {
	const char *dir;
	const char *name; /* NULL: all below the directory */
	bool is_local;
} places[] = {
	{":ancestry", NULL, true},
	{":capacity", NULL, true},
	{":clients", NULL, true},
	{":config", "acl.enabled", false}, /* or the follower would show what the source hides */
	{":config", NULL, true},
	{":nodes", NULL, true},
	{":pairs", NULL, true},
	{":reservations", NULL, true},
	{":tokens", NULL, true},
	{":units", NULL, true},
	{":uses", NULL, true},
	{BLX__CHECKPOINTS_DIR, NULL, true},
	{":zones", NULL, true},
};

bool blx__region_key_is_local(const uint8_t *key, size_t len)
{
	size_t i;

	if (len == 0 || key[0] != ':') {
		return false;
	}
	for (i = 0; i < sizeof places / sizeof places[0]; i++) {
		const char *name = places[i].name;
		size_t at = strlen(places[i].dir) + 1; /* the NUL separates the components */

		if (len > at && memcmp(key, places[i].dir, at) == 0 &&
			(name == NULL || (len - at == strlen(name) &&
						 memcmp(key + at, name, len - at) == 0))) {
			return places[i].is_local;
		}
	}
	return false;
}

static bool is_below(const uint8_t *key, size_t len, const char *dir)
{
	return len > strlen(dir) + 1 && memcmp(key, dir, strlen(dir) + 1) == 0;
}

bool blx__region_key_is_local_at(uint32_t version, const uint8_t *key, size_t len)
{
	if (is_below(key, len, BLX__UNITS_DIR)) {
		return version >= BLX__FORMAT_HOST_REPORTS;
	}
	if (is_below(key, len, BLX__CHECKPOINTS_DIR)) {
		return version >= BLX__FORMAT_LEADER_CLOCK;
	}
	return blx__region_key_is_local(key, len);
}

static bool writes_replicated_v3(const struct blx__txn_line *op)
{
	return blx__txn_writes(op->kind) &&
	       !blx__region_key_is_local_at(BLX__FORMAT_GROUPS, op->key, op->key_len);
}

static bool writes_replicated_v6(const struct blx__txn_line *op)
{
	return blx__txn_writes(op->kind) &&
	       !blx__region_key_is_local_at(BLX__FORMAT_HOST_REPORTS, op->key, op->key_len);
}

static bool writes_replicated(const struct blx__txn_line *op)
{
	return blx__txn_writes(op->kind) && !blx__region_key_is_local(op->key, op->key_len);
}

static int refuse_write(const struct blx__region *region, blx_error *error)
{
	char primary[BLX__CLUSTER_ID_TEXT];

	if (region->role == BLX__REGION_FOLLOWER) {
		return blx__error_set(error, BLX_EREADONLY,
			"this cluster is a follower; write to its primary at %.160s",
			region->addresses);
	}
	if (blx__region_id_equal(region->claim.primary, region->position.cluster)) {
		return blx__error_set(error, BLX_EREADONLY,
			"this cluster was demoted; promote it or one of its followers");
	}
	blx__cluster_id_text(region->claim.primary.bytes, primary);
	return blx__error_set(error, BLX_EREADONLY,
		"cluster %s is the primary since epoch %" PRIu64
		"; write there, and let this cluster follow it",
		primary, region->claim.epoch);
}

int blx__region_check_write(const struct blx__region *region, uint32_t version, const void *txn,
	size_t len, blx_error *error)
{
	bool (*writes)(const struct blx__txn_line *op) =
		version >= BLX__FORMAT_LEADER_CLOCK   ? writes_replicated
		: version >= BLX__FORMAT_HOST_REPORTS ? writes_replicated_v6
						      : writes_replicated_v3;

	return region->role != BLX__REGION_PRIMARY && blx__txn_has_op(txn, len, writes)
		       ? refuse_write(region, error)
		       : 0;
}

/* Searches the text, because a parser could run out of memory at one replica only. */
void blx__region_name_voters(
	const struct blx__region *region, const struct blx__tree *tree, blx_error *error)
{
	static const char field[] = "\"address\":\"";
	struct blx__region_id id = region->claim.primary;
	uint8_t key[BLX__PAIR_KEY_LEN + 1];
	const struct blx__item *item;
	const char *before = "; its voters are ";
	const char *end;
	const char *at;

	if (region->role == BLX__REGION_FOLLOWER &&
		!blx__pair_source_parse(region->addresses, id.bytes)) {
		return; /* the refusal has the addresses of the order to follow */
	}
	blx__pair_key(id.bytes, key);
	item = blx__tree_get(tree, key, BLX__PAIR_KEY_LEN);
	if (item == NULL || error == NULL) {
		return;
	}
	at = (const char *)blx__item_value(item);
	end = at + item->value_len;
	while ((at = memmem(at, (size_t)(end - at), field, strlen(field))) != NULL) {
		size_t used = strlen(error->message);
		size_t room = sizeof error->message - used;
		const char *quote;

		at += strlen(field);
		quote = memchr(at, '"', (size_t)(end - at));
		if (quote == NULL || (size_t)snprintf(error->message + used, room, "%stls://%.*s",
					     before, (int)(quote - at), at) >= room) {
			error->message[used] = '\0';
			return;
		}
		before = ",";
	}
}

/* ---- positions and claims --------------------------------------------------------- */

bool blx__region_same_history(
	const struct blx__region_position *a, const struct blx__region_position *b)
{
	return blx__region_id_equal(a->cluster, b->cluster) && a->epoch == b->epoch;
}

bool blx__region_position_equal(
	const struct blx__region_position *a, const struct blx__region_position *b)
{
	return blx__region_same_history(a, b) && a->revision == b->revision && a->cut == b->cut;
}

bool blx__region_claim_equal(const struct blx__region_claim *a, const struct blx__region_claim *b)
{
	return blx__region_id_equal(a->family, b->family) &&
	       blx__region_id_equal(a->primary, b->primary) && a->epoch == b->epoch;
}

bool blx__region_claim_beats(const struct blx__region_claim *a, const struct blx__region_claim *b)
{
	return blx__region_id_equal(a->family, b->family) && a->epoch > b->epoch;
}

int blx__region_check_source(
	const struct blx__region *region, const struct blx__region_claim *source, blx_error *error)
{
	char id[BLX__CLUSTER_ID_TEXT];

	blx__cluster_id_text(source->primary.bytes, id);
	if (blx__region_claim_beats(&region->claim, source)) {
		return blx__error_set(error, BLX_ECLUSTER,
			"cluster %s has the data of epoch %" PRIu64 ", but epoch %" PRIu64
			" has begun; follow the primary of that",
			id, source->epoch, region->claim.epoch);
	}
	if ((region->flags & BLX__REGION_BOUND) != 0 &&
		!blx__region_claim_equal(source, &region->claim) &&
		!blx__region_claim_beats(source, &region->claim)) {
		return blx__error_set(error, BLX_ECLUSTER,
			"cluster %s is neither the source nor its successor; to change over to it, "
			"give the order to follow again",
			id);
	}
	return 0;
}

/* ---- the encoding ----------------------------------------------------------------- */

void blx__region_id_put(struct blx__buf *buf, struct blx__region_id id)
{
	blx__buf_append(buf, id.bytes, sizeof id.bytes);
}

struct blx__region_id blx__region_id_get(struct blx__reader *reader)
{
	const uint8_t *bytes = blx__get_raw(reader, BLX__CLUSTER_ID_LEN);

	return bytes != NULL ? blx__region_id_of(bytes) : (struct blx__region_id){{0}};
}

static uint64_t number_get(struct blx__reader *reader)
{
	uint64_t number = blx__get_varint(reader);

	reader->failed = reader->failed || number > BLX__REGION_NUMBER_MAX;
	return number;
}

void blx__region_position_put(struct blx__buf *buf, const struct blx__region_position *position)
{
	blx__region_id_put(buf, position->cluster);
	blx__put_varint(buf, position->epoch);
	blx__put_varint(buf, position->revision);
	blx__put_varint(buf, position->cut);
}

struct blx__region_position blx__region_position_get(struct blx__reader *reader)
{
	struct blx__region_position position = {.cluster = blx__region_id_get(reader)};

	position.epoch = number_get(reader);
	position.revision = number_get(reader);
	position.cut = blx__get_varint(reader);
	return position;
}

void blx__region_point_put(struct blx__buf *buf, struct blx__region_point point)
{
	blx__put_varint(buf, point.revision);
	blx__put_varint(buf, point.ticket);
}

struct blx__region_point blx__region_point_get(struct blx__reader *reader)
{
	struct blx__region_point point = {.revision = number_get(reader)};

	point.ticket = blx__get_varint(reader);
	return point;
}

void blx__region_points_put(struct blx__buf *buf, const struct blx__region_position *position,
	const struct blx__region_points *points)
{
	unsigned count = BLX__GROUPS_MAX;
	unsigned i;

	if (position->cut == 0) {
		return;
	}
	while (count > 0 && (points->of[count - 1].revision | points->of[count - 1].ticket) == 0) {
		count--;
	}
	blx__put_varint(buf, count);
	for (i = 0; i < count; i++) {
		blx__region_point_put(buf, points->of[i]);
	}
}

void blx__region_points_get(struct blx__reader *reader, const struct blx__region_position *position,
	struct blx__region_points *ret_points)
{
	uint64_t count = position->cut != 0 ? blx__get_varint(reader) : 0;
	unsigned i;

	memset(ret_points, 0, sizeof *ret_points);
	reader->failed = reader->failed || count > BLX__GROUPS_MAX;
	for (i = 0; i < count && blx__reader_ok(reader); i++) {
		ret_points->of[i] = blx__region_point_get(reader);
	}
}

struct blx__region_point blx__region_point_of(const struct blx__image_meta *meta)
{
	return (struct blx__region_point){
		.revision = meta->revision, .ticket = blx__ticket_of(meta->index, UINT32_MAX)};
}

uint64_t blx__region_points_name(const struct blx__region_points *points)
{
	uint8_t bytes[BLX__GROUPS_MAX][16];
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		blx__store_u64(bytes[i], points->of[i].revision);
		blx__store_u64(bytes[i] + 8, points->of[i].ticket);
	}
	return blx__shard_hash(bytes, sizeof bytes) | 1;
}

void blx__region_claim_put(struct blx__buf *buf, const struct blx__region_claim *claim)
{
	blx__region_id_put(buf, claim->family);
	blx__region_id_put(buf, claim->primary);
	blx__put_varint(buf, claim->epoch);
}

struct blx__region_claim blx__region_claim_get(struct blx__reader *reader)
{
	struct blx__region_claim claim = {.family = blx__region_id_get(reader)};

	claim.primary = blx__region_id_get(reader);
	claim.epoch = number_get(reader);
	return claim;
}

static void origin_put(struct blx__buf *buf, const struct blx__region_origin *origin)
{
	blx__region_position_put(buf, &origin->fork);
	blx__put_varint(buf, origin->revision);
}

static struct blx__region_origin origin_get(struct blx__reader *reader)
{
	struct blx__region_origin origin = {.fork = blx__region_position_get(reader)};

	origin.revision = number_get(reader);
	return origin;
}

void blx__region_init(struct blx__region *region, const uint8_t cluster_id[BLX__CLUSTER_ID_LEN])
{
	struct blx__region_id own = blx__region_id_of(cluster_id);

	*region = (struct blx__region){
		.claim = {.family = own, .primary = own}, .family = own, .position.cluster = own};
}

void blx__region_put(struct blx__buf *buf, const struct blx__region *region)
{
	const struct blx__region_staging *staging = &region->staging;

	blx__put_u8(buf, region->role);
	blx__put_u8(buf, region->flags);
	blx__put_varint(buf, region->generation);
	blx__region_claim_put(buf, &region->claim);
	blx__region_id_put(buf, region->family);
	blx__region_position_put(buf, &region->position);
	blx__region_points_put(buf, &region->position, &region->points);
	origin_put(buf, &region->origin);
	blx__put_varint(buf, staging->run);
	blx__put_varint(buf, staging->pieces);
	blx__put_varint(buf, staging->changes);
	blx__put_u8(buf, staging->is_diff);
	blx__region_position_put(buf, &staging->to);
	blx__region_points_put(buf, &staging->to, &staging->points);
	origin_put(buf, &staging->origin);
	blx__put_text(buf, region->addresses);
}

bool blx__region_get(const void *data, size_t len, struct blx__region *ret_region)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__region_staging *staging = &ret_region->staging;

	ret_region->role = blx__get_u8(&reader);
	ret_region->flags = blx__get_flags(&reader, BLX__REGION_FLAGS);
	ret_region->generation = blx__get_varint(&reader);
	ret_region->claim = blx__region_claim_get(&reader);
	ret_region->family = blx__region_id_get(&reader);
	ret_region->position = blx__region_position_get(&reader);
	blx__region_points_get(&reader, &ret_region->position, &ret_region->points);
	ret_region->origin = origin_get(&reader);
	staging->run = blx__get_varint(&reader);
	staging->pieces = blx__get_varint(&reader);
	staging->changes = blx__get_varint(&reader);
	staging->is_diff = blx__get_bool(&reader);
	staging->to = blx__region_position_get(&reader);
	blx__region_points_get(&reader, &staging->to, &staging->points);
	staging->origin = origin_get(&reader);
	blx__get_text_into(&reader, ret_region->addresses, sizeof ret_region->addresses);
	return blx__reader_done(&reader) && ret_region->role <= BLX__REGION_FOLLOWER &&
	       (staging->run != 0 ? ret_region->role == BLX__REGION_FOLLOWER
				  : (ret_region->flags & BLX__REGION_HELD) == 0);
}

void blx__region_command_put(struct blx__buf *buf, const struct blx__region_command *command)
{
	blx__put_u8(buf, command->verb);
	blx__put_u8(buf, command->is_forced);
	blx__put_u8(buf, command->is_diff);
	blx__put_u8(buf, command->is_last);
	blx__put_varint(buf, command->generation);
	blx__region_claim_put(buf, &command->claim);
	blx__region_position_put(buf, &command->from);
	blx__region_position_put(buf, &command->to);
	blx__region_points_put(buf, &command->to, &command->points);
	origin_put(buf, &command->origin);
	blx__put_varint(buf, command->run);
	blx__put_varint(buf, command->piece);
	blx__put_bytes(buf, command->bytes.data, command->bytes.len);
}

int blx__region_command_get(const void *data, size_t len, struct blx__region_command *ret_command)
{
	struct blx__reader reader = blx__reader_of(data, len);

	*ret_command = (struct blx__region_command){.verb = blx__get_u8(&reader)};
	if (ret_command->verb >= BLX__REGION_VERBS) {
		return BLX_EVERSION;
	}
	ret_command->is_forced = blx__get_bool(&reader);
	ret_command->is_diff = blx__get_bool(&reader);
	ret_command->is_last = blx__get_bool(&reader);
	ret_command->generation = blx__get_varint(&reader);
	ret_command->claim = blx__region_claim_get(&reader);
	ret_command->from = blx__region_position_get(&reader);
	ret_command->to = blx__region_position_get(&reader);
	blx__region_points_get(&reader, &ret_command->to, &ret_command->points);
	ret_command->origin = origin_get(&reader);
	ret_command->run = blx__get_varint(&reader);
	ret_command->piece = blx__get_varint(&reader);
	ret_command->bytes.data =
		blx__get_bytes(&reader, BLX_TXN_BYTES_MAX, &ret_command->bytes.len);
	return blx__reader_done(&reader) && ret_command->verb != 0 ? 0 : BLX_EPROTO;
}
