/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Units over a peer that plays systemd, on a socket without a bus between: it answers as
 * it is told to, or not at all, or with what makes no sense.
 */
#include "core/os/text_file.h"
#include "core/os/uv_env.h"
#include "scripted_systemd.h"
#include "support/scratch.h"
#include "support/test.h"
#include "systemd/units/guard/list.h"
#include "systemd/units/hold.h"
#include "systemd/units/unit_impl.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <systemd/sd-bus.h>
#include <unistd.h>

static pthread_t thread;
static char address[256];
static struct blx__env *env;
static struct blx__units *units;
static blx_error told;
static bool is_told;
static blx_unit_status seen;
static unsigned seen_count;

/* ---- the client ----------------------------------------------------------------- */

static void run_loop(void)
{
	(void)pthread_mutex_unlock(&script_lock);
	blx__uv_env_run(env);
	(void)pthread_mutex_lock(&script_lock);
}

/* Where it is allowed all that a path may have. */
static void begin_in(const char *run_dir, const char *guard)
{
	struct sockaddr_un at = {.sun_family = AF_UNIX};
	char unit_dir[128];
	struct blx__units_opts opts = {
		.address = address, .unit_dir = unit_dir, .guard_command = guard};

	(void)signal(SIGPIPE, SIG_IGN);
	(void)pthread_mutex_lock(&script_lock);
	memset(&script, 0, sizeof script);
	script.result = "done";
	script.active = "active";
	script.load = "loaded";
	script.unit_result = "success";
	script.condition = true;
	script.id = "web.service";
	script.kill_mode = "control-group";
	script.tried = 7;
	guard_path = guard;
	noted[0] = '\0';
	scratch_make(dir);
	(void)snprintf(run, sizeof run, "%s%s", dir, run_dir);
	opts.run_dir = run;
	(void)snprintf(unit_dir, sizeof unit_dir, "%s/units", dir);
	(void)snprintf(at.sun_path, sizeof at.sun_path, "%s/bus", dir);
	(void)snprintf(address, sizeof address, "direct:unix:path=%s/bus", dir);
	listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	cr_assert_eq(bind(listener, (struct sockaddr *)&at, sizeof at), 0);
	cr_assert_eq(listen(listener, 4), 0);
	atomic_store(&ending, false);
	cr_assert_eq(pthread_create(&thread, NULL, peer, NULL), 0);
	cr_assert_eq(blx__uv_env_create(&env, NULL), 0);
	cr_assert_eq(blx__units_create(env, &opts, &units, NULL), 0);
}

static void begin(void)
{
	begin_in("", "/nonexistent/blixard");
}

static void begin_oddly(void)
{
	begin_in("/50%n \"a\\b$HOME*[c]'", "/usr/my bin/100%/$x/blixard");
}

static void on_closed(void *data)
{
	(void)data;
	blx__uv_env_stop(env);
}

static void end(void)
{
	units->ops->close(units, on_closed, NULL);
	run_loop();
	blx__units_destroy(units);
	blx__uv_env_destroy(env);
	atomic_store(&ending, true);
	(void)pthread_mutex_unlock(&script_lock);
	(void)shutdown(listener, SHUT_RDWR);
	(void)pthread_join(thread, NULL);
	(void)close(listener);
	scratch_remove(dir);
}

static void on_changed(struct blx__unit_watch *watch, const blx_unit_status *status)
{
	(void)watch;
	seen = *status;
	seen_count++;
	if (status->active != BLX_UNIT_LOST) {
		blx__uv_env_stop(env);
	}
}

static struct blx__unit_watch watch = {.manager = "", .unit = "web.service", .changed = on_changed};

/* Until the peer was reached and has told how the unit is. */
static void connect_it(void)
{
	cr_assert_eq(units->ops->watch(units, &watch, NULL), 0);
	run_loop();
}

