/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/agentd/message.h"

#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/mem.h"
#include "core/base/program_dir.h"
#include "store/record/input/delivery.h"
#include "store/record/service/run_user.h"
#include "store/record/service/unit_of.h"
#include "store/record/table/names.h"
#include "systemd/units/parts.h"

#include <string.h>

/* The least length of a unit in a hold: two empty texts, a token and a flag. */
#define UNIT_LEN_MIN 13

#define CODE_MAX     1000

/* ---- texts ---------------------------------------------------------------------- */

/* Writes the NUL, too, so that the reader can use the text where it is. */
static void put_text(struct blx__buf *buf, const char *text)
{
	blx__put_bytes(buf, text, strlen(text) + 1);
}

/* Returns a text of less than size bytes; NULL if there is none. */
static const char *get_text(struct blx__reader *reader, size_t size)
{
	size_t len;
	const uint8_t *text = blx__get_bytes(reader, size, &len);

	if (text == NULL || len == 0 || memchr(text, '\0', len) != text + len - 1) {
		reader->failed = true;
		return NULL;
	}
	return (const char *)text;
}

static void copy_text(struct blx__reader *reader, char *to, size_t size)
{
	const char *text = get_text(reader, size);

	if (text != NULL) {
		memcpy(to, text, strlen(text) + 1);
	}
}

/* Each manager has one name here: "user" would be the manager of another user at each end. */
static const char *get_manager(struct blx__reader *reader)
{
	const char *manager = get_text(reader, BLX__MANAGER_SIZE);

	if (manager != NULL && manager[0] != '\0' &&
		(!blx__manager_name_ok(manager) || strcmp(manager, "user") == 0)) {
		reader->failed = true;
	}
	return manager;
}

static const char *get_unit(struct blx__reader *reader)
{
	const char *unit = get_text(reader, BLX_UNIT_NAME_SIZE);

	if (unit != NULL && !blx__unit_name_ok(unit)) {
		reader->failed = true;
	}
	return unit;
}

static const char *get_address(struct blx__reader *reader)
{
	const char *address = get_text(reader, BLX__IP_TEXT_SIZE);

	if (address != NULL && !blx__ip_parse(address, NULL)) {
		reader->failed = true;
	}
	return address;
}

/* A digest of 0 is never written. */
static uint64_t get_digest(struct blx__reader *reader)
{
	uint64_t digest = blx__get_u64(reader);

	reader->failed = reader->failed || digest == 0;
	return digest;
}

/* ---- parts ---------------------------------------------------------------------- */

/* Parts end a watch or a call, and take no byte if there are none. */
static void parts_encode(struct blx__buf *buf, const struct blx__unit_parts *parts)
{
	if (!blx__unit_parts_any(parts)) {
		return;
	}
	blx__put_u8(buf, (uint8_t)parts->count);
	for (size_t i = 0; i < parts->count; i++) {
		put_text(buf, parts->units[i]);
	}
	blx__put_u8(buf, (uint8_t)parts->data_kind);
	if (parts->data_kind != BLX__DATA_NONE) {
		put_text(buf, parts->data_path);
		blx__put_u8(buf, parts->allow_late_writes);
	}
	if (parts->data_kind == BLX__DATA_DRBD) {
		put_text(buf, parts->drbd);
	}
}

static void parts_decode(struct blx__reader *reader, struct blx__unit_parts *ret_parts)
{
	if (!blx__reader_ok(reader) || blx__reader_left(reader) == 0) {
		return;
	}
	ret_parts->count = blx__get_u8(reader);
	reader->failed = reader->failed || ret_parts->count > BLX__PARTS_MAX;
	for (size_t i = 0; !reader->failed && i < ret_parts->count; i++) {
		ret_parts->units[i] = get_unit(reader);
	}
	ret_parts->data_kind = blx__get_u8(reader);
	if (ret_parts->data_kind != BLX__DATA_NONE) {
		ret_parts->data_path = get_text(reader, BLX__DETAIL_MAX);
		ret_parts->allow_late_writes = blx__get_bool(reader);
		reader->failed = reader->failed || ret_parts->data_path[0] != '/';
	}
	if (ret_parts->data_kind == BLX__DATA_DRBD) {
		ret_parts->drbd = get_text(reader, BLX_NAME_SIZE);
	}
	reader->failed = reader->failed || ret_parts->data_kind > BLX__DATA_REPLICATED ||
			 !blx__unit_parts_any(ret_parts);
}

