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
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define GATE_UNIT BLX__GATE_UNITS ".service"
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

/* ---- in an open directory; async-signal-safe ------------------------------------ */

struct blx__unit_gating {
	struct blx__work work;
	struct blx__unit_bus *bus;
	long uid;
	char dir[PATH_SIZE]; /* the directory of the user, or that of the drop-ins */
	char unit_d[BLX_UNIT_NAME_SIZE + 2];
	bool removes;
	struct blx__unit_gate_form form;
	struct blx__buf text;
	struct blx__buf gate_unit; /* empty if the gate is a command */
	int result;                /* bits, or a negative errno */
	blx__unit_gate_cb *cb;     /* NULL: dropped */
	void *data;
};

/* These functions return the bits of a result, or a negative errno. */
static int joined(int a, int b)
{
	return a < 0 ? a : b < 0 ? b : a | b;
}

static int write_file(int fd, const char *name, const void *text, size_t len)
{
	return blx__file_is_at(fd, name, text, len)
		       ? 0
		       : joined(blx__file_put_at(fd, name, text, len), BLX__GATE_CHANGED);
}

static int write_gate_unit(int dir_fd, const struct blx__buf *text)
{
	bool existed = faccessat(dir_fd, GATE_UNIT, F_OK, 0) == 0;
	int rv = text->len > 0 ? write_file(dir_fd, GATE_UNIT, text->data, text->len) : 0;

	return rv > 0 && existed ? rv | BLX__GATE_UNIT_REPLACED : rv;
}

/* systemd looks for new directories of drop-ins when this time changes. The kernel's own
 * timestamps are too coarse: two changes within a tick have the same one. */
static void stamp(int dir_fd)
{
	struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}};

	if (clock_gettime(CLOCK_REALTIME, &times[1]) == 0) {
		(void)futimens(dir_fd, times);
	}
}

/* Writes the gate's unit first, so that it exists when the drop-in requires it. */
static int write_in(int dir_fd, const struct blx__unit_gating *gating)
{
	const struct blx__unit_gate_form *form = &gating->form;
	int rv = write_gate_unit(dir_fd, &gating->gate_unit);
	int fd = rv < 0 ? rv : blx__dir_open_at(dir_fd, gating->unit_d, !form->is_optional);

	if (fd < 0) {
		return fd;
	}
	if (form->leaves) {
		rv = joined(rv, write_file(fd, BLX__KILL_DROP_IN, kill_mode_text,
					sizeof kill_mode_text - 1));
	}
	if (rv >= 0 && (!form->is_optional || faccessat(fd, BLX__DROP_IN, F_OK, 0) == 0)) {
		rv = joined(rv, write_file(fd, BLX__DROP_IN, gating->text.data, gating->text.len));
	}
	(void)close(fd);
	if (rv != 0) {
		stamp(dir_fd);
	}
	return rv;
}

/* A read-only file system reports EROFS even for a file that does not exist. */
static int remove_file(int fd, const char *name)
{
	struct stat stat;

	if (fstatat(fd, name, &stat, AT_SYMLINK_NOFOLLOW) != 0 && errno == ENOENT) {
		return 0;
	}
	return unlinkat(fd, name, 0) == 0 ? BLX__GATE_CHANGED : -errno;
}

static int remove_in(int dir_fd, const struct blx__unit_gating *gating)
{
	int fd = blx__dir_open_at(dir_fd, gating->unit_d, false);
	int rv;

	if (fd < 0) {
		return fd;
	}
	rv = remove_file(fd, BLX__DROP_IN);
	rv = joined(rv, remove_file(fd, BLX__KILL_DROP_IN));
	(void)close(fd);
	if (rv > 0) {
		(void)unlinkat(dir_fd, gating->unit_d, AT_REMOVEDIR); /* if it is empty */
	}
	return rv;
}

static bool creates(const struct blx__unit_gating *gating)
{
	return !gating->removes && !gating->form.is_optional;
}