static void on_done(struct blx__unit_call *call, const blx_error *error)
{
	(void)call;
	told = *error;
	is_told = true;
	blx__uv_env_stop(env);
}

static int perform_with(int verb, const struct blx__unit_setup *setup, uint32_t timeout_ms)
{
	struct blx__unit_call call = {.verb = verb,
		.manager = "",
		.unit = "web.service",
		.setup = setup,
		.timeout_ms = timeout_ms,
		.done = on_done};

	is_told = false;
	blx__list_init(&call.link);
	units->ops->call(units, &call);
	cr_assert_not(is_told, "not inside of the call");
	while (!is_told) {
		run_loop();
	}
	cr_assert(
		told.code == 0 || strstr(told.message, "web.service") != NULL, "%s", told.message);
	return told.code;
}

static int perform(int verb)
{
	return perform_with(verb, NULL, 5000);
}

static void on_refused(struct blx__unit_watch *one, const blx_error *error)
{
	(void)one;
	told = *error;
	blx__uv_env_stop(env);
}

/* Polkit decides for those who are not root, and has no question that only asks. */
Test(unit_bus, who_may_not_manage_a_unit_is_told_before_it_is_started, .init = begin, .fini = end)
{
	struct blx__unit_watch one = watch;

	((struct blx__unit_bus *)units)->is_user = true;
	one.refused = on_refused;
	cr_assert_eq(units->ops->watch(units, &one, NULL), 0);
	run_loop();
	cr_assert_eq(seen.active, BLX_UNIT_ACTIVE);
	units->ops->unwatch(units, &one);

	script.error = SD_BUS_ERROR_INTERACTIVE_AUTHORIZATION_REQUIRED;
	cr_assert_eq(units->ops->watch(units, &one, NULL), 0);
	run_loop();
	cr_assert_eq(told.code, BLX_EPERM);
	units->ops->unwatch(units, &one);
	one.exclusive = true;
	cr_assert_eq(units->ops->watch(units, &one, NULL), BLX_EPERM);
}

/* ---- what is done --------------------------------------------------------------- */

Test(unit_bus, a_job_that_is_done_is_done, .init = begin, .fini = end)
{
	connect_it();
	cr_assert_eq(perform(BLX_UNIT_START), 0);
	cr_assert_eq(perform(BLX_UNIT_STOP), 0);
	cr_assert_eq(perform(BLX_UNIT_RESTART), 0);
	cr_assert_eq(perform(BLX_UNIT_RELOAD), 0);
	cr_assert_eq(perform(BLX_UNIT_RESET_FAILED), 0);
	cr_assert_eq(perform(BLX_UNIT_KILL), 0);
}

Test(unit_bus, each_error_of_systemd_has_its_code, .init = begin, .fini = end)
{
	static const struct {
		const char *name;
		int code;
	} errors[] = {
		{DEST ".NoSuchUnit", BLX_ENOENT},
		{DEST ".UnitMasked", BLX_EMASKED},
		{DEST ".BadUnitSetting", BLX_EINVAL},
		{DEST ".JobTypeNotApplicable", BLX_EINVAL},
		{DEST ".TransactionIsDestructive", BLX_ECONFLICT},
		{SD_BUS_ERROR_ACCESS_DENIED, BLX_EPERM},
		{SD_BUS_ERROR_INTERACTIVE_AUTHORIZATION_REQUIRED, BLX_EPERM},
		{SD_BUS_ERROR_NO_REPLY, BLX_ECONNECT},
		{"org.example.Odd", BLX_EPROTO},
	};
	size_t i;

	connect_it();
	for (i = 0; i < sizeof errors / sizeof errors[0]; i++) {
		script.error = errors[i].name;
		cr_assert_eq(perform(BLX_UNIT_START), errors[i].code, "%s: %s", errors[i].name,
			told.message);
	}
}

