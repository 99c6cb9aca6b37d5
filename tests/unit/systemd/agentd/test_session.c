/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Both ends in one process, over a net in memory: the table of units that a member has, and
 * blixard-agentd with a table that only notes what it is asked.
 */
#include "support/pipe_net.h"
#include "support/seed.h"
#include "support/test.h"
#include "systemd/agentd/message.h"
#include "systemd/agentd/server.h"
#include "systemd/agentd/session.h"
#include "systemd/agentd/units.h"
#include "systemd/units/parts.h"

#include <stdio.h>
#include <string.h>

#define SOCKET "/run/blixard-agentd/socket"
#define S      UINT64_C(1000000000)

static struct pipe_net net;
static struct blx__agentd_server *server;
static struct blx__units *units; /* the member's */

/* ---- the units of the host ------------------------------------------------------ */

#define WATCHES_MAX 4

static struct {
	struct blx__units units;
	int refuses;         /* what open() returns */
	const char *allowed; /* the only unit */
	struct blx__unit_watch *watches[WATCHES_MAX];
	unsigned opened;
	unsigned closed;
	struct blx__unit_call *call; /* under way */
	char argument[64];           /* the last one of its command */
	unsigned holds;
	uint64_t until_ns;
	uint64_t holder;
	size_t held;
	char held_unit[64];
	const char *list_fault; /* NULL: none */
} host;

static int host_watch(struct blx__units *table, struct blx__unit_watch *watch, blx_error *error)
{
	size_t i;

	(void)table;
	if (!watch->is_probe && strcmp(watch->unit, host.allowed) != 0) {
		return blx__error_set(error, BLX_EPERM, "%s: not on the list", watch->unit);
	}
	for (i = 0; host.watches[i] != NULL; i++) {
		cr_assert_lt(i + 1, WATCHES_MAX);
	}
	host.watches[i] = watch;
	return 0;
}

static void host_unwatch(struct blx__units *table, struct blx__unit_watch *watch)
{
	size_t i;

	(void)table;
	for (i = 0; host.watches[i] != watch; i++) {
		cr_assert_lt(i + 1, WATCHES_MAX, "not watched: %s", watch->unit);
	}
	host.watches[i] = NULL;
}

static void host_call(struct blx__units *table, struct blx__unit_call *call)
{
	const char *const *at = call->setup != NULL ? call->setup->argv : NULL;

	(void)table;
	cr_assert_null(host.call);
	host.call = call;
	for (; at != NULL && *at != NULL; at++) {
		(void)snprintf(host.argument, sizeof host.argument, "%s", *at);
	}
}

static void call_ends(int code)
{
	struct blx__unit_call *call = host.call;
	blx_error error = {.code = code, .message = "so it ended"};

	cr_assert_not_null(call);
	host.call = NULL;
	call->done(call, &error);
}

static int host_hold(struct blx__units *table, const struct blx__hold *hold, blx_error *error)
{
	(void)table;
	(void)error;
	host.holds++;
	host.until_ns = hold->until_ns;
	host.holder = hold->holder;
	host.held = hold->count;
	if (hold->count > 0) {
		(void)snprintf(host.held_unit, sizeof host.held_unit, "%s", hold->units[0].unit);
	}
	return 0;
}

static int host_found(struct blx__units *table, blx__units_found cb, void *data)
{
	(void)table;
	cb(data, "", "old.service");
	cb(data, "user:7", "other.service");
	return 0;
}

static void host_close(struct blx__units *table, void (*cb)(void *data), void *data)
{
	(void)table;
	if (host.call != NULL) {
		call_ends(BLX_ECANCELED);
	}
	memset(host.watches, 0, sizeof host.watches);
	host.closed++;
	cb(data);
}

static void host_destroy(struct blx__units *table)
{
	(void)table;
}

static const char *host_list_fault(struct blx__units *table)
{
	return host.list_fault != NULL ? host.list_fault : "";
}

