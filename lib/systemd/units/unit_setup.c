/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/launcher.h"
#include "core/os/fd.h"
#include "store/record/service/run_user.h"
#include "store/record/input/file_options.h"
#include "systemd/units/guard/limit.h"
#include "systemd/units/guard/list.h"
#include "systemd/units/guard/note.h"
#include "systemd/units/release_time.h"
#include "core/os/text_file.h"
#include "systemd/units/parts/list.h"
#include "systemd/units/start_permit.h"
#include "systemd/units/stay.h"
#include "systemd/units/unit_account.h"
#include "systemd/units/unit_command.h"
#include "systemd/units/unit_inputs.h"
#include "systemd/units/unit_prepare_stop.h"
#include "systemd/units/unit_update.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/capability.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>

#define NIXOS_PROGRAMS "/run/current-system/sw/bin"
#define TEXT_SIZE      4096

/* Interval between the attempts to start a guard that no unit needs. */
#define GUARD_OFFER_MS 5000

/* ---- the token ------------------------------------------------------------------ */

/* Units of other managers have a directory for each manager, because two units may have the
 * same name. */
static int env_write(int env_fd, const struct blx__hold_unit *unit)
{
	char text[64];
	int len = snprintf(text, sizeof text, "BLIXARD_EPOCH=%" PRIu64 "\n%s", unit->epoch,
		unit->incoming ? "BLIXARD_INCOMING=1\n" : "");
	int fd = env_fd;
	int rv = 0;

	if (unit->manager[0] != '\0') {
		fd = blx__dir_open_at(env_fd, unit->manager, true);
	}
	if (fd < 0) {
		return fd;
	}
	if (!blx__file_is_at(fd, unit->unit, text, (size_t)len)) {
		rv = blx__file_put_at(fd, unit->unit, text, (size_t)len);
	}
	if (fd != env_fd) {
		(void)close(fd);
	}
	return rv;
}

int blx__unit_env_write(const char *run_dir, const struct blx__hold *hold, blx_error *error)
{
	char path[TEXT_SIZE];
	size_t i;
	int rv = 0;
	int fd;

	(void)snprintf(path, sizeof path, "%s/env", run_dir);
	fd = blx__fd_open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC, 0);
	if (fd < 0) {
		return blx__error_set(
			error, blx__code_of_errno(errno), "open %s: %s", path, strerror(errno));
	}
	for (i = 0; rv == 0 && i < hold->count; i++) {
		rv = env_write(fd, &hold->units[i]);
		if (rv != 0) {
			rv = blx__error_set(error, blx__code_of_errno(-rv), "write %s/%s: %s", path,
				hold->units[i].unit, strerror(-rv));
		}
	}
	(void)close(fd);
	return rv;
}

/* ---- the fence list ------------------------------------------------------------- */

static const char *manager_name(const struct blx__unit_manager *manager)
{
	const char *name = manager->name[0] != '\0' ? manager->name : manager->owner->manager;

	return name != NULL ? name : "system";
}

int blx__unit_fence_set(const struct blx__unit_manager *manager, const char *unit,
	uint32_t stop_timeout_ms, blx_error *error)
{
	const char *run_dir = manager->owner->run_dir;
	char dir[TEXT_SIZE];

	return blx__fence_list_dir(run_dir, manager_name(manager), dir, sizeof dir)
		       ? blx__fence_list_set(
				 dir, unit, blx__limit_cut(dir, unit, stop_timeout_ms), error)
		       : blx__error_set(error, BLX_EINVAL, "%.200s: too long", run_dir);
}

void blx__unit_fence_clear(const struct blx__unit_manager *manager, const char *unit)
{
	char dir[TEXT_SIZE];

	if (blx__fence_list_dir(manager->owner->run_dir, manager_name(manager), dir, sizeof dir)) {
		blx__fence_list_clear(dir, unit);
	}
}

void blx__unit_limit_clear(const struct blx__unit_manager *manager, const char *unit)
{
	char dir[TEXT_SIZE];

	if (blx__fence_list_dir(manager->owner->run_dir, manager_name(manager), dir, sizeof dir)) {
		blx__limit_clear(dir, unit);
	}
}