static int change_in(int dir_fd, const struct blx__unit_gating *gating)
{
	return gating->removes ? remove_in(dir_fd, gating) : write_in(dir_fd, gating);
}

/* Runs in a separate process, as the user. */
static int change_as(int home_fd, void *data, int *ret_fd)
{
	const struct blx__unit_gating *gating = data;
	int systemd = blx__dir_open_at(home_fd, "systemd", creates(gating));
	int user = systemd >= 0 ? blx__dir_open_at(systemd, "user", creates(gating)) : systemd;

	(void)ret_fd;
	return user >= 0 ? change_in(user, gating) : user;
}

/* ---- writing and removing ------------------------------------------------------- */

/* The gate's own unit is shared, and goes with the last drop-in. */
static void remove_gate_unit(int dir_fd, const char *dir)
{
	char pattern[PATH_SIZE + 32];
	glob_t found;
	int rv;

	(void)snprintf(pattern, sizeof pattern, "%s/*.d/" BLX__DROP_IN, dir);
	rv = glob(pattern, GLOB_NOSORT, NULL, &found);
	if (rv == GLOB_NOMATCH && strpbrk(dir, "\\*?[") == NULL) {
		(void)unlinkat(dir_fd, GATE_UNIT, 0);
	}
	globfree(&found);
}

static int change_here(const struct blx__unit_gating *gating)
{
	int rv;
	int fd;

	if (creates(gating) && blx__dir_make(gating->dir, NULL) != 0) {
		return -errno;
	}
	fd = open(gating->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0) {
		return -errno;
	}
	rv = change_in(fd, gating);
	if (rv > 0 && gating->removes) {
		remove_gate_unit(fd, gating->dir);
	}
	(void)close(fd);
	return rv;
}

static void gating_run(struct blx__work *work)
{
	struct blx__unit_gating *gating = work->data;

	gating->result = blx__as_user(gating->uid, gating->dir, change_as, gating, NULL);
}

static void gating_free(struct blx__unit_gating *gating)
{
	blx__buf_finish(&gating->text);
	blx__buf_finish(&gating->gate_unit);
	blx__free(gating);
}

static int gating_result(const struct blx__unit_gating *gating, blx_error *error)
{
	if (gating->result == -ENOENT && !creates(gating)) {
		return 0;
	}
	if (gating->result >= 0) {
		return gating->result;
	}
	return blx__error_set(error, blx__code_of_errno(-gating->result),
		"%s the drop-in %s/" BLX__DROP_IN " below %s: %s",
		gating->removes ? "remove" : "write", gating->unit_d, gating->dir,
		strerror(-gating->result));
}

static void gating_done(struct blx__work *work)
{
	struct blx__unit_gating *gating = work->data;
	struct blx__unit_bus *bus = gating->bus;
	blx_error error = BLX_ERROR_INIT;
	int result = gating_result(gating, &error);

	if (gating->cb != NULL) {
		gating->cb(gating->data, result, &error);
	}
	gating_free(gating);
	blx__unit_bus_left(bus);
}

/* Takes gating. */
static int gating_begin(
	struct blx__unit_gating *gating, struct blx__unit_gating **ret_gating, blx_error *error)
{
	int rv;

	if (gating->uid >= 0) {
		gating->bus->leaving++;
		blx__env_submit(gating->bus->env, BLX__QUEUE_HOST, &gating->work);
		*ret_gating = gating;
		return 0;
	}
	gating->result = change_here(gating);
	rv = gating_result(gating, error);
	gating_free(gating);
	return rv;
}

