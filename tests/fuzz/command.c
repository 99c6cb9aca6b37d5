/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Entries of the log, applied to two machines: a list of steps, each u8 kind and what it needs
 * (enum step). The kind also selects the subject. Commands are raw bytes, or transactions of lines
 * with common keys and values (fuzz_txn.h). Both machines must stay equal, whatever the bytes are,
 * and even if one of them has no memory: then it must say so.
 */
#include "targets.h"

#include "core/base/codec.h"
#include "fuzz_txn.h"
#include "store/machine/machine.h"
#include "store/watch/history.h"
#include "store/watch/leases.h"
#include "store/watch/stream.h"
#include "store/watch/views.h"

#include <string.h>

#define STEPS_MAX 64

enum step {
	STEP_TXN,     /* a transaction of lines */
	STEP_SESSION, /* u8 session, u8 seq, u8 acked, then likewise, as a command of a session */
	STEP_BYTES,   /* bytes, as a command */
	STEP_ENTRY,   /* bytes, as an entry */
	STEP_TIME,    /* u16 seconds pass */
	STEP_PIN,     /* keeps an image, or returns to the kept one */
	STEP_OWN,     /* a transaction of lines, by a member itself */
	STEPS
};

/* The first one stands for an entry without subjects, as an older leader writes it. */
enum subject { NONE, ALICE, ROOT, SUBJECTS };

static const struct blx__subject subjects[SUBJECTS] = {
	[ALICE] = {.kind = BLX__SUBJECT_CLIENT, .name = "alice"},
	[ROOT] = {.kind = BLX__SUBJECT_USER, .is_admin = true}};

struct replica {
	struct blx__machine *machine; /* owned */
	uint32_t replies;             /* a digest of all */
};

struct world {
	struct replica replicas[2];
	struct blx__views *views;     /* owned; of the first replica, as is the history */
	struct blx__history *history; /* owned */
	struct blx__image *image;     /* owned; NULL: none is kept */
	uint64_t index;
	int64_t time_ms;
	enum subject subject;           /* of the current step */
	int code;                       /* why the run has ended */
	const struct blx__buf *command; /* borrowed; the last one */
	struct blx__effort ahead;
};

/* ---- entries ---- */

static void on_reply(void *data, const struct blx__entry_header *header, unsigned position,
	const struct blx__reply *reply)
{
	struct replica *replica = data;
	uint64_t parts[] = {replica->replies, position, (uint64_t)reply->code, reply->revision,
		blx__table_hash(reply->body, reply->body_len)};

	(void)header;
	replica->replies = (uint32_t)blx__table_hash(parts, sizeof parts);
}

static uint64_t hash_of(const struct replica *replica)
{
	struct blx__machine_stats stats;

	blx__machine_stats_get(replica->machine, &stats);
	return stats.hash;
}

static void apply(struct world *world, const void *data, size_t len)
{
	unsigned i;

	world->index++;
	for (i = 0; i < 2 && world->code == 0; i++) {
		world->code = blx__machine_apply(world->replicas[i].machine, world->index, 1, data,
			len, on_reply, &world->replicas[i]);
	}
	if (world->code == 0) {
		FUZZ_ALWAYS(world->replicas[0].replies == world->replicas[1].replies);
		FUZZ_ALWAYS(hash_of(&world->replicas[0]) == hash_of(&world->replicas[1]));
	}
	(void)blx__entry_frees(data, len);
}

static void look_at_effort(void *data, const struct blx__tree *tree)
{
	struct world *world = data;

	(void)blx__command_effort_of_reads(
		world->command->data, world->command->len, tree, &world->ahead);
}

static void entry_put(
	const struct world *world, const struct blx__buf *command, struct blx__buf *entry)
{
	struct blx__entry_header header = {
		.origin = 1, .incarnation = 2, .token = world->index, .time_ms = world->time_ms};
	struct blx__subjects_made made;
	struct blx__buf items;

	blx__buf_init(&items);
	if (world->subject != NONE) {
		blx__subjects_begin(&made);
		blx__subjects_add(&made, &subjects[world->subject]);
		blx__subjects_end(&made, &items);
	}
	if (blx__buf_ok(&items)) {
		header.ext = (struct blx__ext){.data = items.data, .len = items.len};
		blx__entry_begin(entry, &header);
		blx__entry_add(entry, command->data, command->len);
		blx__entry_end(entry);
	}
	blx__buf_finish(&items);
}