/* A user's guard has neither a watchdog nor addresses, so that of any release will do. */
uint32_t blx__unit_limit_get(
	const struct blx__unit_manager *manager, const char *unit, uint32_t *ret_floor_ms)
{
	char dir[TEXT_SIZE];

	*ret_floor_ms = 0;
	if (manager->owner->holds_nothing || !blx__fence_list_dir(manager->owner->run_dir,
						     manager_name(manager), dir, sizeof dir)) {
		return 0;
	}
	*ret_floor_ms = strcmp(manager_name(manager), "system") == 0 ? blx__limit_floor_get(dir)
								     : BLX__LIMIT_MIN_MS;
	return blx__limit_get(dir, unit);
}

uint32_t blx__unit_limit_cut(
	const struct blx__unit_manager *manager, const char *unit, uint32_t stop_ms)
{
	char dir[TEXT_SIZE];

	return blx__fence_list_dir(manager->owner->run_dir, manager_name(manager), dir, sizeof dir)
		       ? blx__limit_cut(dir, unit, stop_ms)
		       : stop_ms;
}

int blx__unit_limit_set(
	const struct blx__unit_bus *bus, const struct blx__hold_unit *held, blx_error *error)
{
	const char *name = held->manager[0] != '\0' ? held->manager : bus->manager;
	bool is_system = name == NULL || strcmp(name, "system") == 0;
	char dir[TEXT_SIZE];
	uint32_t limit_ms;

	if (!blx__fence_list_dir(bus->run_dir, is_system ? "" : name, dir, sizeof dir)) {
		return blx__error_set(error, BLX_EINVAL, "%.200s: too long", bus->run_dir);
	}
	limit_ms = held->keeps_shorter ? blx__limit_cut(dir, held->unit, held->fence_ms)
				       : held->fence_ms;
	return blx__limit_set(dir, is_system ? bus->run_dir : NULL, held->unit, limit_ms, error);
}

/* ---- messages ------------------------------------------------------------------- */

/* Replaces control characters, because systemd stores the description in a file of lines. */
static int add_description(sd_bus_message *m, const char *description)
{
	char text[BLX_UNIT_NAME_SIZE];
	size_t i;

	(void)snprintf(text, sizeof text, "%s", description);
	for (i = 0; text[i] != '\0'; i++) {
		text[i] = (unsigned char)text[i] < ' ' || text[i] == 0x7f ? ' ' : text[i];
	}
	return sd_bus_message_append(m, "(sv)", "Description", "s", text);
}

static int begin(sd_bus *bus, const char *unit, const char *description, const char *collect,
	sd_bus_message **m)
{
	int rv = sd_bus_message_new_method_call(
		bus, m, BLX__SD_DEST, BLX__SD_PATH, BLX__SD_MANAGER, "StartTransientUnit");

	rv = rv < 0 ? rv : sd_bus_message_append(*m, "ss", unit, "replace");
	rv = rv < 0 ? rv : sd_bus_message_open_container(*m, 'a', "(sv)");
	rv = rv < 0 ? rv : add_description(*m, description);
	return rv < 0 ? rv : sd_bus_message_append(*m, "(sv)", "CollectMode", "s", collect);
}

static sd_bus_message *end(sd_bus_message *m, int rv)
{
	rv = rv < 0 ? rv : sd_bus_message_close_container(m);
	rv = rv < 0 ? rv : sd_bus_message_append(m, "a(sa(sv))", 0);
	return rv < 0 ? sd_bus_message_unref(m) : m;
}