/* Disks take the place of parts. This byte announces them, and no count of parts is as great. */
#define DISKS_FOLLOW 255

static void disks_encode(struct blx__buf *buf, const struct blx__unit_setup *setup)
{
	PRE(setup->exclusive && !blx__unit_parts_any(&setup->parts));

	blx__put_u8(buf, DISKS_FOLLOW);
	blx__put_u8(buf, (uint8_t)setup->disks_count);
	for (size_t i = 0; i < setup->disks_count; i++) {
		put_text(buf, setup->disks[i]);
	}
}

/* Returns false if the message has none. A line of the host's list for a VM's unit allows that VM's
 * disks, so no other unit may have any. */
static bool disks_decode(struct blx__reader *reader, struct blx__agentd_call *call)
{
	struct blx__unit_setup *setup = &call->setup;
	struct blx__reader ahead = *reader;
	char vm[BLX_NAME_SIZE];

	if (blx__get_u8(&ahead) != DISKS_FOLLOW) {
		return false;
	}
	*reader = ahead;
	setup->disks_count = blx__get_u8(reader);
	reader->failed = reader->failed || setup->disks_count == 0 ||
			 setup->disks_count > BLX__DISKS_MAX ||
			 !blx__vm_of_unit(call->unit.unit, vm);
	for (size_t i = 0; !reader->failed && i < setup->disks_count; i++) {
		setup->disks[i] = get_text(reader, BLX__DETAIL_MAX);
	}
	return true;
}

/* ---- users ---------------------------------------------------------------------- */

/* A user precedes a watch or a call. This byte announces it, and no text begins like that. */
#define USER_FOLLOWS 0

static void user_encode(struct blx__buf *buf, const char *user, bool is_delivered)
{
	if (user != NULL) {
		blx__put_u8(buf, USER_FOLLOWS);
		put_text(buf, user);
		blx__put_u8(buf, is_delivered);
	}
}

/* Returns NULL if the message has none. */
static const char *user_decode(struct blx__reader *reader, bool *ret_is_delivered)
{
	struct blx__reader ahead = *reader;
	const char *user;

	*ret_is_delivered = false;
	if (blx__get_u8(&ahead) != USER_FOLLOWS) {
		return NULL;
	}
	*reader = ahead;
	user = get_text(reader, BLX__RUN_USER_SIZE);
	*ret_is_delivered = blx__get_bool(reader);
	reader->failed = reader->failed || !blx__rule_user.ok(user);
	return user;
}

/* ---- watches -------------------------------------------------------------------- */

enum watch_flags {
	WATCH_GATED = 1,
	WATCH_PROBE = 2,
	WATCH_PROGRAM = 4,
	WATCH_ADDRESS = 8,
	WATCH_EXCLUSIVE = 16,
	WATCH_PRIVILEGES = 32,
	WATCH_FLAGS = 63
};

void blx__agentd_put_watch(struct blx__buf *buf, const struct blx__unit_watch *watch)
{
	PRE(!watch->gated || !watch->is_probe); /* the reader refuses both */

	user_encode(buf, watch->user, watch->is_delivered);
	put_text(buf, watch->manager);
	put_text(buf, watch->unit);
	blx__put_u8(buf,
		(uint8_t)((watch->gated ? WATCH_GATED : 0) | (watch->is_probe ? WATCH_PROBE : 0) |
			  (watch->exclusive ? WATCH_EXCLUSIVE : 0) |
			  (BLX__HAS_PRIVILEGES(&watch->privileges) ? WATCH_PRIVILEGES : 0) |
			  (watch->program != NULL ? WATCH_PROGRAM : 0) |
			  (watch->address != NULL ? WATCH_ADDRESS : 0)));
	blx__put_u32(buf, watch->stop_timeout_ms);
	if (watch->program != NULL) {
		put_text(buf, watch->program);
	}
	if (watch->address != NULL) {
		put_text(buf, watch->address);
	}
	if (BLX__HAS_PRIVILEGES(&watch->privileges)) {
		blx__privileges_encode(buf, &watch->privileges);
	}
	parts_encode(buf, &watch->parts);
}