/* Applies one command, as a leader would that does not check it. */
static void apply_command(struct world *world, const struct blx__buf *command)
{
	struct blx__command_first first;
	blx_error error = BLX_ERROR_INIT;
	struct blx__buf entry;

	if (!blx__buf_ok(command)) {
		return;
	}
	world->command = command;
	(void)blx__command_may_repeat(command->data, command->len);
	(void)blx__command_is_own(command->data, command->len);
	if (blx__command_check_first(command->data, command->len, &first, &error) != 0) {
		FUZZ_HOLDS(error.message[0] != '\0');
	} else {
		world->ahead = first.effort;
		blx__machine_look(world->replicas[0].machine, look_at_effort, world);
	}
	blx__buf_init(&entry);
	entry_put(world, command, &entry);
	if (blx__buf_ok(&entry) && entry.len > 0) {
		apply(world, entry.data, entry.len);
	}
	blx__buf_finish(&entry);
}

static void step_txn(struct world *world, struct blx__reader *reader, enum step step)
{
	struct blx__command command = {
		.kind = step == STEP_OWN ? BLX__COMMAND_OWN : BLX__COMMAND_TXN};
	struct blx__buf body;
	struct blx__buf buf;

	if (step == STEP_SESSION) {
		command.session = 1 + blx__get_u8(reader) % 8;
		command.session_born_ms = (uint64_t)world->time_ms;
		command.seq = 1 + (uint64_t)blx__get_u8(reader);
		command.acked = blx__get_u8(reader) % (command.seq + 1);
	}
	blx__buf_init(&body);
	blx__buf_init(&buf);
	fuzz_txn_get(reader, &body);
	if (blx__buf_ok(&body)) {
		command.body = body.data;
		command.body_len = body.len;
		blx__command_encode(&command, &buf);
		apply_command(world, &buf);
	}
	blx__buf_finish(&body);
	blx__buf_finish(&buf);
}

static void step_bytes(struct world *world, struct blx__reader *reader, enum step step)
{
	size_t len = 0;
	const uint8_t *bytes = blx__get_bytes(reader, reader->len, &len);
	struct blx__buf buf;

	if (step == STEP_ENTRY) {
		apply(world, bytes, bytes != NULL ? len : 0);
		return;
	}
	blx__buf_init(&buf);
	blx__buf_append(&buf, bytes, len);
	apply_command(world, &buf);
	blx__buf_finish(&buf);
}

static void step_pin(struct world *world)
{
	unsigned i;

	if (world->image == NULL) {
		world->image = blx__machine_pin(world->replicas[0].machine);
		return;
	}
	for (i = 0; i < 2 && world->code == 0; i++) {
		world->code = blx__machine_restore(world->replicas[i].machine, world->image);
	}
	if (world->code == 0) {
		FUZZ_ALWAYS(hash_of(&world->replicas[0]) == blx__image_hash(world->image));
		world->index = blx__image_meta(world->image)->index;
	}
	blx__image_unref(world->image);
	world->image = NULL;
}

static void step(struct world *world, struct blx__reader *reader)
{
	uint8_t byte = blx__get_u8(reader);
	enum step kind = (enum step)(byte % STEPS);

	world->subject = (enum subject)(byte / STEPS % SUBJECTS);
	switch (kind) {
	case STEP_BYTES:
	case STEP_ENTRY:
		step_bytes(world, reader, kind);
		break;
	case STEP_TIME:
		world->time_ms += 1000 * (int64_t)blx__get_u16(reader);
		break;
	case STEP_PIN:
		step_pin(world);
		break;
	default:
		step_txn(world, reader, kind);
		break;
	}
}

/* ---- what follows the machine ---- */

