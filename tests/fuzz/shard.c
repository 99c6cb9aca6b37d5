/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What members send each other about groups: u8 kind, and then a beat, the cargo of a move, an
 * intent, or the answers to a cut. Those are the pin and the pieces, each with its length. The
 * image from them is joined as a cut would join it.
 */
#include "targets.h"

#include "cluster/plan/report.h"
#include "cluster/shard/intent.h"
#include "cluster/shard/read/cut_pins.h"
#include "store/machine/keeps.h"
#include "store/machine/shard/cargo.h"
#include "store/machine/shard/ledger.h"
#include "store/machine/shard/merge.h"

#include <string.h>

enum kind { KIND_BEAT, KIND_CARGO, KIND_CUT, KIND_INTENT, KINDS };

#define GROUP 1

/* ---- beats ---- */

static void check_report(unsigned group, const struct blx__group_report *report)
{
	struct blx__group_report back;
	struct blx__reader reader;
	struct blx__buf buf = {0};
	unsigned number;

	FUZZ_ALWAYS(group < BLX__GROUPS_MAX);
	blx__beat_report_put(&buf, group, report);
	reader = blx__reader_of(buf.data, buf.len);
	FUZZ_HOLDS(blx__beat_report_get(&reader, &number, &back) && blx__reader_done(&reader) &&
		   number == group && blx__group_report_equal(report, &back));
	blx__buf_finish(&buf);
}

static void run_beat(struct blx__reader *reader)
{
	struct blx__group_report report;
	struct blx__beat_head head;
	unsigned group;

	if (blx__beat_head_get(reader, &head)) {
		while (blx__beat_report_get(reader, &group, &report)) {
			check_report(group, &report);
		}
	}
}

/* ---- moves ---- */

static void run_cargo(struct blx__reader *reader)
{
	static const struct blx__image_meta meta = {.index = 1, .term = 1, .revision = 1000};
	struct blx__image_builder *builder;
	struct blx__cargo cargo;
	int rv = blx__image_builder_create(&meta, &builder);

	if (rv != 0) {
		return;
	}
	while (rv == 0 && blx__cargo_get(reader, &cargo)) {
		if (cargo.kind == BLX__CARGO_ITEM) {
			rv = blx__image_builder_add_item(builder, &cargo.item);
		} else if (cargo.kind == BLX__CARGO_SESSION) {
			rv = blx__image_builder_add_session(
				builder, cargo.session, cargo.item.value, cargo.item.value_len);
		} else {
			FUZZ_ALWAYS(cargo.kind == BLX__CARGO_GONE &&
				    cargo.item.key_len <= BLX__KEY_LEN_MAX);
		}
	}
	blx__image_builder_destroy(builder);
}

/* ---- intents ---- */

static int copy_line(void *data, const struct blx__txn_line *line)
{
	blx__intent_add_line(data, line);
	return 0;
}

static void run_intent(struct blx__reader *reader)
{
	size_t len = blx__reader_left(reader);
	struct blx__buf lines = {0};
	struct blx__intent intent;

	if (blx__intent_decode(blx__get_raw(reader, len), len, &intent)) {
		FUZZ_ALWAYS(blx__intent_each_line(&intent, copy_line, &lines) == 0);
		FUZZ_ALWAYS(lines.len <= intent.lines.len);
		FUZZ_ALWAYS(blx__age_encode(blx__age_decode(intent.age)) == intent.age);
	}
	blx__buf_finish(&lines);
}

/* ---- cuts ---- */

static void join(const struct blx__image *image)
{
	struct blx__merge_opts opts = {.images[GROUP] = image};
	struct blx__image_builder *builder = NULL;
	struct blx__image *system = NULL;
	struct blx__image *joined = NULL;
	blx_error error = BLX_ERROR_INIT;

	if (blx__image_builder_create(&(struct blx__image_meta){.index = 1, .term = 1}, &builder) ==
			0 &&
		blx__image_builder_finish(builder, &system) == 0) {
		opts.images[BLX__SYSTEM_GROUP] = system;
		FUZZ_ALWAYS(blx__merge(&opts, &joined, &error) == 0 || error.message[0] != '\0');
	}
	blx__image_unref(joined);
	blx__image_unref(system);
	blx__image_builder_destroy(builder);
}