Test(unit_bus, each_result_of_a_job_has_its_code, .init = begin, .fini = end)
{
	static const struct {
		const char *result;
		int code;
	} results[] = {
		{"canceled", BLX_ECANCELED},
		{"timeout", BLX_ETIMEOUT},
		{"failed", BLX_EFAILED},
		{"dependency", BLX_EDEPENDENCY},
		{"skipped", BLX_ESKIPPED},
		{"assert", BLX_ESKIPPED},
		{"invalid", BLX_EINVAL},
		{"what-is-this", BLX_EPROTO},
	};
	size_t i;

	connect_it();
	for (i = 0; i < sizeof results / sizeof results[0]; i++) {
		script.result = results[i].result;
		cr_assert_eq(perform(BLX_UNIT_START), results[i].code, "%s", results[i].result);
	}
	script.result = "failed";
	script.active = "failed";
	script.unit_result = "oom-kill";
	cr_assert_eq(perform(BLX_UNIT_START), BLX_EFAILED);
	cr_assert_not_null(strstr(told.message, "it failed: oom-kill"), "%s", told.message);
}

Test(unit_bus, done_is_not_the_same_as_active, .init = begin, .fini = end)
{
	connect_it();
	script.active = "inactive";
	script.condition = false;
	cr_assert_eq(perform(BLX_UNIT_START), BLX_ESKIPPED);
	cr_assert_not_null(strstr(told.message, "ConditionPathExists=/x"), "%s", told.message);
	script.condition = true;
	script.unit_result = "exec-condition";
	script.gate = 1;
	cr_assert_eq(perform(BLX_UNIT_START), BLX_ESKIPPED);
	cr_assert_not_null(strstr(told.message, "the gate refused"), "%s", told.message);
	script.gate = 200;
	cr_assert_eq(perform(BLX_UNIT_START), BLX_ESKIPPED);
	cr_assert_not_null(strstr(told.message, "200/CHDIR"), "%s", told.message);
	script.gate = 0;
	script.condition_of_its_own = 1;
	cr_assert_eq(perform(BLX_UNIT_START), BLX_ESKIPPED);
	cr_assert_not_null(strstr(told.message, "a condition of the unit does not hold: "
						"ExecCondition=/bin/own"),
		"%s", told.message);
	script.active = "failed";
	script.unit_result = "exit-code";
	cr_assert_eq(perform(BLX_UNIT_START), BLX_EFAILED);
	cr_assert_not_null(strstr(told.message, "exit-code"));
}

/* systemd says so from version 250 on; of a transient one nothing may be left. */
Test(unit_bus, a_start_that_is_skipped_is_told_why, .init = begin, .fini = end)
{
	struct blx__hold_unit unit = {.manager = "", .unit = "web.service", .epoch = 5};
	struct blx__hold hold = {
		.until_ns = blx__hold_now_ns() + 60000000000, .units = &unit, .count = 1};
	struct blx__unit_setup setup = {
		.service = "web", .node = "n1", .epoch = 5, .exclusive = true};

	connect_it();
	script.result = "skipped";
	script.active = "inactive";
	script.unit_result = "exec-condition";
	script.gate = 1;
	cr_assert_eq(perform(BLX_UNIT_START), BLX_ESKIPPED);
	cr_assert_not_null(strstr(told.message, "the gate refused"), "%s", told.message);
	script.unit_result = "success"; /* it has been unloaded meanwhile */
	script.gate = 0;
	script.tried = 0;
	script.condition = false;
	cr_assert_eq(perform_with(BLX_UNIT_START, &setup, 5000), BLX_ESKIPPED);
	cr_assert_not_null(strstr(told.message, "the gate refused"), "%s", told.message);
	cr_assert_eq(units->ops->hold(units, &hold, NULL), 0);
	cr_assert_eq(perform_with(BLX_UNIT_START, &setup, 5000), BLX_ESKIPPED);
	cr_assert_not_null(strstr(told.message, "a condition"), "%s", told.message);
}

