/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of a command's unit, against a peer that plays systemd with a table of units. */
#include "core/os/text_file.h"
#include "core/os/uv_env.h"
#include "support/scratch.h"
#include "support/test.h"
#include "core/base/mem.h"
#include "systemd/units/data_gate.h"
#include "systemd/units/parts/list.h"
#include "systemd/units/start_permit.h"
#include "systemd/units/stay.h"
#include "systemd/units/guard/mounts.h"

#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define DB  "db.service"
#define JOB BLX__SD_PATH "/job/1"

struct unit {
	const char *name;
	bool is_installed;
	bool is_active;
	bool is_gated;   /* by the last reload */
	bool is_of_host; /* local-fs.target wants it */
	bool is_early;
	bool fails; /* its jobs do */
};

/* The test has the lock unless it runs the loop. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct unit db = {.name = DB};
static struct unit role = {.name = "role.service", .is_installed = true};
static struct unit mount = {.name = "srv-my\\x2ddb.mount", .is_installed = true};
static struct unit *const table[] = {&db, &role, &mount};
static char jobs[512];

static char dir[SCRATCH_SIZE];
static char unit_dir[SCRATCH_SIZE + 16];
static int listener;
static pthread_t thread;
static struct blx__env *env;
static struct blx__units *units;
static blx_error told;
static blx_unit_status seen;
static struct blx__unit_watch watch;

static const struct blx__unit_parts with_data = {
	.data_kind = BLX__DATA_LOCAL, .data_path = "/srv/my-db/main"};

/* Returns "" if the file is missing. */
static const char *file_of(const char *unit, const char *name)
{
	static char text[2048];
	char path[512];

	(void)snprintf(path, sizeof path, "%s/%s.d/%s", unit_dir, unit, name);
	blx__kernel_file_read(path, text, sizeof text);
	return text;
}

static const char *gate_of(const struct unit *unit)
{
	char name[BLX__PART_DROP_IN_SIZE];

	blx__part_drop_in_name(DB, name);
	return file_of(unit->name, name);
}

/* ---- the peer ------------------------------------------------------------------- */

static struct unit *unit_find(const char *name)
{
	static struct unit none;

	for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
		if (strcmp(table[i]->name, name) == 0) {
			return table[i];
		}
	}
	none = (struct unit){.name = ""};
	return &none;
}

static int reply_properties(sd_bus_message *m)
{
	const struct unit *unit;
	char *name = NULL;

	(void)sd_bus_path_decode(sd_bus_message_get_path(m), BLX__SD_PATH "/unit", &name);
	unit = unit_find(name);
	free(name);
	return sd_bus_reply_method_return(m, "a{sv}", 7, "LoadState", "s",
		unit->is_installed ? "loaded" : "not-found", "ActiveState", "s",
		unit->is_active ? "active" : "inactive", "FragmentPath", "s", "/file", "WantedBy",
		"as", 1, unit->is_of_host ? "local-fs.target" : "other.service", "Before", "as", 1,
		unit->is_early ? "local-fs.target" : "umount.target", "StopPropagatedFrom", "as", 1,
		unit->is_gated ? BLX__GUARD_UNIT : "other.service", "Conditions", "a(sbbsi)", 1,
		"ConditionPathExists", 0, 0, unit->is_gated ? "/run/parts-permits/" DB : "/x", 0);
}

static int reply_job(sd_bus_message *m, bool starts)
{
	size_t len = strlen(jobs);
	const char *name = "";
	struct unit *unit;

	(void)sd_bus_message_read(m, "s", &name);
	unit = unit_find(name);
	if (unit == &db && !starts && !db.is_active) {
		return sd_bus_reply_method_errorf(m, BLX__SD_DEST ".NoSuchUnit", "not loaded");
	}
	if (unit->name[0] != '\0') {
		(void)snprintf(jobs + len, sizeof jobs - len, "%c%.3s ", starts ? '+' : '-', name);
	}
	unit->is_active = unit->fails ? unit->is_active : starts;
	(void)sd_bus_reply_method_return(m, "o", JOB);
	return sd_bus_emit_signal(sd_bus_message_get_bus(m), BLX__SD_PATH, BLX__SD_MANAGER,
		"JobRemoved", "uoss", 1U, JOB, name, unit->fails ? "failed" : "done");
}