sd_bus_message *blx__unit_guard_message(struct blx__unit_manager *manager, sd_bus *bus)
{
	const struct blx__unit_bus *owner = manager->owner;
	const char *argv[] = {owner->guard_command, "guard", "--run-dir", owner->run_dir, NULL};
	const char *last[] = {owner->guard_command, "guard", "--kill", "--run-dir", owner->run_dir,
		"--manager", manager_name(manager), NULL};
	sd_bus_message *m = NULL;
	int rv = begin(bus, BLX__GUARD_UNIT, "Ends when the lease of this host does",
		"inactive-or-failed", &m);

	PRE(manager->owner->guard_command != NULL);

	rv = rv < 0 ? rv : blx__unit_exec_append(m, "ExecStart", argv);
	rv = rv < 0 ? rv : blx__unit_exec_append(m, "ExecStopPost", last);
	rv = rv < 0 ? rv : sd_bus_message_append(m, "(sv)", "Type", "s", "notify");
	rv = rv < 0 ? rv : sd_bus_message_append(m, "(sv)", "NotifyAccess", "s", "main");
	rv = rv < 0 ? rv
		    : sd_bus_message_append(m, "(sv)", "WatchdogUSec", "t", (uint64_t)60000000);
	/* The killer must survive this signal. systemd sends SIGCONT after it. */
	rv = rv < 0 ? rv : sd_bus_message_append(m, "(sv)", "WatchdogSignal", "i", SIGTERM);
	/* A restart, as by needrestart, would restart every bound unit. */
	rv = rv < 0 ? rv : sd_bus_message_append(m, "(sv)", "RefuseManualStop", "b", 1);
	rv = rv < 0 ? rv : sd_bus_message_append(m, "(sv)", "LimitMEMLOCK", "t", UINT64_MAX);
	/* The killer and the last command end by themselves when all bound units are down. */
	rv = rv < 0 ? rv : sd_bus_message_append(m, "(sv)", "TimeoutStopUSec", "t", UINT64_MAX);
	return end(m, rv);
}

/* The third capability lets it run a command below any directory. It is restarted unless it has
 * refused to begin, and it outlasts the services at a shutdown. */
sd_bus_message *blx__unit_keeper_message(struct blx__unit_manager *manager, sd_bus *bus,
	const char *name, const char *unit, const char *address)
{
	const struct blx__unit_bus *owner = manager->owner;
	char option[BLX_UNIT_NAME_SIZE + 16];
	const char *argv[] = {
		owner->guard_command, "guard", "--run-dir", owner->run_dir, option, NULL};
	uint64_t capabilities = 1U << CAP_NET_ADMIN | 1U << CAP_NET_RAW | 1U << CAP_DAC_READ_SEARCH;
	sd_bus_message *m = NULL;
	int rv = begin(bus, name, address, "inactive-or-failed", &m);

	PRE(owner->guard_command != NULL);

	(void)snprintf(option, sizeof option, "--address-of=%s", unit);
	rv = rv < 0 ? rv : blx__unit_exec_append(m, "ExecStart", argv);
	rv = rv < 0 ? rv : sd_bus_message_append(m, "(sv)", "Type", "s", "notify");
	rv = rv < 0 ? rv : sd_bus_message_append(m, "(sv)", "DefaultDependencies", "b", 0);
	rv = rv < 0 ? rv : sd_bus_message_append(m, "(sv)", "Restart", "s", "always");
	rv = rv < 0 ? rv
		    : sd_bus_message_append(
			      m, "(sv)", "RestartPreventExitStatus", "(aiai)", 2, 1, 2, 0);
	rv = rv < 0 ? rv
		    : sd_bus_message_append(m, "(sv)", "StartLimitIntervalUSec", "t", (uint64_t)0);
	rv = rv < 0 ? rv
		    : sd_bus_message_append(m, "(sv)", "WatchdogUSec", "t", (uint64_t)10000000);
	rv = rv < 0 ? rv : sd_bus_message_append(m, "(sv)", "WatchdogSignal", "i", SIGKILL);
	rv = rv < 0 ? rv
		    : sd_bus_message_append(m, "(sv)", "TimeoutStopUSec", "t", (uint64_t)2000000);
	rv = rv < 0 ? rv : sd_bus_message_append(m, "(sv)", "OOMScoreAdjust", "i", -500);
	rv = rv < 0 ? rv
		    : sd_bus_message_append(m, "(sv)", "CapabilityBoundingSet", "t", capabilities);
	rv = rv < 0 ? rv : sd_bus_message_append(m, "(sv)", "NoNewPrivileges", "b", 1);
	return end(m, rv);
}

/* It has the host's mounts and all rights, to unmount and demote. At a shutdown it ends with its
 * proof, for which the network must still be up. The guard must outlast it, because the end of the
 * guard begins the countdown to a reset. */