Test(unit_bus, who_never_answers_is_given_up, .init = begin, .fini = end)
{
	connect_it();
	script.silent = true;
	cr_assert_eq(perform_with(BLX_UNIT_START, NULL, 100), BLX_ETIMEOUT);
	script.silent = false;
	script.result = NULL;
	cr_assert_eq(perform_with(BLX_UNIT_START, NULL, 100), BLX_ETIMEOUT);
}

Test(unit_bus, an_answer_that_makes_no_sense_is_told_so, .init = begin, .fini = end)
{
	connect_it();
	script.garbage = true;
	cr_assert_eq(perform(BLX_UNIT_START), BLX_EPROTO);
	script.garbage = false;
	script.bad_read = true;
	cr_assert_eq(perform(BLX_UNIT_START), BLX_EPROTO);
}

Test(unit_bus, a_bus_that_goes_in_the_middle_is_told_and_comes_back, .init = begin, .fini = end)
{
	connect_it();
	script.hang_up = true;
	cr_assert_eq(perform(BLX_UNIT_START), BLX_ECONNECT);
	script.hang_up = false;
	seen.active = BLX_UNIT_LOST;
	while (seen.active != BLX_UNIT_ACTIVE) {
		run_loop(); /* lost was told, and then what it is */
	}
	cr_assert_geq(seen_count, 3);
	cr_assert_eq(perform(BLX_UNIT_START), 0);
}

Test(unit_bus, names_that_are_none_are_refused, .init = begin, .fini = end)
{
	static const char *const names[] = {
		"", "web", ".service", "../../x.service", "a;b.service", "a b.service", "web.exe"};
	static struct blx__unit_watch other;
	size_t i;

	other = watch;
	for (i = 0; i < sizeof names / sizeof names[0]; i++) {
		other.unit = names[i];
		cr_assert_eq(units->ops->watch(units, &other, NULL), BLX_EINVAL, "%s", names[i]);
	}
	other.unit = "microvm@web.service";
	cr_assert_eq(units->ops->watch(units, &other, NULL), 0);
}

/* ---- who is on the other side --------------------------------------------------- */

/* A field of the head of a message: its code, its type, a text. */
static size_t put_field(uint8_t *to, size_t at, uint8_t code, char type, const char *text)
{
	uint32_t len = (uint32_t)strlen(text);

	at = (at + 7) / 8 * 8;
	to[at] = code;
	to[at + 1] = 1;
	to[at + 2] = (uint8_t)type;
	memcpy(to + at + 4, &len, sizeof len);
	memcpy(to + at + 8, text, len + 1);
	return at + 8 + len + 1;
}

/* A signal that says nothing, as bytes: thousands of them are sent by one call. */
static size_t make_signal(uint8_t *to)
{
	static const uint8_t head[] = {'l', 4, 1, 1, 0, 0, 0, 0, 9, 0, 0, 0};
	size_t at;
	uint32_t len;

	memcpy(to, head, sizeof head);
	at = put_field(to, 16, 1, 'o', "/a");
	at = put_field(to, at, 2, 's', "a.b");
	at = put_field(to, at, 3, 's', "c");
	len = (uint32_t)at - 16;
	memcpy(to + 12, &len, sizeof len);
	return (at + 7) / 8 * 8;
}

static void *flood(void *data)
{
	static uint8_t signals[1 << 20];
	size_t one = make_signal(signals);
	size_t len = sizeof signals / one * one;
	size_t at = 0;
	ssize_t n;

	for (at = one; at < len; at += one) {
		memcpy(signals + at, signals, one);
	}
	at = 0;
	while (!atomic_load(&ending)) {
		struct pollfd out = {.fd = *(int *)data, .events = POLLOUT};

		(void)poll(&out, 1, 1000);
		n = send(out.fd, signals + at, len - at, MSG_NOSIGNAL);
		if (n < 0 && errno != EAGAIN) {
			break;
		}
		at = (at + (n > 0 ? (size_t)n : 0)) % len;
	}
	return NULL;
}