static void check_leases(const struct world *world, const struct blx__tree *tree)
{
	struct blx__lease_due due[4];
	struct blx__leases leases = {.clock_ns = 0};

	if (blx__leases_begin(&leases, tree, blx__history_last(world->history)) == 0) {
		blx__leases_pass(&leases, UINT64_C(1000000000000));
		(void)blx__leases_due(&leases, due, 4);
		(void)blx__leases_due(&leases, due, 4);
		(void)blx__leases_follow(&leases, world->history);
	}
	blx__leases_finish(&leases);
}

/* Reads all events that are left, as a watch of everything would. */
static void check_history(const struct world *world)
{
	static const struct blx__pattern everything = {
		.key = {1, BLX__KEY_ANY_DEPTH}, .key_len = 2};
	static struct blx__denials denials;
	struct blx__watch_look look = {.pattern = &everything,
		.flags = BLX__WATCH_PREV | BLX__WATCH_AUDIT,
		.denials = &denials};
	struct blx__watch_at at = {.revision = blx__history_floor(world->history) + 1};
	struct blx__buf events;
	uint64_t work = 0;
	uint32_t count;

	blx__buf_init(&events);
	if (blx__watch_fill(world->history, &look, &at, &events, &count, &work) == 0 &&
		blx__buf_ok(&events)) {
		struct blx__reader reader = blx__reader_of(events.data, events.len);
		struct blx__watch_event event;

		while (count-- > 0) {
			FUZZ_HOLDS(blx__watch_event_get(&reader, &event) == 0);
		}
		FUZZ_HOLDS(blx__reader_done(&reader));
	}
	blx__buf_finish(&events);
}

static void check_views(void *data, const struct blx__tree *tree)
{
	struct world *world = data;

	while (blx__views_work(world->views, tree)) {
	}
	FUZZ_HOLDS(blx__views_are_right(world->views, tree));
	check_leases(world, tree);
}

/* ---- the run ---- */

static int world_begin(struct world *world)
{
	static const uint8_t cluster_id[16] = {1};
	static const struct blx__hash_key keys[2] = {{{1, 2}}, {{3, 4}}};
	struct blx__machine_observer observer;
	int rv = blx__history_create(64 * 1024, &world->history);
	unsigned i;

	if (rv == 0) {
		rv = blx__views_create(&keys[0], &world->views);
	}
	for (i = 0; i < 2 && rv == 0; i++) {
		rv = blx__machine_create(cluster_id, &world->replicas[i].machine);
		if (rv == 0) {
			/* The order in tables must not matter. */
			blx__machine_set_hash_key(world->replicas[i].machine, &keys[i]);
		}
	}
	if (rv == 0) {
		observer = blx__history_observer(world->history);
		blx__machine_observe(world->replicas[0].machine, &observer);
		observer = blx__views_observer(world->views);
		blx__machine_observe(world->replicas[0].machine, &observer);
	}
	return rv;
}

static void world_end(struct world *world)
{
	unsigned i;

	blx__image_unref(world->image);
	for (i = 0; i < 2; i++) {
		if (world->replicas[i].machine != NULL) {
			blx__machine_observe(world->replicas[i].machine, NULL);
		}
		blx__machine_destroy(world->replicas[i].machine);
	}
	blx__views_free_dead(world->views != NULL ? blx__views_take_dead(world->views) : NULL);
	blx__views_destroy(world->views);
	blx__history_destroy(world->history);
}

static void run(const uint8_t *data, size_t len)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct world world = {.time_ms = INT64_C(1700000000000)};
	unsigned steps = 0;

	world.code = world_begin(&world);
	while (world.code == 0 && blx__reader_left(&reader) > 0 && ++steps < STEPS_MAX) {
		step(&world, &reader);
	}
	if (world.code == 0) {
		blx__machine_look(world.replicas[0].machine, check_views, &world);
		check_history(&world);
	}
	world_end(&world);
}

/* ---- seeds ---- */

static void seed(void)
{
	struct blx__buf buf;

	blx__buf_init(&buf);
	fuzz_txn_seeds(&buf, STEP_TXN, STEP_OWN, STEP_PIN);
	fuzz_txn_seed_rights(&buf, STEP_TXN + STEPS * ALICE, STEP_OWN);
	blx__buf_finish(&buf);
}

const struct fuzz_target fuzz_command = {
	.name = "command", .run = run, .seed = seed, .len_max = 4096};