static const struct blx__units_ops host_ops = {.call = host_call,
	.list_fault = host_list_fault,
	.watch = host_watch,
	.unwatch = host_unwatch,
	.hold = host_hold,
	.found = host_found,
	.close = host_close,
	.destroy = host_destroy};

static int open_host(void *data, struct blx__units **ret_units, blx_error *error)
{
	(void)data;
	if (host.refuses != 0) {
		return blx__error_set(error, host.refuses, "the list cannot be read");
	}
	host.opened++;
	host.units.ops = &host_ops;
	*ret_units = &host.units;
	return 0;
}

static void host_tells(int active)
{
	blx_unit_status status = {.size = sizeof status, .load = BLX_UNIT_LOADED, .active = active};

	cr_assert_not_null(host.watches[0]);
	host.watches[0]->changed(host.watches[0], &status);
	pipe_net_run(&net);
}

/* ---- the member ----------------------------------------------------------------- */

static struct {
	int active; /* -1: nothing was told */
	blx_error refused;
	unsigned dones;
	blx_error done;
	unsigned helds;
	blx_error held;
	int active_when_held;
	bool closed;
	unsigned found;
	char last[64];
} member;

static void on_changed(struct blx__unit_watch *watch, const blx_unit_status *status)
{
	(void)watch;
	member.active = status->active;
}

static void on_refused(struct blx__unit_watch *watch, const blx_error *error)
{
	(void)watch;
	member.refused = *error;
}

static void on_done(struct blx__unit_call *call, const blx_error *error)
{
	(void)call;
	member.dones++;
	member.done = *error;
}

static void on_held(void *data, const blx_error *error)
{
	(void)data;
	member.helds++;
	member.held = *error;
	member.active_when_held = member.active;
}

static void on_found(void *data, const char *manager, const char *unit)
{
	(void)data;
	(void)manager;
	member.found++;
	(void)snprintf(member.last, sizeof member.last, "%s", unit);
}

static void on_closed(void *data)
{
	*(bool *)data = true;
}

static struct blx__unit_watch watch;
static struct blx__unit_call call;

static int watch_unit(const char *unit)
{
	watch = (struct blx__unit_watch){
		.manager = "", .unit = unit, .changed = on_changed, .refused = on_refused};
	return units->ops->watch(units, &watch, NULL);
}

static void start_unit(const char *unit)
{
	static const char *const argv[] = {"/bin/job", "--fast", NULL};
	static const struct blx__unit_setup setup = {
		.service = "web", .node = "n1", .epoch = 3, .argv = argv, .exclusive = true};

	call = (struct blx__unit_call){.verb = BLX_UNIT_START,
		.manager = "",
		.unit = unit,
		.setup = &setup,
		.timeout_ms = 1000,
		.done = on_done};
	units->ops->call(units, &call);
}

static int hold_unit(const char *unit, uint64_t ns)
{
	struct blx__hold_unit held = {.manager = "", .unit = unit, .epoch = 3};
	struct blx__hold hold = {.until_ns = net.loop.now_ns + ns,
		.holder = 77,
		.units = &held,
		.count = 1,
		.done = on_held};

	return units->ops->hold(units, &hold, NULL);
}

/* ---- both ----------------------------------------------------------------------- */

static uint64_t lacked_features; /* as those that an earlier blixard-agentd lacks */

void __real_blx__conn_welcome(struct blx__conn *conn, const struct blx__hello *own);
void __wrap_blx__conn_welcome(struct blx__conn *conn, const struct blx__hello *own);
void __wrap_blx__conn_welcome(struct blx__conn *conn, const struct blx__hello *own)
{
	struct blx__hello hello = *own;

	hello.features &= ~lacked_features;
	__real_blx__conn_welcome(conn, &hello);
}

static uint64_t member_lacks; /* likewise, an earlier member */

void __real_blx__agentd_session_begin(
	struct blx__agentd_session *session, struct blx__conn *conn, uint64_t features);