static void on_tick(struct blx__timer *timer)
{
	if (++*(int *)timer->data == 20) {
		blx__uv_env_stop(env);
	} else {
		(void)blx__timer_start_ms(env, timer, 10);
	}
}

Test(unit_bus, who_never_stops_sending_does_not_keep_the_loop, .init = begin, .fini = end,
	.timeout = 60)
{
	struct blx__timer timer;
	pthread_t sender;
	int ticks = 0;
	int fd;

	connect_it();
	/* A descriptor of the sender's own: the peer closes its one when it likes. */
	fd = fcntl(atomic_load(&served), F_DUPFD_CLOEXEC, 0);
	cr_assert_geq(fd, 0);
	cr_assert_eq(pthread_create(&sender, NULL, flood, &fd), 0);
	blx__timer_init(&timer, on_tick, &ticks);
	cr_assert_eq(blx__timer_start_ms(env, &timer, 100), 0);
	run_loop();
	cr_assert_eq(ticks, 20);
	atomic_store(&ending, true);
	cr_assert_eq(pthread_join(sender, NULL), 0);
	cr_assert_eq(close(fd), 0);
}

Test(unit_bus, managers_are_counted_and_left, .init = begin, .fini = end)
{
	static struct blx__unit_watch watches[65];
	static char names[65][32];
	int i;

	for (i = 0; i < 65; i++) {
		(void)snprintf(names[i], sizeof names[i], "user:%d", 4000000 + i);
		watches[i] = watch;
		watches[i].manager = names[i];
		blx_error_init(&told);
		cr_assert_eq(units->ops->watch(units, &watches[i], &told), i < 63 ? 0 : BLX_EBUSY,
			"%d: %s", i, told.message);
	}
	units->ops->unwatch(units, &watches[0]);
	cr_assert_eq(units->ops->watch(units, &watches[63], &told), 0);
	cr_assert_eq(units->ops->watch(units, &watches[64], &told), BLX_EBUSY);
	watches[64].manager = "user:+1";
	cr_assert_eq(units->ops->watch(units, &watches[64], &told), BLX_EINVAL);
	watches[64].manager = "user:4000001";
	cr_assert_eq(units->ops->watch(units, &watches[64], &told), 0);
}

/* ---- exclusive ones ------------------------------------------------------------- */

Test(unit_bus, an_exclusive_one_is_bound_and_gated_once, .init = begin, .fini = end)
{
	struct blx__unit_setup setup = {.service = "web",
		.node = "n1",
		.epoch = 5,
		.stop_timeout_ms = 700,
		.exclusive = true};

	connect_it();
	cr_assert_eq(perform_with(BLX_UNIT_START, &setup, 5000), 0, "%s", told.message);
	cr_assert_not_null(strstr(drop_in(), "BindsTo=blixard-guard.service"));
	cr_assert_not_null(strstr(drop_in(), "ExecCondition=\"+:/nonexistent/blixard\" gate"));
	cr_assert_not_null(strstr(drop_in(), "TimeoutStopSec=700ms"));
	cr_assert_eq(atomic_load(&reloads), 1);
	cr_assert_eq(atomic_load(&guards), 1);
	cr_assert_eq(perform_with(BLX_UNIT_START, &setup, 5000), 0);
	cr_assert_eq(atomic_load(&reloads), 1, "it is as it is to be");
}

