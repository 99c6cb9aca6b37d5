/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the files that gate a unit. */
#include "base/buf.h"
#include "base/mem.h"
#include "record/names.h"
#include "sys/as_user.h"
#include "sys/text_file.h"
#include "sys/unit_impl.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The last drop-in wins. "systemctl edit" writes override.conf, so these names sort after
 * it. */
#define DROP_IN   "zz-blixard.conf"
#define KILL_MODE "zz-blixard-kill.conf"
#define GATE_UNIT "blixard-gate@.service"
#define PATH_SIZE 4096

/* For a unit that leaves processes behind when it stops. Its main process gets the signal as
 * before, and the other processes end with it. This is a file of its own, because systemd
 * does not report the value that it replaces. */
static const char kill_mode_text[] = "# Written by blixard: nothing of this unit outlives it.\n"
				     "[Service]\n"
				     "KillMode=mixed\n";

/* ---- directories ---------------------------------------------------------------- */

static bool is_default(const struct blx__unit_manager *manager)
{
	return manager->name[0] == '\0';
}

static const char *name_of(const struct blx__unit_manager *manager)
{
	const char *by_default = manager->owner->manager;

	return is_default(manager) && by_default != NULL ? by_default : manager->name;
}

/* Returns the user who owns the directory of the drop-ins; -1: the host's administrator. */
static long uid_of(const struct blx__unit_manager *manager)
{
	return is_default(manager) && manager->owner->unit_dir != NULL
		       ? -1
		       : blx__manager_uid(name_of(manager));
}

bool blx__unit_user_dir(const char *config, const char *home, uid_t uid, char *ret_dir, size_t size)
{
	if (home == NULL && uid == 0) {
		home = "/root"; /* services of the system manager have no HOME */
	}
	if (config != NULL && config[0] == '/') {
		(void)snprintf(ret_dir, size, "%s/systemd/user", config);
	} else if (home != NULL && home[0] == '/') {
		(void)snprintf(ret_dir, size, "%s/.config/systemd/user", home);
	} else {
		return false;
	}
	return true;
}

/* Finds the directory where the manager reads an administrator's drop-ins. Returns false if
 * it is unknown. */
static bool unit_dir_of(const struct blx__unit_manager *manager, char *ret_dir, size_t size)
{
	const struct blx__unit_bus *bus = manager->owner;
	const char *name = name_of(manager);

	if (is_default(manager) && bus->unit_dir != NULL) {
		(void)snprintf(ret_dir, size, "%s", bus->unit_dir);
	} else if (strcmp(name, "user") == 0) {
		return blx__unit_user_dir(
			getenv("XDG_CONFIG_HOME"), getenv("HOME"), geteuid(), ret_dir, size);
	} else {
		(void)snprintf(ret_dir, size, "%s",
			access("/etc/systemd/system", W_OK) == 0 ? "/etc/systemd/system"
								 : "/run/systemd/system");
	}
	return true;
}

/* Does the same. For another user's manager it gives the user's directory, from which the
 * user's process continues. */
static bool dir_of(const struct blx__unit_manager *manager, char *ret_dir, size_t size)
{
	long uid = uid_of(manager);

	if (uid >= 0) {
		(void)snprintf(ret_dir, size, BLX__USER_DIR, uid);
	}
	return uid >= 0 || unit_dir_of(manager, ret_dir, size);
}

/* ---- writing it ----------------------------------------------------------------- */

struct blx__unit_gating {
	struct blx__work work;
	struct blx__unit_bus *bus;
	char manager[BLX__MANAGER_SIZE];
	long uid;
	char dir[PATH_SIZE]; /* the directory of the user, or that of the drop-ins */
	char unit_d[BLX_UNIT_NAME_SIZE + 2];
	struct blx__buf text;
	struct blx__buf gate_unit; /* empty if the gate is a command */
	bool leaves;               /* as in struct blx__unit_facts */
	int result;                /* of write_in() */
	blx_error error;
	blx__unit_gate_cb *cb; /* NULL: dropped */
	void *data;
};

/* Returns 1 if the file was written, 0 if it had this text already, or a negative errno. */
static int write_file(int fd, const char *name, const void *text, size_t len)
{
	int rv;

	if (blx__file_is_at(fd, name, text, len)) {
		return 0;
	}
	rv = blx__file_put_at(fd, name, text, len);
	return rv != 0 ? rv : 1;
}

/* Writes the drop-ins of one unit. Returns as write_file() does. */
static int write_drop_ins(int fd, const struct blx__unit_gating *gating)
{
	int kill = gating->leaves
			   ? write_file(fd, KILL_MODE, kill_mode_text, sizeof kill_mode_text - 1)
			   : 0;
	int rv = kill < 0 ? kill : write_file(fd, DROP_IN, gating->text.data, gating->text.len);

	return rv != 0 ? rv : kill;
}

/* Writes the gate's unit first, so that it exists when the drop-in requires it. Returns as
 * write_file() does. */
static int write_in(int dir_fd, const struct blx__unit_gating *gating)
{
	int first = gating->gate_unit.len > 0
			    ? write_file(dir_fd, GATE_UNIT, gating->gate_unit.data,
				      gating->gate_unit.len)
			    : 0;
	int fd = first < 0 ? first : blx__dir_open_at(dir_fd, gating->unit_d, true);
	int rv;

	if (fd < 0) {
		return fd;
	}
	rv = write_drop_ins(fd, gating);
	(void)close(fd);
	return rv != 0 ? rv : first;
}