void __wrap_blx__agentd_session_begin(
	struct blx__agentd_session *session, struct blx__conn *conn, uint64_t features);
void __wrap_blx__agentd_session_begin(
	struct blx__agentd_session *session, struct blx__conn *conn, uint64_t features)
{
	__real_blx__agentd_session_begin(session, conn, features & ~member_lacks);
}

static void serve(void)
{
	struct blx__agentd_opts opts = {
		.env = &net.env, .address = "unix:" SOCKET, .uid = 998, .open = open_host};

	cr_assert_eq(blx__agentd_server_open(&opts, &server, NULL), 0);
}

static void begin(void)
{
	pipe_net_init(&net, seed_any());
	net.uid = 998;
	memset(&host, 0, sizeof host);
	memset(&member, 0, sizeof member);
	member.active = -1;
	host.allowed = "web.service";
	serve();
	cr_assert_eq(blx__agentd_units_create(&net.env, SOCKET, &units, NULL), 0);
	pipe_net_pass(&net, 1);
}

static void stop_serving(void)
{
	bool closed = false;

	blx__agentd_server_close(server, on_closed, &closed);
	pipe_net_run(&net);
	cr_assert(closed);
	server = NULL;
}

static void end(void)
{
	if (server != NULL) {
		stop_serving();
	}
	units->ops->close(units, on_closed, &member.closed);
	cr_assert_not(member.closed, "not inside the call");
	pipe_net_run(&net);
	cr_assert(member.closed);
	units->ops->destroy(units);
	cr_assert_eq(host.opened, host.closed);
	pipe_net_finish(&net);
}

Test(agentd, the_state_of_a_unit_reaches_the_member, .init = begin, .fini = end)
{
	cr_assert_eq(watch_unit("web.service"), 0);
	pipe_net_run(&net);
	host_tells(BLX_UNIT_ACTIVE);
	cr_assert_eq(member.active, BLX_UNIT_ACTIVE);

	units->ops->unwatch(units, &watch);
	pipe_net_run(&net);

	cr_assert_null(host.watches[0]);
}

/* Returns the state that the member has of a running unit, after its manager has begun to hang. */
static int state_after_a_hang(void)
{
	blx_unit_status status = {
		.size = sizeof status, .active = BLX_UNIT_LOST, .sub = BLX__SUB_HANGS};

	cr_assert_eq(watch_unit("web.service"), 0);
	pipe_net_run(&net);
	host_tells(BLX_UNIT_ACTIVE);
	host.watches[0]->changed(host.watches[0], &status);
	pipe_net_run(&net);
	units->ops->unwatch(units, &watch);
	return member.active;
}

Test(agentd, a_manager_that_hangs_is_reported, .init = begin, .fini = end)
{
	cr_assert_eq(state_after_a_hang(), BLX_UNIT_LOST);
}

static void begin_without_hangs(void)
{
	member_lacks = BLX__AGENTD_HANGS;
	begin();
	member_lacks = 0;
}

Test(agentd, an_earlier_member_is_not_told_of_a_hang, .init = begin_without_hangs, .fini = end)
{
	cr_assert_eq(state_after_a_hang(), BLX_UNIT_ACTIVE);
}

Test(agentd, a_unit_that_the_host_does_not_allow_is_refused, .init = begin, .fini = end)
{
	cr_assert_eq(watch_unit("sshd.service"), 0);
	pipe_net_run(&net);

	cr_assert_eq(member.refused.code, BLX_EPERM);
	cr_assert_str_eq(member.refused.message, "sshd.service: not on the list");
	units->ops->unwatch(units, &watch);
}

Test(agentd, a_fault_of_the_list_reaches_the_member_with_a_hold, .init = begin, .fini = end)
{
	static const char *const faults[] = {"list:3: a typo", "list is missing", ""};

	cr_assert_str_eq(units->ops->list_fault(units), "");
	for (size_t i = 0; i < sizeof faults / sizeof faults[0]; i++) {
		host.list_fault = faults[i];
		cr_assert_eq(hold_unit("web.service", S), BLX__HOLD_LATER);
		pipe_net_run(&net);
		cr_assert_str_eq(units->ops->list_fault(units), faults[i]);
	}
	stop_serving();
	cr_assert_null(units->ops->list_fault(units));
}