int blx__agentd_get_watch(const void *data, size_t len, struct blx__unit_watch *ret_watch)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__unit_watch watch = {.manager = NULL};
	uint8_t flags;

	watch.user = user_decode(&reader, &watch.is_delivered);
	watch.manager = get_manager(&reader);
	watch.unit = get_unit(&reader);
	flags = blx__get_flags(&reader, WATCH_FLAGS);
	watch.gated = (flags & WATCH_GATED) != 0;
	watch.exclusive = (flags & WATCH_EXCLUSIVE) != 0;
	watch.is_probe = (flags & WATCH_PROBE) != 0;
	watch.stop_timeout_ms = blx__get_u32(&reader);
	if ((flags & WATCH_PROGRAM) != 0) {
		watch.program = get_text(&reader, BLX__DETAIL_MAX);
	}
	if ((flags & WATCH_ADDRESS) != 0) {
		watch.address = get_address(&reader);
	}
	if ((flags & WATCH_PRIVILEGES) != 0) {
		blx__privileges_decode(&reader, &watch.privileges);
		reader.failed |= !BLX__HAS_PRIVILEGES(&watch.privileges);
	}
	parts_decode(&reader, &watch.parts);
	if (!blx__reader_done(&reader) || (watch.gated && watch.is_probe)) {
		return BLX_EPROTO;
	}
	/* Only a command has these. To end the connection for them would fence all other units. */
	if (watch.program == NULL) {
		watch.user = NULL;
		watch.is_delivered = false;
	}
	*ret_watch = watch;
	return 0;
}

/* ---- calls ---------------------------------------------------------------------- */

enum call_flags {
	CALL_SETUP = 1,
	CALL_EXCLUSIVE = 2,
	CALL_WATCHDOG = 4,
	CALL_REMAINS = 8,
	CALL_STAYS = 16,
	CALL_ADDRESS = 32,
	CALL_INPUTS = 64,
	CALL_DELAY = 128,
	CALL_FLAGS = CALL_SETUP | CALL_EXCLUSIVE | CALL_WATCHDOG | CALL_REMAINS | CALL_STAYS |
		     CALL_ADDRESS | CALL_INPUTS | CALL_DELAY
};

/* Stands for BLX_UNIT_START with only_binds, because the flags of a call are all in use. */
#define VERB_BIND 69

static void put_setup(struct blx__buf *buf, const struct blx__unit_setup *setup)
{
	size_t count = 0;
	size_t i;

	PRE(setup->node != NULL);
	PRE(setup->env == NULL);

	while (setup->argv != NULL && setup->argv[count] != NULL) {
		count++;
	}
	put_text(buf, setup->service);
	put_text(buf, setup->node);
	blx__put_u64(buf, setup->epoch);
	blx__put_u32(buf, setup->stop_timeout_ms);
	blx__put_varint(buf, count); /* an earlier release reads one byte */
	for (i = 0; i < count; i++) {
		put_text(buf, setup->argv[i]);
	}
	if (setup->inputs != NULL) {
		blx__put_bytes(buf, setup->inputs, setup->inputs_len);
	}
}

static void run_as_encode(struct blx__buf *buf, const struct blx__unit_setup *setup)
{
	PRE(setup->program_sha256 == NULL || setup->user != NULL);

	user_encode(buf, setup->user, setup->program_sha256 != NULL);
	if (setup->program_sha256 != NULL) {
		put_text(buf, setup->program_sha256);
	}
}

static void run_as_decode(struct blx__reader *reader, struct blx__unit_setup *setup)
{
	bool is_delivered;

	setup->user = user_decode(reader, &is_delivered);
	if (is_delivered) {
		setup->program_sha256 = get_text(reader, BLX__DIGEST_SIZE);
		reader->failed = reader->failed || !blx__digest_is_valid(setup->program_sha256);
	}
}