/* A '%' would be a specifier, and the line with it dropped; the file of the token is a pattern. */
Test(unit_bus, a_drop_in_means_the_paths_that_were_given, .init = begin_oddly, .fini = end)
{
	struct blx__unit_setup setup = {.service = "web",
		.node = "n1",
		.epoch = 5,
		.stop_timeout_ms = 700,
		.exclusive = true};
	char line[512];

	connect_it();
	cr_assert_eq(perform_with(BLX_UNIT_START, &setup, 5000), 0, "%s", told.message);
	(void)snprintf(line, sizeof line,
		"\nExecCondition=\"+:/usr/my bin/100%%%%/$x/blixard\" gate --run-dir "
		"\"%s/50%%%%n \\\"a\\\\b$HOME*[c]'\" %%n\n",
		dir);
	cr_assert_not_null(strstr(drop_in(), line), "%s: %s", line, drop_in());
	(void)snprintf(line, sizeof line,
		"\nEnvironmentFile=-%s/50%%%%n \"a\\\\b$HOME\\*\\[c]'/env/web.service\n", dir);
	cr_assert_not_null(strstr(drop_in(), line), "%s: %s", line, drop_in());
}

/* A directory that nobody reads would be made, and the unit not gated. */
static int create_with(const char *run_dir, const char *guard)
{
	struct blx__units_opts opts = {
		.address = address, .run_dir = run_dir, .guard_command = guard};
	struct blx__units *other;

	blx_error_init(&told);
	return blx__units_create(env, &opts, &other, &told);
}

Test(unit_bus, paths_that_no_drop_in_can_have_are_refused, .init = begin, .fini = end)
{
	char path[SCRATCH_SIZE + 32];

	cr_assert_eq(create_with("run", NULL), BLX_EINVAL);
	cr_assert_eq(create_with("", NULL), BLX_EINVAL);
	(void)snprintf(path, sizeof path, "%s/a\n[Service]", dir);
	cr_assert_eq(create_with(path, NULL), BLX_EINVAL);
	(void)snprintf(path, sizeof path, "%s/\xff", dir);
	cr_assert_eq(create_with(path, NULL), BLX_EINVAL);
	cr_assert_eq(create_with(dir, "blixard"), BLX_EINVAL);
	cr_assert_eq(create_with(dir, "/usr/bin/bli\nxard"), BLX_EINVAL);
	cr_assert_eq(create_with(dir, "/usr/bin/\"blixard\""), BLX_EINVAL);
	cr_assert_not_null(strstr(told.message, "guard command"));
}

/* One host has units of one name in several managers, and each service its own token. */
Test(unit_bus, tokens_of_units_of_one_name_are_apart, .init = begin, .fini = end)
{
	struct blx__hold_unit both[] = {{.manager = "system", .unit = "web.service", .epoch = 12},
		{.manager = "user:65534", .unit = "web.service", .epoch = 7}};
	struct blx__hold hold = {
		.until_ns = blx__hold_now_ns() + 1000000000, .units = both, .count = 2};
	char path[SCRATCH_SIZE + 64];
	char *text;
	uint64_t epoch = 0;

	cr_assert_eq(units->ops->hold(units, &hold, &told), 0, "%s", told.message);
	(void)snprintf(path, sizeof path, "%s/env/web.service", dir);
	text = blx__file_read(path, 0, 100);
	cr_assert_str_eq(text, "BLIXARD_EPOCH=12\n");
	blx__free(text);
	(void)snprintf(path, sizeof path, "%s/env/user:65534/web.service", dir);
	text = blx__file_read(path, 0, 100);
	cr_assert_str_eq(text, "BLIXARD_EPOCH=7\n");
	blx__free(text);
	cr_assert(blx__hold_has(dir, "", "web.service", &epoch) && epoch == 12);
	cr_assert(blx__hold_has(dir, "user:65534", "web.service", &epoch) && epoch == 7);
}

Test(unit_bus, a_name_that_is_none_is_not_held, .init = begin, .fini = end)
{
	static const char *const names[][2] = {{"", "../../victim"}, {"", "a\n99 - sshd.service"},
		{"user:+1", "a.service"}, {"x\n", "a.service"}, {"../..", "a.service"}};
	size_t i;

	for (i = 0; i < sizeof names / sizeof names[0]; i++) {
		struct blx__hold_unit unit = {
			.manager = names[i][0], .unit = names[i][1], .epoch = 1};
		struct blx__hold hold = {
			.until_ns = blx__hold_now_ns() + 1000000000, .units = &unit, .count = 1};

		cr_assert_eq(units->ops->hold(units, &hold, NULL), BLX_EINVAL);
		cr_assert_eq(blx__hold_until(dir), 0);
	}
}