static struct blx__unit_gating *gating_make(struct blx__unit_manager *manager, const char *unit,
	blx__unit_gate_cb *cb, void *data, blx_error *error)
{
	struct blx__unit_gating *gating = blx__calloc(1, sizeof *gating);

	if (gating == NULL) {
		(void)blx__error_set(error, BLX_ENOMEM, "gate %s: out of memory", unit);
		return NULL;
	}
	if (!dir_of(manager, gating->dir, sizeof gating->dir)) {
		(void)blx__error_set(error, BLX_EINVAL,
			"gate %s: HOME must be set for the service manager \"user\", which reads "
			"drop-ins there",
			unit);
		blx__free(gating);
		return NULL;
	}
	gating->work = (struct blx__work){.run = gating_run, .done = gating_done, .data = gating};
	gating->bus = manager->owner;
	gating->uid = uid_of(manager);
	gating->cb = cb;
	gating->data = data;
	(void)snprintf(gating->unit_d, sizeof gating->unit_d, "%s.d", unit);
	blx__buf_init(&gating->text);
	blx__buf_init(&gating->gate_unit);
	return gating;
}

static int check_unit(const struct blx__unit_bus *bus, const char *unit, blx_error *error)
{
	const char *dot = strrchr(unit, '.');

	if (bus->guard_command == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"%s is exclusive and cannot run without a guard; give the member the path "
			"of the blixard command",
			unit);
	}
	if (dot == NULL || strcmp(dot, ".service") != 0) {
		return blx__error_set(error, BLX_EINVAL,
			"%s is exclusive, but not a service, so no gate can check its start; bind "
			"it to a service (BindsTo=), or make it shared",
			unit);
	}
	return 0;
}

int blx__unit_gate_write(struct blx__unit_manager *manager, const char *unit,
	const struct blx__unit_gate_form *form, blx__unit_gate_cb *cb, void *data,
	struct blx__unit_gating **ret_gating, blx_error *error)
{
	struct blx__unit_gating *gating = check_unit(manager->owner, unit, error) == 0
						  ? gating_make(manager, unit, cb, data, error)
						  : NULL;

	if (gating == NULL) {
		return error->code;
	}
	gating->form = *form;
	blx__unit_drop_in_text(manager, unit, form->stop_timeout_ms, form->walled, &gating->text);
	if (form->walled) {
		blx__unit_gate_unit_text(manager, &gating->gate_unit);
	}
	if (!blx__buf_ok(&gating->text) || !blx__buf_ok(&gating->gate_unit)) {
		gating_free(gating);
		return blx__error_set(error, BLX_ENOMEM, "gate %s: out of memory", unit);
	}
	return gating_begin(gating, ret_gating, error);
}

static void token_path(
	const struct blx__unit_bus *bus, const char *manager, const char *unit, char *ret_path)
{
	(void)snprintf(ret_path, PATH_SIZE, "%s/env/%s/%s", bus->run_dir, manager, unit);
}

int blx__unit_gate_remove(struct blx__unit_manager *manager, const char *unit,
	blx__unit_gate_cb *cb, void *data, struct blx__unit_gating **ret_gating, blx_error *error)
{
	struct blx__unit_gating *gating;
	char path[PATH_SIZE];
	int rv;

	token_path(manager->owner, manager->name, unit, path);
	rv = remove_file(AT_FDCWD, path);
	if (rv < 0) {
		return blx__error_set(
			error, blx__code_of_errno(-rv), "remove %.200s: %s", path, strerror(-rv));
	}
	gating = gating_make(manager, unit, cb, data, error);
	if (gating == NULL) {
		return error->code;
	}
	gating->removes = true;
	return gating_begin(gating, ret_gating, error);
}

bool blx__unit_gate_exists(const struct blx__unit_bus *bus, const char *manager, const char *unit)
{
	const char *name = blx__unit_manager_name(bus, manager);
	const struct blx__unit_manager *found = blx__unit_manager_find(bus, name);
	char path[2 * PATH_SIZE];
	char dir[PATH_SIZE];

	token_path(bus, name, unit, path);
	if (access(path, F_OK) == 0) {
		return true;
	}
	if (found == NULL || uid_of(found) >= 0 || !dir_of(found, dir, sizeof dir)) {
		return false;
	}
	(void)snprintf(path, sizeof path, "%s/%s.d/" BLX__DROP_IN, dir, unit);
	return access(path, F_OK) == 0;
}

void blx__unit_gate_drop(struct blx__unit_gating *gating)
{
	if (gating != NULL) {
		gating->cb = NULL;
	}
}