void blx__agentd_put_call(struct blx__buf *buf, const struct blx__unit_call *call)
{
	const struct blx__unit_setup *setup = call->setup;

	if (setup != NULL) {
		run_as_encode(buf, setup);
	}
	put_text(buf, call->manager);
	put_text(buf, call->unit);
	blx__put_u8(
		buf, (uint8_t)(call->verb == BLX_UNIT_START && setup != NULL && setup->only_binds
				       ? VERB_BIND
				       : call->verb));
	blx__put_u32(buf, call->timeout_ms);
	blx__put_u8(
		buf, (uint8_t)((setup != NULL ? CALL_SETUP : 0) |
			       (setup != NULL && setup->inputs != NULL ? CALL_INPUTS : 0) |
			       (setup != NULL && setup->exclusive ? CALL_EXCLUSIVE : 0) |
			       (setup != NULL && setup->address != NULL ? CALL_ADDRESS : 0) |
			       (setup != NULL && setup->stays ? CALL_STAYS : 0) |
			       (setup != NULL && setup->watchdog_ms != 0 ? CALL_WATCHDOG : 0) |
			       (setup != NULL && setup->shutdown_delay_ms != 0 ? CALL_DELAY : 0) |
			       (setup != NULL && setup->remains ? CALL_REMAINS : 0)));
	if (setup != NULL) {
		put_setup(buf, setup);
	}
	if (setup != NULL && setup->watchdog_ms != 0) {
		blx__put_u32(buf, setup->watchdog_ms);
	}
	if (setup != NULL && setup->address != NULL) {
		put_text(buf, setup->address);
	}
	if (setup != NULL && setup->shutdown_delay_ms != 0) {
		blx__put_u32(buf, setup->shutdown_delay_ms);
	}
	if (setup != NULL && setup->disks_count > 0) {
		disks_encode(buf, setup);
	} else if (setup != NULL) {
		parts_encode(buf, &setup->parts);
	}
	if (setup != NULL && setup->copy_digest != 0) {
		PRE(!setup->exclusive); /* the reader would take it for parts */
		blx__put_u64(buf, setup->copy_digest);
	}
}

/* Returns false if out of memory. */
static bool get_setup(struct blx__reader *reader, struct blx__agentd_call *call)
{
	struct blx__unit_setup *setup = &call->setup;
	uint64_t count;
	size_t i;

	setup->service = get_text(reader, BLX_NAME_SIZE);
	setup->node = get_text(reader, BLX_NAME_SIZE);
	setup->epoch = blx__get_u64(reader);
	setup->stop_timeout_ms = blx__get_u32(reader);
	count = blx__get_varint(reader);
	if (count > BLX__WORDS_MAX) {
		reader->failed = true;
		return true;
	}
	if (count > 0) {
		call->argv = (const char **)blx__calloc((size_t)count + 1, sizeof *call->argv);
		if (call->argv == NULL) {
			return false;
		}
	}
	for (i = 0; i < count; i++) {
		call->argv[i] = get_text(reader, BLX__COMMAND_SIZE);
	}
	setup->argv = call->argv;
	call->unit.setup = setup;
	return true;
}

static bool is_verb_valid(const struct blx__agentd_call *call, uint8_t flags)
{
	switch (call->unit.verb) {
	case BLX__UNIT_RELEASE:
	case BLX__UNIT_TIDY:
	case BLX__UNIT_HALT:
		return flags == 0;
	case BLX__UNIT_PREPARE:
		return (flags & CALL_SETUP) != 0 && call->setup.exclusive;
	case BLX__UNIT_PREPARE_STOP:
		return flags == CALL_SETUP;
	case BLX__UNIT_UPDATE:
		return flags == (CALL_SETUP | CALL_INPUTS) &&
		       (call->setup.argv == NULL || call->setup.stop_timeout_ms != 0);
	case BLX__UNIT_CHECK: /* without a limit, its program could run for ever */
		return (flags & ~CALL_INPUTS) == CALL_SETUP && call->setup.argv != NULL &&
		       call->setup.stop_timeout_ms != 0;
	default:
		return call->unit.verb >= BLX_UNIT_START && call->unit.verb <= BLX_UNIT_KILL &&
		       (flags == 0 || (flags & CALL_SETUP) != 0);
	}
}