Test(agentd, a_cleanup_is_passed_on, .init = begin, .fini = end)
{
	call = (struct blx__unit_call){.verb = BLX__UNIT_TIDY,
		.manager = "",
		.unit = "old.service",
		.timeout_ms = 1000,
		.done = on_done};
	cr_assert(units->ops->tidy(units, &call));
	pipe_net_run(&net);
	cr_assert(host.call != NULL && host.call->verb == BLX__UNIT_TIDY);
	call_ends(BLX_EBUSY);
	pipe_net_run(&net);
	cr_assert_eq(member.done.code, BLX_EBUSY);
}

Test(agentd, names_that_no_unit_has_are_refused_at_once, .init = begin, .fini = end)
{
	cr_assert_eq(watch_unit("../../x.service"), BLX_EINVAL);
	watch.manager = "user";
	watch.unit = "web.service";
	cr_assert_eq(units->ops->watch(units, &watch, NULL), BLX_EINVAL);
	start_unit("a;b.service");
	pipe_net_run(&net);
	cr_assert_eq(member.done.code, BLX_EINVAL);
	cr_assert_null(host.call);
}

Test(agentd, a_call_is_passed_on_with_its_command, .init = begin, .fini = end)
{
	start_unit("web.service");
	pipe_net_run(&net);
	cr_assert_eq(member.dones, 0);
	cr_assert_not_null(host.call);
	cr_assert_eq(host.call->verb, BLX_UNIT_START);
	cr_assert_str_eq(host.call->setup->service, "web");
	cr_assert_str_eq(host.argument, "--fast");

	call_ends(BLX_EFAILED);
	pipe_net_run(&net);

	cr_assert_eq(member.dones, 1);
	cr_assert_eq(member.done.code, BLX_EFAILED);
	cr_assert_str_eq(member.done.message, "so it ended");
}

static const struct blx__unit_setup db_setup = {.service = "db",
	.node = "n1",
	.exclusive = true,
	.parts = {.units = {"lvm.service", "srv.mount"},
		.count = 2,
		.data_kind = BLX__DATA_DRBD,
		.data_path = "/srv/db",
		.drbd = "r0",
		.allow_late_writes = true}};

static void call_with_parts(int verb)
{
	call = (struct blx__unit_call){.verb = verb,
		.manager = "",
		.unit = "db.service",
		.setup = &db_setup,
		.done = on_done};
	units->ops->call(units, &call);
	pipe_net_run(&net);
}

Test(agentd, parts_and_data_arrive, .init = begin, .fini = end)
{
	call_with_parts(BLX__UNIT_PREPARE);

	cr_assert(host.call != NULL && host.call->verb == BLX__UNIT_PREPARE);
	cr_assert(blx__unit_parts_equal(&host.call->setup->parts, &db_setup.parts));
}

static void begin_without_parts(void)
{
	lacked_features = BLX__AGENTD_PARTS;
	begin();
	lacked_features = 0;
}

Test(agentd, an_earlier_one_starts_no_unit_without_its_parts, .init = begin_without_parts,
	.fini = end)
{
	call_with_parts(BLX_UNIT_START);

	cr_assert_null(host.call);
	cr_assert_eq(member.done.code, BLX_EVERSION);
	cr_assert_not_null(strstr(member.done.message, "restart blixard-agentd"));
}

static void start_with_disks(const char *unit)
{
	static const struct blx__unit_setup setup = {.service = "web",
		.node = "n1",
		.exclusive = true,
		.disks = {"/srv/web.img", "files"},
		.disks_count = 2};

	call = (struct blx__unit_call){.verb = BLX_UNIT_START,
		.manager = "",
		.unit = unit,
		.setup = &setup,
		.done = on_done};
	units->ops->call(units, &call);
	pipe_net_run(&net);
}