static void run_cut(struct blx__reader *reader)
{
	struct blx__image_place place = {.stage = BLX__IMAGE_ITEMS};
	struct blx__image_builder *builder = NULL;
	struct blx__image *image = NULL;
	struct blx__pinned pinned;
	size_t len = 0;
	const uint8_t *bytes = blx__get_bytes(reader, reader->len, &len);
	int rv = bytes != NULL && blx__pinned_get(bytes, len, &pinned)
			 ? blx__image_builder_create(&pinned.meta, &builder)
			 : BLX_EPROTO;

	while (rv == 0 && place.stage != BLX__IMAGE_END) {
		bytes = blx__get_bytes(reader, reader->len, &len);
		rv = bytes != NULL ? blx__image_piece_take(builder, bytes, len, &place)
				   : BLX_EPROTO;
		FUZZ_ALWAYS(rv == 0 || rv == BLX_EPROTO || rv == BLX_ENOMEM);
	}
	if (rv == 0 && blx__image_builder_finish(builder, &image) == 0) {
		join(image);
	}
	blx__image_unref(image);
	blx__image_builder_destroy(builder);
}

static void run(const uint8_t *data, size_t len)
{
	static void (*const runs[KINDS])(struct blx__reader * reader) = {
		run_beat, run_cargo, run_cut, run_intent};
	struct blx__reader reader = blx__reader_of(data, len);
	unsigned kind = blx__get_u8(&reader) % KINDS;

	runs[kind](&reader);
}

/* ---- seeds ---- */

static void seed_beat(void)
{
	struct blx__group_report report = {.term = 2,
		.commit = 300,
		.keys = 5,
		.is_asleep = true,
		.voters = {2, {1, 2}},
		.others = {1, {3}}};
	struct blx__buf buf = {0};

	blx__put_u8(&buf, KIND_BEAT);
	blx__beat_head_put(&buf, &(struct blx__beat_head){.version = 7, .open = {6}});
	blx__beat_report_put(&buf, 0, &(struct blx__group_report){.term = 1});
	blx__beat_report_put(&buf, GROUP, &report);
	fuzz_seed_buf("beat", &buf);
}

/* The group holds the only slot of /a, and has /a/b. */
static struct blx__image *seed_image(const struct blx__image_meta *meta)
{
	struct blx__holdings holdings = {
		.count = 1, .slices[0] = {{.slots = 1, .len = 1, .key = "a"}, {{1}}}};
	struct blx__image_item item = {.key = (const uint8_t *)"a\0b",
		.key_len = 3,
		.value = (const uint8_t *)"1",
		.value_len = 1,
		.create_revision = 1,
		.mod_revision = 2,
		.version = 2};
	struct blx__ledger_key own = blx__ledger_key(BLX__LEDGER_HOLDINGS);
	struct blx__key key = {.len = own.len};
	struct blx__image_builder *builder;
	struct blx__image *image;
	struct blx__buf value = {0};

	memcpy(key.bytes, own.bytes, own.len);
	blx__holdings_put(&value, &holdings);
	FUZZ_ALWAYS(blx__image_builder_create(meta, &builder) == 0);
	FUZZ_ALWAYS(blx__image_builder_add_item(builder, &item) == 0);
	FUZZ_ALWAYS(blx__image_builder_add_due(
			    builder, BLX__KEEPS_MAPS, &key, value.data, value.len) == 0);
	FUZZ_ALWAYS(blx__image_builder_finish(builder, &image) == 0);
	blx__image_builder_destroy(builder);
	blx__buf_finish(&value);
	return image;
}

static void seed(void)
{
	struct blx__pinned pinned = {
		.member = "b", .token = 1, .meta = {.index = 9, .term = 2, .revision = 2}};
	struct blx__image *image = seed_image(&pinned.meta);
	struct blx__image_place place = {.stage = BLX__IMAGE_ITEMS};
	struct blx__buf answers[2] = {{0}};
	struct blx__buf buf = {0};
	struct blx__cursor cursor;
	unsigned i;

	seed_beat();
	blx__put_u8(&buf, KIND_INTENT);
	blx__intent_encode(
		&buf, &(struct blx__intent){
			      .id = 1, .age = 40, .lines = {(const uint8_t *)"\1\3a\0b", 5}});
	fuzz_seed_buf("intent", &buf);
	blx__put_u8(&buf, KIND_CARGO);
	blx__cargo_put_item(&buf, blx__cursor_seek(&cursor, blx__image_tree(image), NULL, 0));
	blx__cargo_put_gone(&buf, (const uint8_t *)"a\0c", 3);
	fuzz_seed_buf("cargo", &buf);
	blx__pinned_put(&answers[0], &pinned);
	blx__image_piece_put(&answers[1], image, GROUP, &place);
	blx__put_u8(&buf, KIND_CUT);
	for (i = 0; i < 2; i++) {
		blx__put_bytes(&buf, answers[i].data, answers[i].len);
		blx__buf_finish(&answers[i]);
	}
	fuzz_seed_buf("cut", &buf);
	blx__image_unref(image);
}

const struct fuzz_target fuzz_shard = {.name = "shard", .run = run, .seed = seed, .len_max = 2048};
