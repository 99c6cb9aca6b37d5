/* SPDX-License-Identifier: Apache-2.0 */
#include "store/request/join.h"

#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/error.h"

#include <string.h>

/* A signature for one purpose must not serve another. */
#define PURPOSE "blixard join 1"

static void put_pair(struct blx__buf *buf, const struct blx__join *join)
{
	if (join->pair_len > 0) {
		blx__put_bytes(buf, join->pair, join->pair_len);
	}
}

/* Appends what is signed. */
static void put_signed(struct blx__buf *buf, const struct blx__join *join,
	const uint8_t cluster_id[BLX__JOIN_CLUSTER_LEN])
{
	blx__buf_append(buf, PURPOSE, sizeof PURPOSE);
	blx__buf_append(buf, cluster_id, BLX__JOIN_CLUSTER_LEN);
	blx__put_text(buf, join->name);
	blx__put_text(buf, join->address);
	blx__buf_append(buf, join->pin.bytes, BLX__PIN_LEN);
	blx__buf_append(buf, join->binding, BLX__BINDING_LEN);
	put_pair(buf, join);
}

int blx__join_sign(struct blx__join *join, const uint8_t cluster_id[BLX__JOIN_CLUSTER_LEN],
	const uint8_t seed[BLX__SEED_LEN])
{
	struct blx__buf buf;
	int rv;

	blx__buf_init(&buf);
	put_signed(&buf, join, cluster_id);
	rv = blx__buf_ok(&buf) ? blx__sign(seed, buf.data, buf.len, join->signature) : BLX_ENOMEM;
	blx__buf_finish(&buf);
	return rv;
}

bool blx__join_signed_by(const struct blx__join *join,
	const uint8_t cluster_id[BLX__JOIN_CLUSTER_LEN], const uint8_t public[BLX__PUBLIC_LEN])
{
	struct blx__buf buf;
	bool ok;

	blx__buf_init(&buf);
	put_signed(&buf, join, cluster_id);
	ok = blx__buf_ok(&buf) && blx__signed_by(public, buf.data, buf.len, join->signature);
	blx__buf_finish(&buf);
	return ok;
}

bool blx__join_is_from(const struct blx__join *join, const struct blx__far_end *far_end)
{
	static const struct blx__pin none;
	static const uint8_t unbound[BLX__BINDING_LEN];
	bool has_key = far_end->kind == BLX__FAR_KEY;

	return blx__pin_equal(&join->pin, has_key ? &far_end->pin : &none) &&
	       memcmp(join->binding, has_key ? far_end->binding : unbound, BLX__BINDING_LEN) == 0;
}

void blx__join_put(struct blx__buf *buf, const struct blx__join *join)
{
	blx__put_text(buf, join->name);
	blx__put_text(buf, join->address);
	blx__put_u8(buf, join->is_made);
	blx__buf_append(buf, join->pin.bytes, BLX__PIN_LEN);
	blx__buf_append(buf, join->binding, BLX__BINDING_LEN);
	blx__buf_append(buf, join->signature, BLX__SIGNATURE_LEN);
	put_pair(buf, join);
}

static void get_into(struct blx__reader *reader, void *to, size_t len)
{
	const uint8_t *bytes = blx__get_raw(reader, len);

	if (bytes != NULL) {
		memcpy(to, bytes, len);
	}
}

int blx__join_get(const void *data, size_t len, struct blx__join *ret_join)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__join join = {.is_made = false};

	blx__get_text_into(&reader, join.name, sizeof join.name);
	blx__get_text_into(&reader, join.address, sizeof join.address);
	join.is_made = blx__get_bool(&reader);
	get_into(&reader, join.pin.bytes, BLX__PIN_LEN);
	get_into(&reader, join.binding, BLX__BINDING_LEN);
	get_into(&reader, join.signature, BLX__SIGNATURE_LEN);
	if (blx__reader_left(&reader) > 0) {
		join.pair = blx__get_bytes(&reader, len, &join.pair_len);
		reader.failed = reader.failed || join.pair_len == 0;
	}
	if (!blx__reader_done(&reader)) {
		return BLX_EPROTO;
	}
	*ret_join = join;
	return 0;
}

/* Bits for the optional parts of an answer. */
#define HAS_SECRET    1
#define HAS_ANCESTORS 2

void blx__joined_put(struct blx__buf *buf, const struct blx__joined *joined)
{
	blx__put_u64(buf, joined->id);
	blx__buf_append(buf, joined->cluster_id, BLX__JOIN_CLUSTER_LEN);
	blx__put_text(buf, joined->cluster);
	blx__put_u8(buf, (joined->has_secret ? HAS_SECRET : 0) |
				 (joined->ancestors_count > 0 ? HAS_ANCESTORS : 0));
	if (joined->has_secret) {
		blx__buf_append(buf, joined->secret, BLX__SECRET_LEN);
	}
	if (joined->ancestors_count > 0) {
		blx__put_u8(buf, joined->ancestors_count);
		blx__buf_append(buf, joined->ancestors,
			(size_t)joined->ancestors_count * BLX__JOIN_CLUSTER_LEN);
	}
	blx__buf_append(buf, joined->rest, joined->rest_len);
}

int blx__joined_get(const void *data, size_t len, struct blx__joined *ret_joined)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__joined joined = {.id = blx__get_u64(&reader)};
	uint8_t parts;

	get_into(&reader, joined.cluster_id, BLX__JOIN_CLUSTER_LEN);
	blx__get_text_into(&reader, joined.cluster, sizeof joined.cluster);
	parts = blx__get_u8(&reader);
	joined.has_secret = (parts & HAS_SECRET) != 0;
	if (joined.has_secret) {
		get_into(&reader, joined.secret, BLX__SECRET_LEN);
	}
	if ((parts & HAS_ANCESTORS) != 0) {
		joined.ancestors_count = blx__get_u8(&reader);
		joined.ancestors = blx__get_raw(
			&reader, (size_t)joined.ancestors_count * BLX__JOIN_CLUSTER_LEN);
	}
	joined.rest_len = blx__reader_left(&reader);
	joined.rest = blx__get_raw(&reader, joined.rest_len);
	if (!blx__reader_done(&reader) || parts > (HAS_SECRET | HAS_ANCESTORS)) {
		return BLX_EPROTO;
	}
	*ret_joined = joined;
	return 0;
}