int blx__agentd_get_call(const void *data, size_t len, struct blx__agentd_call *ret_call)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__unit_call *unit = &ret_call->unit;
	uint8_t flags;

	*ret_call = (struct blx__agentd_call){.argv = NULL};
	run_as_decode(&reader, &ret_call->setup);
	unit->manager = get_manager(&reader);
	unit->unit = get_unit(&reader);
	unit->verb = blx__get_u8(&reader);
	unit->timeout_ms = blx__get_u32(&reader);
	flags = blx__get_flags(&reader, CALL_FLAGS);
	if ((flags & CALL_SETUP) != 0 && !get_setup(&reader, ret_call)) {
		return BLX_ENOMEM;
	}
	if ((flags & CALL_INPUTS) != 0) {
		ret_call->setup.inputs =
			blx__get_bytes(&reader, BLX__DELIVERY_LEN_MAX, &ret_call->setup.inputs_len);
	}
	ret_call->setup.exclusive = (flags & CALL_EXCLUSIVE) != 0;
	if (unit->verb == VERB_BIND && ret_call->setup.exclusive) {
		unit->verb = BLX_UNIT_START;
		ret_call->setup.only_binds = true;
	}
	ret_call->setup.remains = (flags & CALL_REMAINS) != 0;
	ret_call->setup.stays = (flags & CALL_STAYS) != 0;
	reader.failed = reader.failed || (ret_call->setup.stays && !ret_call->setup.exclusive);
	if ((flags & CALL_WATCHDOG) != 0) {
		ret_call->setup.watchdog_ms = blx__get_u32(&reader);
		reader.failed = reader.failed || ret_call->setup.watchdog_ms == 0;
	}
	if ((flags & CALL_ADDRESS) != 0) {
		ret_call->setup.address = get_address(&reader);
		reader.failed = reader.failed || !ret_call->setup.exclusive;
	}
	if ((flags & CALL_DELAY) != 0) { /* it must not delay a fence */
		ret_call->setup.shutdown_delay_ms = blx__get_u32(&reader);
		reader.failed = reader.failed || ret_call->setup.shutdown_delay_ms == 0 ||
				ret_call->setup.exclusive;
	}
	if ((flags & CALL_SETUP) != 0 && ret_call->setup.exclusive) {
		if (!disks_decode(&reader, ret_call)) {
			parts_decode(&reader, &ret_call->setup.parts);
		}
	} else if ((flags & CALL_SETUP) != 0 && blx__reader_left(&reader) > 0) {
		ret_call->setup.copy_digest = get_digest(&reader);
	}
	if (!is_verb_valid(ret_call, flags) || !blx__reader_done(&reader) ||
		(ret_call->setup.user != NULL && ret_call->setup.argv == NULL)) {
		blx__agentd_call_finish(ret_call);
		return BLX_EPROTO;
	}
	return 0;
}

void blx__agentd_call_finish(struct blx__agentd_call *call)
{
	blx__free((void *)call->argv);
	call->argv = NULL;
	call->setup.argv = NULL;
}

/* ---- holds and lists of units --------------------------------------------------- */

enum unit_flags { UNIT_INCOMING = 1, UNIT_LIMIT = 2, UNIT_KEEPS_SHORTER = 4, UNIT_FLAGS = 7 };

void blx__agentd_put_unit(struct blx__buf *buf, const struct blx__hold_unit *unit)
{
	int limit_flags = UNIT_LIMIT | (unit->keeps_shorter ? UNIT_KEEPS_SHORTER : 0);

	put_text(buf, unit->manager);
	put_text(buf, unit->unit);
	blx__put_u64(buf, unit->epoch);
	blx__put_u8(buf, (uint8_t)((unit->incoming ? UNIT_INCOMING : 0) |
				   (unit->fence_ms != 0 ? limit_flags : 0)));
	if (unit->fence_ms != 0) {
		blx__put_u32(buf, unit->fence_ms);
	}
}

void blx__agentd_put_hold(struct blx__buf *buf, const struct blx__hold *hold)
{
	size_t i;

	blx__put_u64(buf, hold->until_ns);
	for (i = 0; i < hold->count; i++) {
		blx__agentd_put_unit(buf, &hold->units[i]);
	}
}