sd_bus_message *blx__unit_prober_message(
	struct blx__unit_manager *manager, sd_bus *bus, const char *unit)
{
	const struct blx__unit_bus *owner = manager->owner;
	char name[sizeof BLX__PROBER_UNITS + BLX_UNIT_NAME_SIZE];
	char option[BLX_UNIT_NAME_SIZE + 16];
	const char *argv[] = {
		owner->guard_command, "guard", "--run-dir", owner->run_dir, option, NULL};
	sd_bus_message *m = NULL;
	int rv;

	PRE(owner->guard_command != NULL);

	(void)snprintf(name, sizeof name, BLX__PROBER_UNITS "%s", unit);
	(void)snprintf(option, sizeof option, "--storage-of=%s", unit);
	rv = begin(bus, name, "Proves that this host has released a unit's storage",
		"inactive-or-failed", &m);
	rv = rv < 0 ? rv : blx__unit_exec_append(m, "ExecStart", argv);
	rv = rv < 0 ? rv
		    : sd_bus_message_append(m, "(sv)(sv)(sv)(sv)", "After", "as", 2,
			      "network.target", BLX__GUARD_UNIT, "RefuseManualStop", "b", 1,
			      "KillMode", "s", "mixed", "TimeoutStopUSec", "t",
			      BLX__RELEASE_NS / 1000);
	rv = rv < 0 ? rv : sd_bus_message_append(m, "(sv)", "NotifyAccess", "s", "main");
	rv = rv < 0 ? rv
		    : sd_bus_message_append(m, "(sv)(sv)(sv)", "Restart", "s", "on-failure",
			      "StartLimitIntervalUSec", "t", (uint64_t)0, "OOMScoreAdjust", "i",
			      -900);
	return end(m, rv);
}

void blx__unit_guard_request(struct blx__unit_manager *manager)
{
	uint64_t now_ms = blx__mono_ms(manager->owner->env);
	sd_bus *bus = blx__bus_get(manager->bus);
	sd_bus_message *m;

	if (bus == NULL || now_ms < manager->guard_due_ms ||
		manager->owner->guard_command == NULL) {
		return;
	}
	manager->guard_due_ms = now_ms + GUARD_OFFER_MS;
	m = blx__unit_guard_message(manager, bus);
	if (m != NULL) {
		(void)sd_bus_send(bus, m, NULL); /* systemd refuses it if the guard exists */
	}
	(void)sd_bus_message_unref(m);
}

void blx__unit_guard_offer(struct blx__unit_manager *manager)
{
	if (blx__mono_ms(manager->owner->env) >= manager->guard_due_ms &&
		blx__unit_watches_have_gate(manager)) {
		blx__unit_guard_request(manager);
	}
}

const char *blx__unit_delay_name(const struct blx__unit_manager *manager,
	const struct blx__unit_setup *setup, char ret_name[BLX__DELAY_UNIT_SIZE])
{
	ret_name[0] = '\0';
	if (setup->shutdown_delay_ms > 0 && manager->owner->guard_command != NULL &&
		strcmp(manager_name(manager), "system") == 0) {
		(void)snprintf(ret_name, BLX__DELAY_UNIT_SIZE,
			BLX__DELAY_UNITS "%" PRIu32 "ms.service", setup->shutdown_delay_ms);
	}
	return ret_name;
}

/* Not every system has sleep(1) at a known path. */
void blx__unit_delay_offer(
	struct blx__unit_manager *manager, sd_bus *bus, const struct blx__unit_setup *setup)
{
	char name[BLX__DELAY_UNIT_SIZE];
	char option[sizeof "--sleep=4294967295ms"];
	const char *argv[] = {manager->owner->guard_command, "guard", option, NULL};
	uint64_t timeout_us = 2000 * (uint64_t)setup->shutdown_delay_ms;
	sd_bus_message *m = NULL;
	int rv;

	if (blx__unit_delay_name(manager, setup, name)[0] == '\0') {
		return;
	}
	(void)snprintf(option, sizeof option, "--sleep=%" PRIu32 "ms", setup->shutdown_delay_ms);
	rv = begin(bus, name, "Lets clients leave the copies on this host at a shutdown",
		"inactive-or-failed", &m);
	rv = rv < 0 ? rv : blx__unit_exec_append(m, "ExecStop", argv);
	rv = rv < 0 ? rv
		    : sd_bus_message_append(m, "(sv)(sv)(sv)", "Type", "s", "oneshot",
			      "RemainAfterExit", "b", 1, "TimeoutStopUSec", "t", timeout_us);
	m = end(m, rv);
	if (m != NULL) {
		(void)sd_bus_send(bus, m, NULL); /* systemd refuses it if the unit exists */
	}
	(void)sd_bus_message_unref(m);
}

