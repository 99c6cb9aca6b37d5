/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a member and blixard-agentd send each other: u8 which, then the payload. blixard-agentd runs
 * as root. What can be read must be the same after it is written and read again.
 */
#include "systemd/agentd/message.h"

#include "core/base/codec.h"
#include "core/base/mem.h"
#include "store/record/input/delivery.h"
#include "store/record/table/names.h"
#include "targets.h"

#include <string.h>

enum { WATCH, CALL, HOLD, STATUS, FAILURE, KINDS };

/* Writes what the payload says, if it can be read. */
typedef bool rewrite_fn(struct blx__buf *buf, const void *data, size_t len);

static bool watch_again(struct blx__buf *buf, const void *data, size_t len)
{
	struct blx__unit_watch watch;

	if (blx__agentd_get_watch(data, len, &watch) != 0) {
		return false;
	}
	FUZZ_ALWAYS(blx__unit_name_ok(watch.unit));
	FUZZ_ALWAYS(watch.manager[0] == '\0' || blx__manager_name_ok(watch.manager));
	blx__agentd_put_watch(buf, &watch);
	return true;
}

static void read_inputs(const struct blx__unit_setup *setup)
{
	struct blx__delivery delivery;
	struct blx__input input;

	if (blx__delivery_decode(setup->inputs, setup->inputs_len, &delivery) != 0) {
		return;
	}
	while (blx__delivery_next(&delivery.inputs, &input)) {
		FUZZ_ALWAYS(input.name[0] != '.' && strpbrk(input.name, "/:=%\n") == NULL);
	}
	FUZZ_ALWAYS(blx__reader_done(&delivery.inputs));
}

static bool call_again(struct blx__buf *buf, const void *data, size_t len)
{
	struct blx__agentd_call call;

	if (blx__agentd_get_call(data, len, &call) != 0) {
		return false;
	}
	FUZZ_ALWAYS(blx__unit_name_ok(call.unit.unit));
	FUZZ_ALWAYS((call.unit.verb >= BLX_UNIT_START && call.unit.verb <= BLX_UNIT_KILL) ||
		    (call.unit.verb == BLX__UNIT_PREPARE && call.setup.exclusive) ||
		    (call.unit.verb == BLX__UNIT_PREPARE_STOP && call.unit.setup != NULL) ||
		    (call.unit.verb == BLX__UNIT_HALT && call.unit.setup == NULL) ||
		    (call.unit.verb == BLX__UNIT_TIDY && call.unit.setup == NULL) ||
		    (call.unit.verb == BLX__UNIT_RELEASE && call.unit.setup == NULL) ||
		    (call.unit.verb == BLX__UNIT_CHECK && call.setup.argv != NULL));
	if (call.setup.inputs != NULL) {
		read_inputs(&call.setup);
	}
	blx__agentd_put_call(buf, &call.unit);
	blx__agentd_call_finish(&call);
	return true;
}

static bool hold_again(struct blx__buf *buf, const void *data, size_t len)
{
	struct blx__hold hold;
	struct blx__hold_unit *units;
	size_t i;

	if (blx__agentd_get_hold(data, len, &hold, &units) != 0) {
		return false;
	}
	for (i = 0; i < hold.count; i++) {
		FUZZ_ALWAYS(blx__unit_name_ok(hold.units[i].unit));
	}
	blx__agentd_put_hold(buf, &hold);
	blx__free(units);
	return true;
}

static bool status_again(struct blx__buf *buf, const void *data, size_t len)
{
	struct blx__unit_watch watch = {.gated = true};
	blx_unit_status status;

	if (blx__agentd_get_status(data, len, &status, &watch) != 0) {
		return false;
	}
	blx__agentd_put_status(buf, &status, &watch);
	return true;
}

static bool failure_again(struct blx__buf *buf, const void *data, size_t len)
{
	blx_error error;

	if (blx__agentd_get_error(data, len, &error) != 0) {
		return false;
	}
	blx__agentd_put_error(buf, &error);
	return true;
}

/* It has the layout of an error, so the same inputs serve. */
static void check_lacking(const uint8_t *data, size_t len)
{
	struct blx__agentd_lacking lacking;

	if (blx__agentd_get_lacking(data, len, &lacking) == 0) {
		FUZZ_HOLDS(lacking.lacks <= BLX__UNIT_LACKS_ALL);
		FUZZ_HOLDS(memchr(lacking.lack_text, '\0', sizeof lacking.lack_text) != NULL);
	}
}