Test(unit_bus, what_starts_before_have_left_is_cleared_first, .init = begin, .fini = end)
{
	struct blx__unit_setup setup = {.service = "web", .node = "n1", .epoch = 5};

	connect_it();
	script.triggers = true;
	cr_assert_eq(perform_with(BLX_UNIT_START, &setup, 5000), 0, "%s", told.message);
	cr_assert_str_eq(noted,
		"ResetFailedUnit web.service;ResetFailedUnit web.socket;StartUnit web.socket;"
		"ResetFailedUnit web.timer;StartUnit web.service;");
	noted[0] = '\0';
	cr_assert_eq(perform(BLX_UNIT_START), 0); /* of no cluster's concern */
	cr_assert_str_eq(noted, "StartUnit web.service;");
}

/* As a command of the unit it would not find what it reads. */
Test(unit_bus, one_with_files_of_its_own_has_the_gate_outside, .init = begin, .fini = end)
{
	struct blx__unit_setup setup = {
		.service = "web", .node = "n1", .epoch = 5, .exclusive = true};
	struct blx__unit_watch gated = {
		.manager = "", .unit = "web.service", .changed = on_changed, .gated = true};
	char path[256];

	connect_it();
	(void)snprintf(path, sizeof path, "%s/units/blixard-gate@.service", dir);
	script.walled = true;
	cr_assert_eq(perform_with(BLX_UNIT_START, &setup, 5000), 0, "%s", told.message);
	cr_assert_null(strstr(drop_in(), "ExecCondition="), "%s", drop_in());
	cr_assert_not_null(strstr(drop_in(), "\nRequires=blixard-gate@%n.service\n"));
	cr_assert_eq(access(path, F_OK), 0);
	script.walled = false;
	cr_assert_eq(units->ops->watch(units, &gated, NULL), 0);
	run_loop();
	cr_assert_not_null(strstr(drop_in(), "ExecCondition="), "%s", drop_in());
	units->ops->unwatch(units, &gated);
	script.walled = true;
	cr_assert_eq(units->ops->watch(units, &gated, NULL), 0);
	run_loop();
	cr_assert_not_null(strstr(drop_in(), "\nRequires=blixard-gate@%n.service\n"));
	units->ops->unwatch(units, &gated);
}

Test(unit_bus, no_exit_code_of_the_gate_counts_as_success, .init = begin, .fini = end)
{
	static const int codes[] = {143, 1, 127, 203, 255};
	struct blx__unit_setup setup = {
		.service = "web", .node = "n1", .epoch = 5, .exclusive = true};

	connect_it();
	for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
		script.success = codes[i];
		cr_assert_eq(perform_with(BLX_UNIT_START, &setup, 5000), 0, "%s", told.message);
		cr_assert_eq(strstr(drop_in(), "ExecCondition=") == NULL, i > 0, "%d", codes[i]);
	}
}

/* The hold may lose a unit just after its start, while the watch has not read it again. */
Test(unit_bus, one_that_has_just_started_stays_on_the_fence_list, .init = begin, .fini = end)
{
	struct blx__unit_setup setup = {.service = "web",
		.node = "n1",
		.epoch = 5,
		.stop_timeout_ms = 700,
		.exclusive = true};
	struct blx__unit_watch command = {.manager = "",
		.unit = "web.service",
		.program = "/bin/sh",
		.exclusive = true,
		.stop_timeout_ms = 700,
		.changed = on_changed};
	char list[256];
	uint64_t stop_ns;

	script.active = "inactive";
	cr_assert_eq(units->ops->watch(units, &command, NULL), 0);
	run_loop();
	script.active = "active";
	cr_assert_eq(perform_with(BLX_UNIT_START, &setup, 5000), 0, "%s", told.message);
	units->ops->unwatch(units, &command);
	cr_assert(blx__fence_list_dir(run, "system", list, sizeof list));
	cr_assert(blx__fence_list_get(list, "web.service", &stop_ns));
}