/* With its default dependencies, it could not stand before a unit of the early boot. */
sd_bus_message *blx__unit_order_message(struct blx__unit_manager *manager, sd_bus *bus,
	const char *name, const char *unit, const char *const *later)
{
	const char *argv[] = {manager->owner->guard_command, "guard", "--sleep=1ms", NULL};
	sd_bus_message *m = NULL;
	int rv = begin(bus, name, "Stops a service before those that it needs at a shutdown",
		"inactive-or-failed", &m);

	rv = rv < 0 ? rv : blx__unit_exec_append(m, "ExecStart", argv);
	rv = rv < 0 ? rv
		    : sd_bus_message_append(m, "(sv)(sv)(sv)", "Type", "s", "oneshot",
			      "RemainAfterExit", "b", 1, "DefaultDependencies", "b", 0);
	rv = rv < 0 ? rv
		    : sd_bus_message_append(m, "(sv)(sv)", "Conflicts", "as", 1, "shutdown.target",
			      "Before", "as", 2, "shutdown.target", unit);
	for (; rv >= 0 && *later != NULL; later++) {
		rv = sd_bus_message_append(m, "(sv)", "After", "as", 1, *later);
	}
	return end(m, rv);
}

static int add_delay(const struct blx__unit_manager *manager, sd_bus_message *m,
	const struct blx__unit_setup *setup)
{
	char name[BLX__DELAY_UNIT_SIZE];

	return blx__unit_delay_name(manager, setup, name)[0] != '\0'
		       ? sd_bus_message_append(m, "(sv)", "Before", "as", 1, name)
		       : 0;
}

static int add_condition(sd_bus_message *m, const char *path)
{
	return sd_bus_message_append(
		m, "(sv)", "Conditions", "a(sbbs)", 1, "ConditionPathExists", 0, 0, path);
}

static int add_binding(
	const struct blx__unit_manager *manager, sd_bus_message *m, const char *unit, bool stays)
{
	char path[BLX__STAY_PATH_SIZE];

	if (!stays) {
		return sd_bus_message_append(m, "(sv)", "BindsTo", "as", 1, BLX__GUARD_UNIT);
	}
	blx__stay_path(manager->owner->run_dir, manager->name, unit, path);
	return add_condition(m, path);
}

/* The step "raise" has written the index. */
static int add_parts(const struct blx__unit_manager *manager, sd_bus_message *m, const char *unit,
	const struct blx__unit_setup *setup)
{
	char permit[BLX__START_PERMIT_PATH_SIZE];
	struct blx__parts_list list;
	int rv = 0;

	(void)blx__parts_index_read(manager, unit, &list);
	for (size_t i = 0; rv >= 0 && i < list.count; i++) {
		rv = sd_bus_message_append(m, "(sv)(sv)", "BindsTo", "as", 1, list.names[i],
			"After", "as", 1, list.names[i]);
	}
	blx__permit_path(manager->owner->run_dir, BLX__PERMIT_DATA, unit, permit);
	return rv < 0 || setup->parts.data_kind == BLX__DATA_NONE ? rv : add_condition(m, permit);
}