int blx__agentd_get_hold(
	const void *data, size_t len, struct blx__hold *ret_hold, struct blx__hold_unit **ret_units)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__hold hold = {.until_ns = blx__get_u64(&reader)};
	size_t max = blx__reader_left(&reader) / UNIT_LEN_MIN;
	struct blx__hold_unit *units = blx__calloc(max + 1, sizeof *units);

	if (units == NULL) {
		return BLX_ENOMEM;
	}
	while (blx__reader_ok(&reader) && blx__reader_left(&reader) > 0 && hold.count < max) {
		struct blx__hold_unit *unit = &units[hold.count++];
		uint8_t flags;

		unit->manager = get_manager(&reader);
		unit->unit = get_unit(&reader);
		unit->epoch = blx__get_u64(&reader);
		flags = blx__get_flags(&reader, UNIT_FLAGS);
		unit->incoming = (flags & UNIT_INCOMING) != 0;
		unit->keeps_shorter = (flags & UNIT_KEEPS_SHORTER) != 0;
		if ((flags & UNIT_LIMIT) != 0) {
			unit->fence_ms = blx__get_u32(&reader);
			reader.failed = reader.failed || unit->fence_ms == 0;
		} else if (unit->keeps_shorter) {
			reader.failed = true; /* the flag is about a limit */
		}
	}
	if (!blx__reader_done(&reader)) {
		blx__free(units);
		return BLX_EPROTO;
	}
	hold.units = units;
	*ret_hold = hold;
	*ret_units = units;
	return 0;
}

/* ---- answers -------------------------------------------------------------------- */

enum status_flags {
	GATE_PENDING = 1,
	GATE_VOLATILE = 2,
	UNIT_ALLOWED = 4,
	UNIT_STAYS = 8,
	UNIT_LIMITS = 16,
	UNIT_COPY = 32,
	UNIT_USER = 64,
	STATUS_FLAGS = 127
};

void blx__agentd_put_status(
	struct blx__buf *buf, const blx_unit_status *status, const struct blx__unit_watch *watch)
{
	blx__put_u8(buf, (uint8_t)status->load);
	blx__put_u8(buf, (uint8_t)status->active);
	blx__put_u8(buf, status->job != 0);
	blx__put_u8(buf, status->ended != 0);
	blx__put_u32(buf, status->main_pid);
	blx__put_u32(buf, status->restarts);
	put_text(buf, status->sub);
	put_text(buf, status->result);
	put_text(buf, status->text);
	put_text(buf, status->cause);
	put_text(buf, status->id);
	if (watch != NULL) {
		bool has_limits = watch->fence_floor_ms != 0 || watch->fence_ms != 0;

		blx__put_u8(buf, (uint8_t)((watch->is_gate_pending ? GATE_PENDING : 0) |
					   (has_limits ? UNIT_LIMITS : 0) |
					   (watch->copy_digest != 0 ? UNIT_COPY : 0) |
					   (watch->run_user[0] != '\0' ? UNIT_USER : 0) |
					   (watch->is_gate_volatile ? GATE_VOLATILE : 0) |
					   (watch->stays ? UNIT_STAYS : 0) |
					   (watch->is_allowed ? UNIT_ALLOWED : 0)));
		if (has_limits) {
			blx__put_u32(buf, watch->fence_floor_ms);
			blx__put_u32(buf, watch->fence_ms);
		}
		if (watch->copy_digest != 0) {
			blx__put_u64(buf, watch->copy_digest);
		}
		if (watch->run_user[0] != '\0') {
			put_text(buf, watch->run_user);
			blx__put_u32(buf, watch->run_uid);
		}
	}
}