static int on_message(sd_bus_message *m, void *data, sd_bus_error *error)
{
	const char *member = sd_bus_message_get_member(m);

	if (!sd_bus_message_is_method_call(m, NULL, NULL)) {
		return 0;
	}
	(void)pthread_mutex_lock(&lock);
	for (size_t i = 0; strcmp(member, "Reload") == 0 && i < sizeof table / sizeof table[0];
		i++) {
		table[i]->is_gated = gate_of(table[i])[0] != '\0';
	}
	if (strcmp(member, "GetAll") == 0) {
		(void)reply_properties(m);
	} else if (strncmp(member, "Start", strlen("Start")) == 0 ||
		   strcmp(member, "StopUnit") == 0) {
		(void)reply_job(m, strcmp(member, "StopUnit") != 0);
	} else {
		(void)sd_bus_reply_method_return(m, "");
	}
	(void)pthread_mutex_unlock(&lock);
	return 1;
}

/* Ends with the connection. */
static void *peer(void *data)
{
	int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	sd_bus *bus = NULL;
	int rv = fd >= 0 ? sd_bus_new(&bus) : -1;

	rv = rv < 0 ? rv : sd_bus_set_fd(bus, fd, fd);
	rv = rv < 0 ? rv : sd_bus_set_server(bus, 1, (sd_id128_t){.bytes = {1}});
	rv = rv < 0 ? rv : sd_bus_set_anonymous(bus, 1);
	rv = rv < 0 ? rv : sd_bus_add_filter(bus, NULL, on_message, NULL);
	rv = rv < 0 ? rv : sd_bus_start(bus);
	while (rv >= 0) {
		rv = sd_bus_process(bus, NULL);
		rv = rv == 0 ? sd_bus_wait(bus, UINT64_MAX) : rv;
	}
	(void)sd_bus_close_unref(bus);
	return NULL;
}

/* ---- the client ----------------------------------------------------------------- */

static void run_loop(void)
{
	(void)pthread_mutex_unlock(&lock);
	blx__uv_env_run(env);
	(void)pthread_mutex_lock(&lock);
}

static void on_changed(struct blx__unit_watch *one, const blx_unit_status *status)
{
	seen = *status;
	blx__uv_env_stop(env);
}

/* A new watch, until it has the state. */
static void watch_begin(struct blx__unit_parts parts, bool is_gated)
{
	units->ops->unwatch(units, &watch);
	watch = (struct blx__unit_watch){.manager = "",
		.unit = DB,
		.program = "/bin/sh",
		.parts = parts,
		.gated = is_gated,
		.exclusive = true,
		.stop_timeout_ms = 1000,
		.changed = on_changed};
	cr_assert_eq(units->ops->watch(units, &watch, NULL), 0);
	for (seen.active = BLX_UNIT_LOST; seen.active == BLX_UNIT_LOST;) {
		run_loop();
	}
}

static void watch_until_gated(struct blx__unit_parts parts)
{
	watch_begin(parts, true);
	while (watch.is_gate_pending) {
		run_loop();
	}
}

static void hold(bool has_unit)
{
	struct blx__hold_unit unit = {.manager = "", .unit = DB, .epoch = 7};
	struct blx__hold all = {.until_ns = blx__mono_ns(env) + UINT64_C(600000000000),
		.units = &unit,
		.count = has_unit};

	cr_assert_eq(units->ops->hold(units, &all, NULL), 0);
}

static void on_done(struct blx__unit_call *call, const blx_error *error)
{
	told = *error;
	blx__uv_env_stop(env);
}

static int perform(int verb)
{
	static const char *const argv[] = {"/bin/sh", NULL};
	struct blx__unit_setup setup = {.service = "db",
		.node = "n1",
		.epoch = 7,
		.argv = argv,
		.stop_timeout_ms = 1000,
		.exclusive = true,
		.parts = with_data};
	struct blx__unit_call call = {.verb = verb,
		.manager = "",
		.unit = DB,
		.setup = verb == BLX_UNIT_START || verb == BLX__UNIT_PREPARE ? &setup : NULL,
		.timeout_ms = 60000,
		.done = on_done};

	units->ops->unwatch(units, &watch);
	jobs[0] = '\0';
	units->ops->call(units, &call);
	while (call.impl != NULL) {
		run_loop();
	}
	return told.code;
}

static bool has_permit(enum blx__permit permit)
{
	return blx__permit_exists(dir, permit, DB);
}

static void begin(void)
{
	struct sockaddr_un at = {.sun_family = AF_UNIX};
	char address[sizeof at.sun_path + 32];
	struct blx__units_opts opts = {.address = address,
		.run_dir = dir,
		.unit_dir = unit_dir,
		.guard_command = "/bin/true"};

	(void)signal(SIGPIPE, SIG_IGN);
	(void)pthread_mutex_lock(&lock);
	scratch_make(dir);
	(void)snprintf(unit_dir, sizeof unit_dir, "%s/units", dir);
	(void)snprintf(at.sun_path, sizeof at.sun_path, "%.90s/bus", dir);
	(void)snprintf(address, sizeof address, "direct:unix:path=%s", at.sun_path);
	listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	cr_assert_eq(bind(listener, (struct sockaddr *)&at, sizeof at), 0);
	cr_assert_eq(listen(listener, 1), 0);
	cr_assert_eq(pthread_create(&thread, NULL, peer, NULL), 0);
	cr_assert_eq(blx__uv_env_create(&env, NULL), 0);
	cr_assert_eq(blx__units_create(env, &opts, &units, NULL), 0);
	watch_begin((struct blx__unit_parts){.count = 0}, false);
	hold(true);
}