static void check_run(const uint8_t *data, size_t len)
{
	struct blx__unit_run_facts facts;

	if (blx__agentd_run_decode(data, len, &facts) == 0) {
		FUZZ_HOLDS(memchr(facts.replaced, '\0', sizeof facts.replaced) != NULL);
	}
}

static void run(const uint8_t *data, size_t len)
{
	static rewrite_fn *const rewrites[KINDS] = {
		watch_again, call_again, hold_again, status_again, failure_again};
	struct blx__buf once;
	struct blx__buf twice;
	rewrite_fn *rewrite;

	if (len == 0) {
		return;
	}
	check_lacking(data + 1, len - 1);
	check_run(data + 1, len - 1);
	rewrite = rewrites[data[0] % KINDS];
	blx__buf_init(&once);
	blx__buf_init(&twice);
	if (rewrite(&once, data + 1, len - 1) && blx__buf_ok(&once)) {
		FUZZ_HOLDS(rewrite(&twice, once.data, once.len));
		FUZZ_HOLDS(once.len == twice.len && memcmp(once.data, twice.data, once.len) == 0);
	}
	blx__buf_finish(&once);
	blx__buf_finish(&twice);
}

/* ---- seeds ---- */

static void seed_unit(void)
{
	static const char *const argv[] = {"/usr/bin/web", "--port=80", NULL};
	static const struct blx__unit_watch watch = {
		.manager = "user:1000", .unit = "web.service", .program = "/usr/bin/web"};
	static const struct blx__unit_setup setup = {
		.service = "web", .node = "n1", .epoch = 7, .argv = argv, .exclusive = true};
	struct blx__unit_call call = {
		.verb = BLX_UNIT_START, .manager = "", .unit = "web.service", .setup = &setup};
	struct blx__buf buf;

	blx__buf_init(&buf);
	blx__put_u8(&buf, WATCH);
	blx__agentd_put_watch(&buf, &watch);
	fuzz_seed_buf("watch", &buf);
	blx__put_u8(&buf, CALL);
	blx__agentd_put_call(&buf, &call);
	fuzz_seed_buf("start", &buf);
	call.verb = BLX_UNIT_STOP;
	call.setup = NULL;
	blx__put_u8(&buf, CALL);
	blx__agentd_put_call(&buf, &call);
	fuzz_seed_buf("stop", &buf);
}

static void seed_inputs(void)
{
	static const struct blx__service service = {.env = "A\0b\0"};
	struct blx__unit_setup setup = {.service = "web", .node = "n1"};
	struct blx__unit_call call = {
		.verb = BLX_UNIT_START, .manager = "", .unit = "web.service", .setup = &setup};
	struct blx__buf inputs;
	struct blx__buf buf;

	blx__buf_init(&inputs);
	blx__buf_init(&buf);
	blx__delivery_encode(&inputs, &service, NULL);
	setup.inputs = inputs.data;
	setup.inputs_len = inputs.len;
	blx__put_u8(&buf, CALL);
	blx__agentd_put_call(&buf, &call);
	fuzz_seed_buf("inputs", &buf);
	blx__buf_finish(&inputs);
}

static void seed(void)
{
	static const struct blx__hold_unit held[] = {
		{"", "a.service", 1}, {"user:7", "b.service", 2}};
	static const struct blx__hold hold = {.until_ns = 9, .units = held, .count = 2};
	struct blx__unit_watch watch = {.is_gate_pending = true};
	blx_unit_status status = {.active = BLX_UNIT_ACTIVE, .sub = "running", .id = "a.service"};
	blx_error error = {.code = BLX_EPERM, .message = "this host does not allow it"};
	struct blx__buf buf;

	seed_unit();
	seed_inputs();
	blx__buf_init(&buf);
	blx__put_u8(&buf, HOLD);
	blx__agentd_put_hold(&buf, &hold);
	fuzz_seed_buf("hold", &buf);
	blx__put_u8(&buf, STATUS);
	blx__agentd_put_status(&buf, &status, &watch);
	fuzz_seed_buf("status", &buf);
	blx__put_u8(&buf, FAILURE);
	blx__agentd_put_error(&buf, &error);
	fuzz_seed_buf("error", &buf);
}

const struct fuzz_target fuzz_agentd = {
	.name = "agentd", .run = run, .seed = seed, .len_max = 4096};
