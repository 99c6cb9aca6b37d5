/* SPDX-License-Identifier: Apache-2.0 */
#include "store/request/channel.h"

#include "core/base/codec.h"
#include "core/base/fresh.h"
#include "store/kv/json.h"

#include <jansson.h>
#include <string.h>

#define FLAGS_KNOWN (BLX__CHANNEL_FOLLOW | BLX__CHANNEL_JSON | BLX__CHANNEL_REPLACE)

void blx__channel_ask_put(struct blx__buf *buf, const struct blx__channel_ask *ask)
{
	PRE(ask->len <= BLX__CHANNEL_PIECE_MAX);

	blx__fresh_put(buf, &(struct blx__fresh){.min_revision = ask->min_revision});
	blx__put_text(buf, ask->node);
	blx__put_u64(buf, ask->id);
	blx__put_u8(buf, ask->step);
	if (ask->step == BLX__CHANNEL_OPEN) {
		blx__put_u8(buf, ask->spec.kind);
		blx__put_u8(buf, ask->spec.flags);
		blx__put_text(buf, ask->spec.name);
		blx__put_u32(buf, ask->spec.number);
		blx__put_u64(buf, ask->spec.amount);
		if (blx__channel_is_of_program(&ask->spec)) {
			blx__put_text(buf, ask->spec.digest);
		}
	} else if (ask->step == BLX__CHANNEL_READ) {
		blx__put_u64(buf, ask->offset);
		blx__put_u32(buf, ask->wait_ms);
	} else if (ask->step == BLX__CHANNEL_WRITE) {
		blx__put_u64(buf, ask->offset);
		blx__put_bytes(buf, ask->bytes, ask->len);
	}
}

static bool get_spec(struct blx__reader *reader, struct blx__channel_spec *spec)
{
	spec->kind = blx__get_u8(reader);
	spec->flags = blx__get_flags(reader, FLAGS_KNOWN);
	blx__get_text_into(reader, spec->name, sizeof spec->name);
	spec->number = blx__get_u32(reader);
	spec->amount = blx__get_u64(reader);
	if (blx__channel_is_of_program(spec)) {
		blx__get_text_into(reader, spec->digest, sizeof spec->digest);
	}
	return spec->amount <= INT64_MAX &&
	       (!blx__channel_is_of_program(spec) || blx__digest_is_valid(spec->digest));
}

static bool get_step(struct blx__reader *reader, struct blx__channel_ask *ask)
{
	switch (ask->step) {
	case BLX__CHANNEL_OPEN:
		return get_spec(reader, &ask->spec);
	case BLX__CHANNEL_READ:
		ask->offset = blx__get_u64(reader);
		ask->wait_ms = blx__get_u32(reader);
		return ask->wait_ms <= BLX__CHANNEL_WAIT_MAX_MS;
	case BLX__CHANNEL_WRITE:
		ask->offset = blx__get_u64(reader);
		ask->bytes = blx__get_bytes(reader, BLX__CHANNEL_PIECE_MAX, &ask->len);
		return true;
	default:
		return ask->step == BLX__CHANNEL_CLOSE;
	}
}

int blx__channel_ask_get(const void *body, size_t len, struct blx__channel_ask *ret_ask)
{
	struct blx__reader reader = blx__reader_of(body, len);
	struct blx__fresh fresh = blx__fresh_get(&reader);
	struct blx__channel_ask ask = {.min_revision = fresh.min_revision};

	blx__get_text_into(&reader, ask.node, sizeof ask.node);
	ask.id = blx__get_u64(&reader);
	ask.step = blx__get_u8(&reader);
	if (!get_step(&reader, &ask) || !blx__reader_done(&reader) ||
		fresh.mode != BLX__FRESH_LOCAL) {
		return BLX_EPROTO;
	}
	*ret_ask = ask;
	return 0;
}

/* A code of a newer helper counts as BLX_EFAILED. */
static int code_of(const char *name)
{
	int code;

	for (code = 0; strcmp(blx_err_name(code), blx_err_name(1)) != 0; code--) {
		if (strcmp(blx_err_name(code), name) == 0) {
			return code;
		}
	}
	return BLX_EFAILED;
}

int blx__channel_answer_get(const void *line, size_t len, uint64_t *ret_size, blx_error *error)
{
	json_t *root = len > 0 ? blx__json_loadb(line, len, 0) : NULL;
	const char *name = json_string_value(json_object_get(root, "code"));
	const char *text = json_string_value(json_object_get(root, "message"));
	json_int_t size = json_integer_value(json_object_get(root, "size"));
	int rv = name != NULL ? code_of(name) : 1;

	if (size < 0 || (name == NULL && json_object_get(root, "progress") == NULL)) {
		rv = blx__error_set(error, BLX_EPROTO, "the answer of blixard-helper is malformed");
	} else if (rv < 0) {
		(void)blx__error_set(error, rv, "%s", text != NULL ? text : blx_strerror(rv));
	} else {
		*ret_size = (uint64_t)size;
	}
	json_decref(root);
	return rv;
}