static int add_setup(struct blx__unit_manager *manager, sd_bus_message *m, const char *unit,
	const struct blx__unit_setup *setup)
{
	const struct blx__unit_bus *owner = manager->owner;
	const char *gate[] = {owner->gate_command, "gate", "--run-dir", owner->run_dir, "--manager",
		manager->name, unit, NULL};
	char permit[BLX__START_PERMIT_PATH_SIZE];
	char epoch[64];
	char node[TEXT_SIZE];
	char service[TEXT_SIZE];
	int rv;

	(void)snprintf(epoch, sizeof epoch, "BLIXARD_EPOCH=%" PRIu64, setup->epoch);
	(void)snprintf(node, sizeof node, "BLIXARD_NODE=%s", setup->node);
	(void)snprintf(service, sizeof service, "BLIXARD_SERVICE=%s", setup->service);
	rv = sd_bus_message_append(m, "(sv)", "Environment", "as", 3, epoch, node, service);
	if (rv < 0 || !setup->exclusive) {
		return rv;
	}
	INVARIANT(owner->guard_command != NULL); /* without a gate it could run twice */
	/* The gate runs without the unit's confinement, and not as its user. systemd 252 forgets
	 * ExecConditionEx, which has a flag for that, at each reload. */
	rv = blx__unit_exec_append(m, "ExecCondition", gate);
	rv = rv < 0 ? rv : sd_bus_message_append(m, "(sv)", "PermissionsStartOnly", "b", 1);
	blx__start_permit_path(owner->run_dir, manager->name, unit, permit);
	rv = rv < 0 ? rv : add_condition(m, permit);
	rv = rv < 0 ? rv : add_binding(manager, m, unit, setup->stays);
	rv = rv < 0 ? rv : add_parts(manager, m, unit, setup);
	return rv < 0 ? rv : sd_bus_message_append(m, "(sv)", "After", "as", 1, BLX__GUARD_UNIT);
}

/* The default PATH of NixOS's system manager has only systemd's own programs. A variable of the
 * service comes later, and replaces this one. */
static int add_search_path(const struct blx__unit_manager *manager, sd_bus_message *m)
{
	if (strcmp(manager_name(manager), "system") != 0 || access(NIXOS_PROGRAMS, F_OK) != 0) {
		return 0;
	}
	return sd_bus_message_append(
		m, "(sv)", "Environment", "as", 1, "PATH=/run/wrappers/bin:" NIXOS_PROGRAMS);
}

/* A script notifies by a child process, systemd-notify. */
static int add_type(sd_bus_message *m, const struct blx__unit_setup *setup)
{
	if (setup->watchdog_ms == 0) {
		return sd_bus_message_append(m, "(sv)", "Type", "s", "exec");
	}
	return sd_bus_message_append(m, "(sv)(sv)(sv)", "Type", "s", "notify", "NotifyAccess", "s",
		"all", "WatchdogUSec", "t", (uint64_t)setup->watchdog_ms * 1000);
}

/* For the unit of a VIP, which is active without a process. Not every system has true(1) at a known
 * path. */
static int add_nothing(struct blx__unit_manager *manager, sd_bus_message *m, const char *unit,
	const struct blx__unit_setup *setup)
{
	const char *argv[] = {manager->owner->guard_command, "guard", "--sleep=1ms", NULL};
	int rv = blx__unit_exec_append(m, "ExecStart", argv);

	rv = rv < 0 ? rv
		    : sd_bus_message_append(m, "(sv)(sv)(sv)", "Type", "s", "oneshot",
			      "RemainAfterExit", "b", 1, "TimeoutStopUSec", "t",
			      (uint64_t)setup->stop_timeout_ms * 1000);
	return rv < 0 ? rv : add_setup(manager, m, unit, setup);
}