int blx__agentd_get_status(
	const void *data, size_t len, blx_unit_status *ret_status, struct blx__unit_watch *watch)
{
	struct blx__reader reader = blx__reader_of(data, len);
	blx_unit_status status;
	uint32_t floor_ms = 0;
	uint32_t fence_ms = 0;
	uint64_t copy_digest;
	char user[BLX__RUN_USER_SIZE] = "";
	uint32_t uid = 0;
	uint8_t flags;

	memset(&status, 0, sizeof status);
	status.size = sizeof status;
	status.load = blx__get_u8(&reader);
	status.active = blx__get_u8(&reader);
	status.job = blx__get_bool(&reader);
	status.ended = blx__get_bool(&reader);
	status.main_pid = blx__get_u32(&reader);
	status.restarts = blx__get_u32(&reader);
	copy_text(&reader, status.sub, sizeof status.sub);
	copy_text(&reader, status.result, sizeof status.result);
	copy_text(&reader, status.text, sizeof status.text);
	copy_text(&reader, status.cause, sizeof status.cause);
	copy_text(&reader, status.id, sizeof status.id);
	flags = watch != NULL ? blx__get_flags(&reader, STATUS_FLAGS) : 0;
	if ((flags & UNIT_LIMITS) != 0) {
		floor_ms = blx__get_u32(&reader);
		fence_ms = blx__get_u32(&reader);
		reader.failed = reader.failed || (floor_ms == 0 && fence_ms == 0);
	}
	copy_digest = (flags & UNIT_COPY) != 0 ? get_digest(&reader) : 0;
	if ((flags & UNIT_USER) != 0) {
		copy_text(&reader, user, sizeof user);
		uid = blx__get_u32(&reader);
		reader.failed = reader.failed || user[0] == '\0';
	}
	if (!blx__reader_done(&reader) || status.load > BLX_UNIT_BAD ||
		status.active > BLX_UNIT_MAINTENANCE) {
		return BLX_EPROTO;
	}
	*ret_status = status;
	if (watch != NULL) {
		watch->is_gate_pending = (flags & GATE_PENDING) != 0;
		watch->is_gate_volatile = (flags & GATE_VOLATILE) != 0;
		watch->stays = (flags & UNIT_STAYS) != 0;
		watch->is_allowed = (flags & UNIT_ALLOWED) != 0;
		watch->fence_floor_ms = floor_ms;
		watch->fence_ms = fence_ms;
		watch->copy_digest = copy_digest;
		memcpy(watch->run_user, user, sizeof user);
		watch->run_uid = uid;
	}
	return 0;
}

void blx__agentd_put_lacking(struct blx__buf *buf, const struct blx__unit_watch *watch)
{
	blx__put_u32(buf, watch->lacks);
	put_text(buf, watch->lack_text);
}

int blx__agentd_get_lacking(const void *data, size_t len, struct blx__agentd_lacking *ret_lacking)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__agentd_lacking lacking = {.lacks = blx__get_u32(&reader) & BLX__UNIT_LACKS_ALL};

	copy_text(&reader, lacking.lack_text, sizeof lacking.lack_text);
	if (!blx__reader_done(&reader)) {
		return BLX_EPROTO;
	}
	*ret_lacking = lacking;
	return 0;
}

void blx__agentd_run_encode(struct blx__buf *buf, const struct blx__unit_run_facts *run)
{
	blx__put_u8(buf, run->is_upgrading);
	blx__put_u32(buf, run->invocation);
	put_text(buf, run->replaced);
}

int blx__agentd_run_decode(const void *data, size_t len, struct blx__unit_run_facts *ret_run)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__unit_run_facts run = {.is_upgrading = blx__get_bool(&reader)};

	run.invocation = blx__get_u32(&reader);
	copy_text(&reader, run.replaced, sizeof run.replaced);
	if (!blx__reader_done(&reader)) {
		return BLX_EPROTO;
	}
	*ret_run = run;
	return 0;
}

void blx__agentd_put_error(struct blx__buf *buf, const blx_error *error)
{
	PRE(error->code <= 0);

	blx__put_u32(buf, (uint32_t)-error->code);
	put_text(buf, error->message);
}

int blx__agentd_get_error(const void *data, size_t len, blx_error *ret_error)
{
	struct blx__reader reader = blx__reader_of(data, len);
	uint32_t code = blx__get_u32(&reader);
	blx_error error = BLX_ERROR_INIT;

	copy_text(&reader, error.message, sizeof error.message);
	if (!blx__reader_done(&reader) || code > CODE_MAX) {
		return BLX_EPROTO;
	}
	error.code = -(int)code;
	*ret_error = error;
	return 0;
}