static int write_here(struct blx__unit_gating *gating)
{
	int rv;
	int fd;

	if (blx__dir_make(gating->dir, &gating->error) != 0) {
		return -EIO; /* gating->error has the cause */
	}
	fd = open(gating->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0) {
		return -errno;
	}
	rv = write_in(fd, gating);
	(void)close(fd);
	return rv;
}

/* Runs in a separate process, as the user. */
static int write_as(int home_fd, void *data, int *ret_fd)
{
	const struct blx__unit_gating *gating = data;
	int systemd = blx__dir_open_at(home_fd, "systemd", true);
	int user = systemd >= 0 ? blx__dir_open_at(systemd, "user", true) : systemd;

	(void)ret_fd;
	return user >= 0 ? write_in(user, gating) : user;
}

static void gating_run(struct blx__work *work)
{
	struct blx__unit_gating *gating = work->data;

	gating->result = blx__as_user(gating->uid, gating->dir, write_as, gating, NULL);
}

static void gating_end(struct blx__unit_gating *gating)
{
	struct blx__unit_manager *manager = blx__unit_manager_find(gating->bus, gating->manager);

	if (gating->result < 0 && gating->error.code == 0) {
		(void)blx__error_set(&gating->error, blx__code_of_errno(-gating->result),
			"write the drop-in %s/" DROP_IN " below %s: %s", gating->unit_d,
			gating->dir, strerror(-gating->result));
	}
	if (gating->result > 0 && manager != NULL) {
		manager->reload_due = true;
	}
	if (gating->cb != NULL) {
		gating->cb(gating->data, &gating->error);
	} else if (manager != NULL) {
		blx__unit_reload(manager);
	}
	blx__buf_finish(&gating->text);
	blx__buf_finish(&gating->gate_unit);
	blx__free(gating);
}

static void gating_done(struct blx__work *work)
{
	struct blx__unit_gating *gating = work->data;
	struct blx__unit_bus *bus = gating->bus;

	gating_end(gating);
	blx__unit_bus_left(bus);
}

static struct blx__unit_gating *gating_make(struct blx__unit_manager *manager, const char *dir,
	const char *unit, uint32_t stop_timeout_ms, const struct blx__unit_facts *facts)
{
	struct blx__unit_gating *gating = blx__calloc(1, sizeof *gating);

	if (gating == NULL) {
		return NULL;
	}
	gating->work = (struct blx__work){.run = gating_run, .done = gating_done, .data = gating};
	gating->error = (blx_error)BLX_ERROR_INIT;
	gating->bus = manager->owner;
	gating->uid = uid_of(manager);
	gating->leaves = facts->leaves;
	(void)snprintf(gating->manager, sizeof gating->manager, "%s", manager->name);
	(void)snprintf(gating->unit_d, sizeof gating->unit_d, "%s.d", unit);
	(void)snprintf(gating->dir, sizeof gating->dir, "%s", dir);
	blx__buf_init(&gating->text);
	blx__buf_init(&gating->gate_unit);
	blx__unit_drop_in_text(manager, unit, stop_timeout_ms, facts->walled, &gating->text);
	if (facts->walled) {
		blx__unit_gate_unit_text(manager, &gating->gate_unit);
	}
	if (!blx__buf_ok(&gating->text) || !blx__buf_ok(&gating->gate_unit)) {
		blx__buf_finish(&gating->text);
		blx__buf_finish(&gating->gate_unit);
		blx__free(gating);
		return NULL;
	}
	return gating;
}

struct blx__unit_gating *blx__unit_gate(struct blx__unit_manager *manager, const char *unit,
	uint32_t stop_timeout_ms, const struct blx__unit_facts *facts, blx__unit_gate_cb *cb,
	void *data)
{
	const char *dot = strrchr(unit, '.');
	struct blx__unit_gating *gating = NULL;
	blx_error error = BLX_ERROR_INIT;
	char dir[PATH_SIZE];

	if (manager->owner->guard_command == NULL) {
		(void)blx__error_set(&error, BLX_EINVAL,
			"%s is exclusive and cannot run without a guard; give the member the path "
			"of the blixard command",
			unit);
	} else if (dot == NULL || strcmp(dot, ".service") != 0) {
		(void)blx__error_set(&error, BLX_EINVAL,
			"%s is exclusive, but not a service, so no gate can check its start; bind "
			"it to a service (BindsTo=), or make it shared",
			unit);
	} else if (!dir_of(manager, dir, sizeof dir)) {
		(void)blx__error_set(&error, BLX_EINVAL,
			"gate %s: HOME must be set for the service manager \"user\", which reads "
			"drop-ins there",
			unit);
	} else if ((gating = gating_make(manager, dir, unit, stop_timeout_ms, facts)) == NULL) {
		(void)blx__error_set(&error, BLX_ENOMEM, "gate %s: out of memory", unit);
	}
	if (gating == NULL) {
		cb(data, &error);
		return NULL;
	}
	gating->cb = cb;
	gating->data = data;
	if (gating->uid >= 0) {
		manager->owner->leaving++;
		blx__env_submit(manager->owner->env, BLX__QUEUE_HOST, &gating->work);
		return gating;
	}
	gating->result = write_here(gating);
	gating_end(gating);
	return NULL;
}

void blx__unit_gate_drop(struct blx__unit_gating *gating)
{
	if (gating != NULL) {
		gating->cb = NULL;
	}
}