sd_bus_message *blx__unit_transient_message(struct blx__unit_manager *manager, sd_bus *bus,
	const char *unit, const struct blx__unit_setup *setup, const char *user)
{
	bool hides = blx__unit_hides_variables(setup, user);
	sd_bus_message *m = NULL;
	/* The unit of a service that failed is kept until the next start, so that its cause
	 * can be read. */
	int rv = begin(bus, unit, setup->service,
		setup->node != NULL ? "inactive" : "inactive-or-failed", &m);

	if (setup->exclusive && blx__unit_runs_nothing(unit, setup->argv[0])) {
		return end(m, rv < 0 ? rv : add_nothing(manager, m, unit, setup));
	}
	rv = rv < 0 ? rv : add_search_path(manager, m);
	rv = rv < 0 ? rv : add_type(m, setup);
	rv = rv < 0 ? rv
		    : blx__unit_command_append(m, manager->owner->guard_command, setup,
			      BLX__COMMAND_OF_SERVICE | (hides ? BLX__COMMAND_LAUNCHED : 0));
	if (rv >= 0 && user[0] != '\0') {
		rv = sd_bus_message_append(m, "(sv)", "User", "s", user);
	}
	if (rv >= 0 && setup->stop_timeout_ms > 0) {
		rv = sd_bus_message_append(
			m, "(sv)", "TimeoutStopUSec", "t", (uint64_t)setup->stop_timeout_ms * 1000);
	}
	if (rv >= 0 && setup->remains) {
		rv = sd_bus_message_append(m, "(sv)", "RemainAfterExit", "b", 1);
	}
	if (rv >= 0 && setup->env != NULL) {
		rv = sd_bus_message_open_container(m, 'r', "sv");
		rv = rv < 0 ? rv : sd_bus_message_append(m, "s", "Environment");
		rv = rv < 0 ? rv : sd_bus_message_open_container(m, 'v', "as");
		rv = rv < 0 ? rv : sd_bus_message_append_strv(m, (char **)(uintptr_t)setup->env);
		rv = rv < 0 ? rv : sd_bus_message_close_container(m);
		rv = rv < 0 ? rv : sd_bus_message_close_container(m);
	}
	if (rv >= 0 && setup->inputs != NULL) {
		rv = blx__unit_inputs_append(
			m, manager, unit, setup, hides ? BLX__LAUNCHER_PREFIX : "");
	}
	if (rv >= 0 && setup->node != NULL) {
		rv = add_setup(manager, m, unit, setup);
	}
	return end(m, rv < 0 ? rv : add_delay(manager, m, setup));
}

/* A unit with DynamicUser= has its own directories for temporary files. */
static bool is_temporary(const char *path)
{
	return path != NULL && (strncmp(path, "/tmp/", strlen("/tmp/")) == 0 ||
				       strncmp(path, "/var/tmp/", strlen("/var/tmp/")) == 0);
}

static int add_files(sd_bus_message *m, const struct blx__files_dir *dir)
{
	char variable[sizeof BLX__FILES_VARIABLE "=" + sizeof dir->path];

	(void)snprintf(variable, sizeof variable, BLX__FILES_VARIABLE "=%s", dir->path);
	return sd_bus_message_append(m, "(sv)", "Environment", "as", 1, variable);
}

static int add_draft(sd_bus_message *m, const struct blx__files_dir *dir)
{
	return sd_bus_message_append(m, "(sv)", "BindReadOnlyPaths", "a(ssbt)", 1, dir->draft,
		dir->path, 0, (uint64_t)0);
}

/* A fence agent prints an unknown option with its value, also a password. It logs its other errors
 * to syslog by itself. */
static int add_streams(sd_bus_message *m, const struct blx__fence_agent_fds *agent,
	const struct blx__check_run *run)
{
	if (run->has_output) {
		return sd_bus_message_append(m, "(sv)(sv)", "StandardOutputFileDescriptor", "h",
			run->output_fd, "StandardErrorFileDescriptor", "h", run->output_fd);
	}
	if (agent == NULL) {
		return sd_bus_message_append(m, "(sv)(sv)", "StandardOutput", "s", "null",
			"StandardError", "s", "journal");
	}
	return sd_bus_message_append(m, "(sv)(sv)(sv)", "StandardInputFileDescriptor", "h",
		agent->in, "StandardOutputFileDescriptor", "h", agent->out,
		"StandardErrorFileDescriptor", "h", agent->out);
}

/* The journal gets no line about a probe that passes. Each probe has another name, because systemd
 * may not have collected the unit of the last one. agent and files may be NULL. */
static sd_bus_message *check_message(struct blx__unit_manager *manager, sd_bus *bus,
	const struct blx__unit_setup *setup, const char *user,
	const struct blx__fence_agent_fds *agent, const struct blx__files_dir *files, bool is_test,
	struct blx__check_run *run)
{
	bool is_dynamic = user[0] == '\0' && strcmp(manager_name(manager), "system") == 0;
	const char *launcher = manager->owner->guard_command;
	sd_bus_message *m = NULL;
	const char *tag = agent != NULL ? "blixard-fence" : BLX__CHECK_TAG;
	const char *unit = run->unit;
	int rv;