static void on_closed(void *data)
{
	*(bool *)data = true;
	blx__uv_env_stop(env);
}

static void end(void)
{
	bool is_closed = false;

	units->ops->close(units, on_closed, &is_closed);
	while (!is_closed) {
		run_loop();
	}
	blx__units_destroy(units);
	blx__uv_env_destroy(env);
	(void)pthread_mutex_unlock(&lock);
	(void)pthread_join(thread, NULL);
	(void)close(listener);
	scratch_remove(dir);
}

/* ---- operations ----------------------------------------------------------------- */

Test(parts, the_data_is_between_the_parts_and_the_unit, .init = begin, .fini = end)
{
	cr_assert_eq(perform(BLX__UNIT_PREPARE), 0, "%s", told.message);
	cr_assert_str_eq(jobs, "+srv ");
	cr_assert(mount.is_gated && has_permit(BLX__PERMIT_PARTS) && !has_permit(BLX__PERMIT_DATA));
	cr_assert_not_null(strstr(file_of(DB, BLX__PARTS_DROP_IN), "/data-permits/" DB "\n"));
	cr_assert_not_null(
		strstr(file_of(DB, BLX__PARTS_DROP_IN), "BindsTo=srv-my\\x2ddb.mount\n"));

	cr_assert_eq(perform(BLX_UNIT_START), 0, "%s", told.message);
	cr_assert_str_eq(jobs, "+db. ");
	cr_assert(has_permit(BLX__PERMIT_DATA));

	cr_assert_eq(perform(BLX__UNIT_HALT), 0, "%s", told.message);
	cr_assert_str_eq(jobs, "-db. ");
	cr_assert(has_permit(BLX__PERMIT_PARTS) && !has_permit(BLX__PERMIT_DATA));

	cr_assert_eq(perform(BLX_UNIT_STOP), 0, "%s", told.message);
	cr_assert_str_eq(jobs, "-srv ");
	cr_assert_not(has_permit(BLX__PERMIT_PARTS));
}

Test(parts, a_mount_of_the_host_is_no_part, .init = begin, .fini = end)
{
	mount.is_of_host = mount.is_active = true;

	cr_assert_eq(perform(BLX_UNIT_START), 0, "%s", told.message);
	cr_assert_eq(perform(BLX_UNIT_STOP), 0, "%s", told.message);
	cr_assert(mount.is_active && !mount.is_gated);
}

Test(parts, nothing_starts_without_the_hold, .init = begin, .fini = end)
{
	hold(false);

	cr_assert_eq(perform(BLX__UNIT_PREPARE), BLX_ESKIPPED);
	cr_assert(jobs[0] == '\0' && !has_permit(BLX__PERMIT_PARTS));
}

Test(parts, a_part_that_fails_is_named, .init = begin, .fini = end)
{
	mount.fails = true;

	cr_assert_eq(perform(BLX_UNIT_START), BLX_EDEPENDENCY);
	cr_assert_str_eq(jobs, "+srv ");
	cr_assert_not_null(strstr(told.message, mount.name));
	cr_assert_not(has_permit(BLX__PERMIT_DATA));
}

Test(parts, a_busy_mount_keeps_the_unit_from_being_down, .init = begin, .fini = end)
{
	cr_assert_eq(perform(BLX_UNIT_START), 0, "%s", told.message);
	mount.fails = true;
	hold(false);
	cr_assert(!has_permit(BLX__PERMIT_PARTS) && !has_permit(BLX__PERMIT_DATA));

	cr_assert_eq(perform(BLX_UNIT_STOP), BLX_EFAILED);
	cr_assert_not_null(strstr(told.message, "is still mounted"));
	watch_begin((struct blx__unit_parts){.count = 0}, false); /* as of a removed service */
	cr_assert_eq(seen.active, BLX_UNIT_DEACTIVATING);

	mount.fails = false;
	cr_assert_eq(perform(BLX_UNIT_KILL), 0, "%s", told.message);
	watch_begin(with_data, false);
	cr_assert_eq(seen.active, BLX_UNIT_INACTIVE);
}