/* systemd would say that it has stopped while a part of it runs. */
Test(unit_bus, one_that_leaves_processes_behind_does_not_any_more, .init = begin, .fini = end)
{
	static const char *const modes[] = {"control-group", "mixed", "process", "none"};
	struct blx__unit_setup setup = {
		.service = "web", .node = "n1", .epoch = 5, .exclusive = true};
	char path[256];
	size_t i;

	connect_it();
	(void)snprintf(path, sizeof path, "%s/units/web.service.d/zz-blixard-kill.conf", dir);
	for (i = 0; i < sizeof modes / sizeof modes[0]; i++) {
		script.kill_mode = modes[i];
		cr_assert_eq(perform_with(BLX_UNIT_START, &setup, 5000), 0, "%s", told.message);
		cr_assert_eq(access(path, F_OK) == 0, i >= 2, "%s", modes[i]);
		(void)unlink(path);
	}
}

Test(unit_bus, one_under_another_name_is_not_started, .init = begin, .fini = end)
{
	struct blx__unit_setup setup = {.service = "www", .node = "n1", .epoch = 5};

	connect_it();
	script.id = "httpd.service";
	cr_assert_eq(perform_with(BLX_UNIT_START, &setup, 5000), BLX_EINVAL);
	cr_assert_not_null(strstr(told.message, "another name of httpd.service"));
	cr_assert_null(strstr(noted, "StartUnit"));
}

Test(unit_bus, what_is_no_service_cannot_be_exclusive, .init = begin, .fini = end)
{
	static struct blx__unit_watch timer = {
		.manager = "", .unit = "web.timer", .changed = on_changed, .gated = true};
	char path[256];

	connect_it();
	cr_assert_eq(units->ops->watch(units, &timer, NULL), 0);
	(void)snprintf(path, sizeof path, "%s/units/web.timer.d", dir);
	cr_assert_neq(access(path, F_OK), 0);
}

Test(unit_bus, a_watch_has_the_digest_of_the_last_start_until_a_stop, .init = begin, .fini = end)
{
	struct blx__unit_setup setup = {
		.service = "web.1", .node = "n1", .copy_digest = UINT64_C(1) << 51};

	connect_it();
	for (int i = 0; i < 2; i++) {
		cr_assert_eq(i == 0 ? perform_with(BLX_UNIT_START, &setup, 5000)
				    : perform(BLX_UNIT_STOP),
			0);
		units->ops->unwatch(units, &watch);
		connect_it();
		cr_assert_eq(watch.copy_digest, i == 0 ? setup.copy_digest : 0);
	}
}

Test(unit_bus, what_is_held_has_its_token_in_its_environment, .init = begin, .fini = end)
{
	struct blx__hold_unit unit = {.manager = "", .unit = "web.service", .epoch = 12};
	struct blx__hold hold = {
		.until_ns = blx__hold_now_ns() + 1000000000, .units = &unit, .count = 1};
	char path[256];
	char text[64] = "";
	uint64_t epoch = 0;
	FILE *file;

	cr_assert_eq(units->ops->hold(units, &hold, NULL), 0);
	(void)snprintf(path, sizeof path, "%s/env/web.service", dir);
	file = fopen(path, "re");
	cr_assert_not_null(file);
	(void)!fread(text, 1, sizeof text - 1, file);
	(void)fclose(file);
	cr_assert_str_eq(text, "BLIXARD_EPOCH=12\n");
	cr_assert(blx__hold_has(dir, "", "web.service", &epoch));
	cr_assert_eq(epoch, 12);
}