Test(agentd, the_disks_of_a_vm_arrive, .init = begin, .fini = end)
{
	start_with_disks("microvm@web.service");

	cr_assert(host.call != NULL && host.call->setup->disks_count == 2);
	cr_assert_str_eq(host.call->setup->disks[1], "files");
}

Test(agentd, no_other_unit_has_disks, .init = begin, .fini = end)
{
	start_with_disks("web.service");

	cr_assert_null(host.call);
}

static void begin_without_disks(void)
{
	lacked_features = BLX__AGENTD_DISKS;
	begin();
	lacked_features = 0;
}

Test(agentd, an_earlier_one_starts_a_vm_without_its_disks, .init = begin_without_disks, .fini = end)
{
	start_with_disks("microvm@web.service");

	cr_assert(host.call != NULL && host.call->setup->disks_count == 0);
}

static void start_copy(void)
{
	static const struct blx__unit_setup setup = {
		.service = "web.1", .node = "n1", .shutdown_delay_ms = 2000, .copy_digest = 77};

	call = (struct blx__unit_call){.verb = BLX_UNIT_START,
		.manager = "",
		.unit = "web.service",
		.setup = &setup,
		.done = on_done};
	units->ops->call(units, &call);
	pipe_net_run(&net);
	cr_assert_not_null(host.call);
}

Test(agentd, the_digest_of_a_copy_goes_both_ways, .init = begin, .fini = end)
{
	start_copy();
	cr_assert_eq(host.call->setup->copy_digest, 77);

	cr_assert_eq(watch_unit("web.service"), 0);
	pipe_net_run(&net);
	host.watches[0]->copy_digest = 77;
	host_tells(BLX_UNIT_ACTIVE);
	cr_assert_eq(watch.copy_digest, 77);
}

static void bind_unit(void)
{
	static const struct blx__unit_setup setup = {.service = "web",
		.node = "n1",
		.stop_timeout_ms = 500,
		.exclusive = true,
		.only_binds = true};

	call = (struct blx__unit_call){.verb = BLX_UNIT_START,
		.manager = "",
		.unit = "web.service",
		.setup = &setup,
		.done = on_done};
	units->ops->call(units, &call);
	pipe_net_run(&net);
	cr_assert_not_null(host.call);
	cr_assert_eq(host.call->verb, BLX_UNIT_START);
}

Test(agentd, a_start_that_only_binds_arrives_as_such, .init = begin, .fini = end)
{
	bind_unit();
	cr_assert(host.call->setup->only_binds);
}

static void begin_without_binds(void)
{
	lacked_features = BLX__AGENTD_BINDS;
	begin();
	lacked_features = 0;
}

Test(agentd, an_earlier_one_binds_by_a_start, .init = begin_without_binds, .fini = end)
{
	bind_unit();
	cr_assert_not(host.call->setup->only_binds);
}

static void begin_without_copies(void)
{
	lacked_features = BLX__AGENTD_COPIES;
	begin();
	lacked_features = 0;
}

Test(agentd, an_earlier_one_starts_a_copy_without_its_digest, .init = begin_without_copies,
	.fini = end)
{
	start_copy();

	cr_assert_eq(host.call->setup->copy_digest, 0);
	cr_assert_eq(host.call->setup->shutdown_delay_ms, 2000);
}

static void begin_with_short_commands(void)
{
	lacked_features = BLX__AGENTD_LONG_COMMANDS;
	begin();
	lacked_features = 0;
}