Test(parts, the_end_of_the_guard_revokes_the_permits_unless_it_stays, .init = begin, .fini = end)
{
	cr_assert_eq(perform(BLX_UNIT_START), 0, "%s", told.message);
	cr_assert_eq(blx__stay_set(dir, "", DB, 7, NULL), 0);
	blx__permits_lapse(dir);
	cr_assert(has_permit(BLX__PERMIT_PARTS) && has_permit(BLX__PERMIT_DATA));

	cr_assert_eq(blx__stay_set(dir, "", DB, 0, NULL), 0);
	blx__permits_lapse(dir);
	cr_assert(!has_permit(BLX__PERMIT_PARTS) && !has_permit(BLX__PERMIT_DATA));
}

/* systemd 254 and later test no condition at an automatic restart. */
Test(parts, the_gate_admits_no_unit_with_data_unchecked, .init = begin, .fini = end)
{
	blx_error error = BLX_ERROR_INIT;
	char path[BLX__START_PERMIT_PATH_SIZE];
	BLX__CLEANUP_FREE char *permit = NULL;

	cr_assert_eq(blx__data_gate_check(dir, DB, NULL), 0);
	units->ops->unwatch(units, &watch);
	watch_until_gated(with_data);
	cr_assert_eq(blx__data_gate_check(dir, DB, &error), BLX_EPERM);
	cr_assert_not_null(strstr(error.message, "must check its data first"), "%s", error.message);

	cr_assert_eq(perform(BLX_UNIT_START), 0, "%s", told.message);
	blx__permit_path(dir, BLX__PERMIT_DATA, DB, path);
	permit = blx__file_read(path, 0, sizeof path);
	cr_assert_not_null(strstr(permit, with_data.data_path));

	cr_assert_eq(perform(BLX_UNIT_STOP), 0, "%s", told.message);
	units->ops->unwatch(units, &watch);
	watch_until_gated((struct blx__unit_parts){.count = 0});
	cr_assert_eq(blx__data_gate_check(dir, DB, NULL), 0);
}

/* ---- gates ---------------------------------------------------------------------- */

static bool is_listed(const struct unit *unit)
{
	char path[SCRATCH_SIZE + 64];
	struct stat link;

	(void)snprintf(path, sizeof path, "%s/fence/system/%s", dir, unit->name);
	return lstat(path, &link) == 0;
}

Test(parts, a_former_part_keeps_its_gate_until_it_is_down, .init = begin, .fini = end)
{
	struct blx__unit_parts both = {.units = {role.name, mount.name}, .count = 2};
	struct blx__unit_parts one = {.units = {mount.name}, .count = 1};

	hold(false);
	watch_until_gated(both);
	cr_assert(role.is_gated && mount.is_gated && is_listed(&role));
	cr_assert_not_null(strstr(gate_of(&mount), "After=role.service\n"));

	role.is_active = true;
	watch_begin(one, true);
	cr_assert(watch.is_gate_pending && seen.active == BLX_UNIT_DEACTIVATING);
	cr_assert_eq(perform(BLX_UNIT_STOP), 0, "%s", told.message);
	cr_assert_str_eq(jobs, "-rol ");

	watch_until_gated(one);
	cr_assert(!role.is_gated && !is_listed(&role) && mount.is_gated);

	cr_assert_eq(perform(BLX__UNIT_RELEASE), 0, "%s", told.message);
	cr_assert(!mount.is_gated && file_of(DB, BLX__PARTS_INDEX)[0] == '\0');
}

Test(parts, an_order_that_would_be_a_cycle_is_reported, .init = begin, .fini = end)
{
	mount.is_early = true;
	watch_until_gated((struct blx__unit_parts){.units = {role.name, mount.name}, .count = 2});

	cr_assert_null(strstr(gate_of(&mount), "After="));
	cr_assert_not_null(strstr(watch.unfenceable, "add nofail"));
}

Test(parts, a_host_without_the_unit_for_drbd_lacks_it, .init = begin, .fini = end)
{
	watch_begin(
		(struct blx__unit_parts){
			.data_kind = BLX__DATA_DRBD, .data_path = "/db", .drbd = "r0"},
		false);

	cr_assert_neq(watch.lacks & BLX__UNIT_LACKS_PART, 0);
	cr_assert_str_eq(watch.lack_text, "blixard-drbd@r0.service is not installed");
}

/* By systemd-escape --path --suffix mount. */
Test(parts, a_path_is_escaped_as_by_systemd)
{
	static const char path[] = "/.a/b.c/d e-\xc3\xa4_:";
	char long_path[300];
	char name[BLX_UNIT_NAME_SIZE];

	cr_assert(blx__mount_unit_of(path, strlen(path), name));
	cr_assert_str_eq(name, "\\x2ea-b.c-d\\x20e\\x2d\\xc3\\xa4_:.mount");
	memset(long_path, '-', sizeof long_path);
	long_path[0] = '/';
	cr_assert_not(blx__mount_unit_of(long_path, sizeof long_path, name));
}