	launcher = is_dynamic && is_temporary(launcher) ? NULL : launcher;
	run->has_temporary_user = is_dynamic;
	(void)snprintf(run->unit, sizeof run->unit, "%s-%016" PRIx64 ".service", tag,
		blx__random_u64(manager->owner->env));
	rv = begin(bus, unit, setup->service, "inactive-or-failed", &m);
	rv = rv < 0 ? rv : add_search_path(manager, m);
	rv = rv < 0 ? rv : blx__unit_command_append(m, launcher, setup, 0);
	rv = rv < 0 ? rv
		    : sd_bus_message_append(m, "(sv)(sv)(sv)(sv)", "Type", "s", "oneshot",
			      "TimeoutStartUSec", "t", (uint64_t)setup->stop_timeout_ms * 1000,
			      "KillSignal", "i", SIGKILL, "NoNewPrivileges", "b", 1);
	rv = rv < 0 ? rv
		    : sd_bus_message_append(m, "(sv)(sv)(sv)", "SyslogIdentifier", "s", tag,
			      "SyslogLevel", "i", LOG_NOTICE, "LogLevelMax", "i", LOG_NOTICE);
	if (rv >= 0 && files != NULL) {
		rv = add_files(m, files);
		rv = rv < 0 || !is_test ? rv : add_draft(m, files);
	}
	rv = rv < 0 ? rv : add_streams(m, agent, run);
	rv = rv < 0 ? rv : blx__check_privileges_append(m, run);
	if (rv >= 0 && user[0] != '\0') {
		rv = sd_bus_message_append(m, "(sv)", "User", "s", user);
	} else if (rv >= 0 && is_dynamic) {
		rv = sd_bus_message_append(m, "(sv)", "DynamicUser", "b", 1);
	}
	return end(m, rv < 0 ? rv : add_setup(manager, m, unit, setup));
}

/* systemd finds the program where its own are installed. Like a check, each run has another name.
 */
sd_bus_message *blx__unit_account_message(
	struct blx__unit_manager *manager, sd_bus *bus, const char *user)
{
	char line[BLX__USER_NAME_SIZE + 64];
	const char *argv[] = {"systemd-sysusers", "--inline", line, NULL};
	sd_bus_message *m = NULL;
	char unit[64];
	int rv;

	(void)snprintf(
		line, sizeof line, "u %s %" PRIu32 " blixard-service", user, blx__user_id(user));
	(void)snprintf(unit, sizeof unit, BLX__ACCOUNT_TAG "-%016" PRIx64 ".service",
		blx__random_u64(manager->owner->env));
	rv = begin(bus, unit, "Makes the user of a service", "inactive-or-failed", &m);
	rv = rv < 0 ? rv : blx__unit_exec_append(m, "ExecStart", argv);
	rv = rv < 0 ? rv
		    : sd_bus_message_append(m, "(sv)(sv)(sv)", "Type", "s", "oneshot",
			      "TimeoutStartUSec", "t", (uint64_t)60000000, "SyslogIdentifier", "s",
			      BLX__ACCOUNT_TAG);
	/* Otherwise it logs under its own name. */
	rv = rv < 0 ? rv
		    : sd_bus_message_append(
			      m, "(sv)", "Environment", "as", 1, "SYSTEMD_LOG_TARGET=console");
	return end(m, rv);
}

sd_bus_message *blx__unit_check_message(struct blx__unit_manager *manager, sd_bus *bus,
	const struct blx__unit_setup *setup, const char *user,
	const struct blx__fence_agent_fds *agent, const char *unit, struct blx__check_run *run)
{
	BLX__CLEANUP_FREE const char **argv = NULL;
	struct blx__unit_setup expanded = *setup;
	struct blx__files_dir dir;

	blx__files_dir_init(&dir, manager->owner->run_dir, manager->name, unit);
	if (agent != NULL || !blx__files_dir_exists(&dir)) {
		return check_message(manager, bus, setup, user, agent, NULL, false, run);
	}
	expanded.argv = argv = blx__files_argv_expand(&dir, setup->argv);
	return argv != NULL ? check_message(manager, bus, &expanded, user, NULL, &dir, false, run)
			    : NULL;
}

sd_bus_message *blx__unit_test_message(struct blx__unit_manager *manager, sd_bus *bus,
	const struct blx__unit_setup *setup, const char *user, const struct blx__files_dir *dir,
	struct blx__check_run *run)
{
	return check_message(manager, bus, setup, user, NULL, dir, true, run);
}