Test(agentd, an_earlier_one_gets_no_long_command, .init = begin_with_short_commands, .fini = end)
{
	static char word[257];
	static const char *const argv[] = {"/bin/job", word, NULL};
	static const struct blx__unit_setup setup = {.service = "web", .node = "n1", .argv = argv};

	for (size_t len = 256; len >= 255; len--) {
		memset(word, 0, sizeof word);
		memset(word, 'x', len);
		call = (struct blx__unit_call){.verb = BLX_UNIT_START,
			.manager = "",
			.unit = "web.service",
			.setup = &setup,
			.done = on_done};
		units->ops->call(units, &call);
		pipe_net_run(&net);
		cr_assert_eq(host.call != NULL, len == 255);
	}
	cr_assert_eq(member.dones, 1);
	cr_assert_eq(member.done.code, BLX_EVERSION);
	cr_assert_not_null(strstr(member.done.message, "restart blixard-agentd"));
	call_ends(0);
	pipe_net_run(&net);
}

Test(agentd, a_hold_is_reported_when_it_has_taken_effect, .init = begin, .fini = end)
{
	cr_assert_eq(watch_unit("web.service"), 0);
	cr_assert_eq(hold_unit("web.service", 10 * S), BLX__HOLD_LATER);
	cr_assert_eq(member.helds, 0);

	pipe_net_run(&net);

	cr_assert_eq(member.helds, 1);
	cr_assert_eq(member.held.code, 0);
	cr_assert_eq(host.until_ns, net.loop.now_ns + 10 * S);
	cr_assert_eq(host.held, 1);
	cr_assert_str_eq(host.held_unit, "web.service");
}

/* Or the gate would let a unit start that the host's list forbids. */
Test(agentd, a_hold_names_its_holder, .init = begin, .fini = end)
{
	cr_assert_eq(hold_unit("web.service", S), BLX__HOLD_LATER);
	pipe_net_run(&net);
	cr_assert_eq(host.holder, 77);
}

static void begin_without_holders(void)
{
	lacked_features = BLX__AGENTD_HOLDERS;
	begin();
}

Test(agentd, an_earlier_one_takes_a_hold_without_its_holder, .init = begin_without_holders,
	.fini = end)
{
	cr_assert_eq(hold_unit("web.service", S), BLX__HOLD_LATER);
	pipe_net_run(&net);
	cr_assert(host.holds == 1 && host.holder == 0);
}

Test(agentd, only_units_that_are_allowed_are_held, .init = begin, .fini = end)
{
	cr_assert_eq(watch_unit("sshd.service"), 0);
	cr_assert_eq(hold_unit("sshd.service", S), BLX__HOLD_LATER);
	pipe_net_run(&net);
	cr_assert_eq(host.holds, 1);
	cr_assert_eq(host.held, 0);
}

Test(agentd, no_hold_is_longer_than_the_longest_lease, .init = begin, .fini = end)
{
	cr_assert_eq(hold_unit("web.service", 3600 * S), BLX__HOLD_LATER);
	pipe_net_run(&net);
	cr_assert_eq(member.held.code, BLX_EINVAL);
	cr_assert_eq(host.holds, 0);
}

Test(agentd, what_was_held_here_is_known_after_a_moment, .init = begin, .fini = end)
{
	cr_assert_eq(units->ops->found(units, on_found, NULL), 0);
	cr_assert_eq(member.found, 2);
	cr_assert_str_eq(member.last, "other.service");

	stop_serving();
	serve();
	pipe_net_pass(&net, 200);
	member.found = 0;

	cr_assert_eq(units->ops->found(units, on_found, NULL), 0);
	cr_assert_eq(member.found, 2);
}

/* ---- when it is away ------------------------------------------------------------ */

Test(agentd, a_restart_of_it_loses_nothing, .init = begin, .fini = end)
{
	cr_assert_eq(watch_unit("web.service"), 0);
	start_unit("web.service");
	pipe_net_run(&net);
	host_tells(BLX_UNIT_ACTIVE);
	stop_serving();
	cr_assert_eq(member.active, BLX_UNIT_LOST);
	cr_assert_eq(member.done.code, BLX_ECONNECT);
	cr_assert_eq(hold_unit("web.service", S), BLX_ECONNECT);
	start_unit("web.service");
	pipe_net_run(&net);
	cr_assert_eq(member.done.code, BLX_ECONNECT);

	serve();
	pipe_net_pass(&net, 200);

	host_tells(BLX_UNIT_ACTIVE);
	cr_assert_eq(member.active, BLX_UNIT_ACTIVE);
	cr_assert_eq(hold_unit("web.service", S), BLX__HOLD_LATER);
	pipe_net_run(&net);
	cr_assert_eq(member.held.code, 0);
	cr_assert_eq(host.held, 1);
}

/* A unit that looks up without a hold would be stopped. */
Test(agentd, a_unit_is_lost_before_its_hold_fails, .init = begin, .fini = end)
{
	cr_assert_eq(watch_unit("web.service"), 0);
	pipe_net_run(&net);
	host_tells(BLX_UNIT_ACTIVE);
	net.cut = true;
	cr_assert_eq(hold_unit("web.service", S), BLX__HOLD_LATER);

	pipe_net_pass(&net, 4 * BLX__CONN_PING_MS);

	cr_assert_eq(member.held.code, BLX_ECONNECT);
	cr_assert_eq(member.active_when_held, BLX_UNIT_LOST);
	net.cut = false;
	pipe_net_pass(&net, 200);
}

Test(agentd, what_is_watched_while_it_is_away_is_lost, .init = begin, .fini = end)
{
	stop_serving();
	cr_assert_eq(watch_unit("web.service"), 0);
	cr_assert_eq(member.active, -1, "not inside the call");
	pipe_net_run(&net);
	cr_assert_eq(member.active, BLX_UNIT_LOST);
	member.active = -1;
	pipe_net_pass(&net, 10000);
	cr_assert_eq(member.active, -1, "told once");
}

/* ---- who may connect ------------------------------------------------------------ */

static void reconnect(void)
{
	pipe_net_break(&net);
	pipe_net_pass(&net, 200);
}

Test(agentd, another_user_is_refused, .init = begin, .fini = end)
{
	cr_assert_eq(watch_unit("web.service"), 0);
	net.uid = 1000;
	reconnect();
	cr_assert_eq(member.refused.code, BLX_EPERM);
	cr_assert_not_null(
		strstr(member.refused.message, "user 998"), "%s", member.refused.message);
	cr_assert_eq(host.opened, 1);
	net.uid = 0;
	pipe_net_pass(&net, 10000);
	cr_assert_eq(host.opened, 2);
}

Test(agentd, without_a_list_that_can_be_used_all_is_refused, .init = begin, .fini = end)
{
	cr_assert_eq(watch_unit("web.service"), 0);
	host.refuses = BLX_EPERM;
	reconnect();
	cr_assert_eq(member.refused.code, BLX_EPERM);
	cr_assert_not_null(strstr(member.refused.message, "list"), "%s", member.refused.message);
	host.refuses = 0;
	pipe_net_pass(&net, 10000);
	cr_assert_not_null(host.watches[0]);
}

Test(agentd, one_member_is_served_at_a_time, .init = begin, .fini = end)
{
	struct blx__units *second;
	bool closed = false;

	cr_assert_eq(blx__agentd_units_create(&net.env, SOCKET, &second, NULL), 0);
	pipe_net_pass(&net, 1000);
	cr_assert_eq(host.opened, 1);
	cr_assert_eq(second->ops->found(second, on_found, NULL), BLX_EBUSY);
	second->ops->close(second, on_closed, &closed);
	pipe_net_run(&net);
	cr_assert(closed);
	second->ops->destroy(second);
}

Test(agentd, why_a_unit_cannot_be_fenced_passes_until_it_ends, .init = begin, .fini = end)
{
	watch = (struct blx__unit_watch){
		.manager = "", .unit = host.allowed, .exclusive = true, .changed = on_changed};
	cr_assert_eq(units->ops->watch(units, &watch, NULL), 0);
	pipe_net_run(&net);
	cr_assert(host.watches[0]->exclusive, "the host audits only exclusive units");
	memset(host.watches[0]->unfenceable, 'x', BLX__UNFENCEABLE_SIZE - 1);
	host_tells(BLX_UNIT_ACTIVE);
	cr_assert_str_eq(watch.unfenceable, host.watches[0]->unfenceable);
	host.watches[0]->unfenceable[0] = '\0';
	host_tells(BLX_UNIT_ACTIVE);
	cr_assert_str_eq(watch.unfenceable, "");
}

Test(agentd, the_state_of_a_gate_and_a_release_pass, .init = begin, .fini = end)
{
	watch = (struct blx__unit_watch){
		.manager = "", .unit = host.allowed, .gated = true, .changed = on_changed};
	cr_assert_eq(units->ops->watch(units, &watch, NULL), 0);
	pipe_net_run(&net);
	cr_assert(watch.is_gate_pending, "nothing has confirmed it");
	host.watches[0]->is_gate_volatile = true;
	host_tells(BLX_UNIT_INACTIVE);
	cr_assert(!watch.is_gate_pending && watch.is_gate_volatile);
	host.watches[0]->is_gate_pending = true;
	host_tells(BLX_UNIT_INACTIVE);
	cr_assert(watch.is_gate_pending);

	call = (struct blx__unit_call){
		.verb = BLX__UNIT_RELEASE, .manager = "", .unit = host.allowed, .done = on_done};
	units->ops->call(units, &call);
	pipe_net_run(&net);
	cr_assert_eq(host.call->verb, BLX__UNIT_RELEASE);
	call_ends(0);
	pipe_net_run(&net);
	cr_assert(member.dones == 1 && member.done.code == 0);
}

/* ---- a member that breaks the rules --------------------------------------------- */

static bool raw_closed;

static void raw_on_open(struct blx__conn *conn, const struct blx__hello *peer, void *data)
{
	(void)peer;
	(void)blx__conn_send(conn, data);
}

static void raw_on_frame(struct blx__conn *conn, const struct blx__frame *frame, void *data)
{
	(void)conn;
	(void)frame;
	(void)data;
}

static void raw_on_close(struct blx__conn *conn, const blx_error *why, void *data)
{
	(void)conn;
	(void)why;
	(void)data;
	raw_closed = true;
}

static const struct blx__conn_cbs raw_cbs = {
	.on_open = raw_on_open, .on_frame = raw_on_frame, .on_close = raw_on_close};

Test(agentd, a_malformed_message_ends_the_connection, .init = begin, .fini = end)
{
	static const struct blx__frame frames[] = {{.kind = BLX__AGENTD_WATCH, .id = 1},
		{.kind = BLX__AGENTD_UNWATCH, .id = 1}, {.kind = BLX__AGENTD_CALL, .id = 1},
		{.kind = BLX__AGENTD_HOLD, .id = 1}, {.kind = BLX__AGENTD_STATUS, .id = 1},
		{.kind = 99, .id = 1}};
	struct blx__hello hello = {
		.major = BLX__HELLO_MAJOR, .role = BLX__ROLE_HOST, .format = BLX__AGENTD_VERSION};
	struct blx__dial to = {.address = "unix:" SOCKET, .hello = &hello};
	bool closed = false;
	size_t i;

	units->ops->close(units, on_closed, &closed);
	pipe_net_run(&net);
	units->ops->destroy(units);
	for (i = 0; i < sizeof frames / sizeof frames[0]; i++) {
		struct blx__frame frame = frames[i];
		struct blx__conn *conn;

		raw_closed = false;
		cr_assert_eq(blx__conn_connect(&net.env, &to, &raw_cbs, &frame, &conn, NULL), 0);
		pipe_net_run(&net);
		cr_assert(raw_closed, "kind %u", (unsigned)frame.kind);
	}
	cr_assert_eq(host.opened, 1 + i);
	cr_assert_eq(blx__agentd_units_create(&net.env, SOCKET, &units, NULL), 0);
}
