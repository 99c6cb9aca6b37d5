/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes and removes the files of a unit's gate, in all directories that have them. The loop only
 * compares. Changes are synced, so another thread makes them, in the order of the requests.
 */
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/os/as_user.h"
#include "core/os/fd.h"
#include "core/os/text_file.h"
#include "systemd/units/unit_dirs.h"
#include "systemd/units/unit_gate_files.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* COMPARE and FIND are the dry runs of WRITE and REMOVE. */
enum change { WRITE, COMPARE, REMOVE, FIND };

struct blx__unit_gating {
	struct blx__list link; /* in bus->gatings */
	struct blx__work work;
	struct blx__unit_bus *bus;
	enum change change; /* WRITE or REMOVE */
	char unit[BLX_UNIT_NAME_SIZE];
	struct blx__unit_dirs dirs;
	struct blx__gate_files files;
	bool was_kept;         /* the kept copy was right already */
	int result;            /* bits, or a negative errno */
	blx__unit_gate_cb *cb; /* NULL: dropped */
	void *data;
};

/* ---- one directory -------------------------------------------------------------- */

static bool creates(const struct blx__unit_gating *gating, enum change change)
{
	return (change == WRITE || change == COMPARE) && !gating->files.form.is_optional;
}

/* Takes fd, which is a negative errno if the directory could not be opened. Async-signal-safe. */
static int change_in(int fd, const struct blx__unit_gating *gating, enum change change)
{
	int rv = fd;

	if (fd >= 0) {
		rv = change == WRITE || change == COMPARE
			     ? blx__gate_files_write(fd, &gating->files, change == COMPARE)
			     : blx__gate_files_remove(fd, &gating->files, change == FIND);
		(void)close(fd);
	}
	return rv == -ENOENT && !creates(gating, change) ? 0 : rv;
}

/* The gate's own unit is shared, and goes with the last drop-in. */
static void remove_gate_unit(const char *dir)
{
	char path[BLX__UNIT_DIR_SIZE + 32];
	glob_t found;

	(void)snprintf(path, sizeof path, "%s/*.d/" BLX__DROP_IN, dir);
	if (glob(path, GLOB_NOSORT, NULL, &found) == GLOB_NOMATCH &&
		strpbrk(dir, "\\*?[") == NULL) {
		(void)snprintf(path, sizeof path, "%s/" BLX__GATE_UNIT, dir);
		(void)unlink(path);
	}
	globfree(&found);
}

static int change_at(const char *dir, const struct blx__unit_gating *gating, enum change change)
{
	int fd;
	int rv;

	if (change == WRITE && creates(gating, change) && blx__dir_make(dir, NULL) != 0) {
		return -errno;
	}
	fd = blx__fd_open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC, 0);
	rv = change_in(fd >= 0 ? fd : -errno, gating, change);
	if (rv > 0 && change == REMOVE) {
		remove_gate_unit(dir);
	}
	return rv;
}

/* ---- the directories that systemd reads ----------------------------------------- */

enum place { DROP_INS, GENERATED };

/* user_fd: the directory "systemd" of another user's manager; -1: the manager is no such one. */
static int change_of(
	int user_fd, enum place place, const struct blx__unit_gating *gating, enum change change)
{
	static const char *const names[] = {"user", "generator"};
	const struct blx__unit_dirs *dirs = &gating->dirs;
	const char *const paths[] = {dirs->drop_ins, dirs->generated};
	bool makes = change == WRITE && creates(gating, change);

	return user_fd >= 0
		       ? change_in(blx__dir_open_at(user_fd, names[place], makes), gating, change)
		       : change_at(paths[place], gating, change);
}

/* Only a reload removes the generator's copy. While that copy is right, a second one would only
 * make systemd ask for a reload. */
static int change_live(int user_fd, const struct blx__unit_gating *gating, enum change change)
{
	if (change == REMOVE || change == FIND) {
		return blx__gate_results(change_of(user_fd, DROP_INS, gating, change),
			change_of(user_fd, GENERATED, gating, FIND) > 0 ? BLX__GATE_RELOAD : 0);
	}
	if (gating->was_kept && change_of(user_fd, GENERATED, gating, COMPARE) == 0 &&
		change_of(user_fd, DROP_INS, gating, FIND) == 0) {
		return 0;
	}
	return change_of(user_fd, DROP_INS, gating, change);
}

/* Runs in a separate process, as the user. */
static int change_as(int home_fd, void *data, int *ret_fd)
{
	const struct blx__unit_gating *gating = data;
	int fd = blx__dir_open_at(home_fd, "systemd", creates(gating, gating->change));

	(void)ret_fd;
	return fd >= 0 ? change_live(fd, gating, gating->change) : fd;
}

/* ---- all directories ------------------------------------------------------------ */

/* A gate without its kept copy still works until the next boot, so that is no failure. A kept
 * copy that is not needed is updated too, because the generator restores it. */
static int write_kept(struct blx__unit_gating *gating, enum change change)
{
	const struct blx__unit_dirs *dirs = &gating->dirs;
	bool exists = dirs->kept[0] != '\0' && change_at(dirs->kept, gating, FIND) > 0;
	int rv;

	if (exists) {
		gating->files.form.is_optional = false;
	} else if (!dirs->is_volatile || gating->files.form.is_optional) {
		return 0;
	} else if (dirs->kept[0] == '\0') {
		return BLX__GATE_VOLATILE;
	}
	rv = change_at(dirs->kept, gating, change);
	gating->was_kept = rv == 0;
	if (change == COMPARE && rv != 0) {
		return BLX__GATE_CHANGED;
	}
	return dirs->is_volatile && (rv < 0 || !blx__unit_dirs_can_restore(dirs))
		       ? BLX__GATE_VOLATILE
		       : 0;
}

static int change_all(struct blx__unit_gating *gating, enum change change)
{
	const struct blx__unit_dirs *dirs = &gating->dirs;
	int others = 0;
	int rv;

	if (change == WRITE || change == COMPARE) {
		others = write_kept(gating, change);
	} else {
		others = blx__gate_results(change_at(dirs->kept, gating, change),
			change_at(dirs->former, gating, change));
	}
	rv = dirs->uid >= 0 ? blx__as_user(dirs->uid, dirs->drop_ins, change_as, gating, NULL)
			    : change_live(-1, gating, change);
	if (rv == -ENOENT && !creates(gating, change)) {
		return others < 0 ? others : 0; /* the user's manager does not run */
	}
	return blx__gate_results(rv, others);
}

static int result_of(const struct blx__unit_gating *gating, blx_error *error)
{
	struct blx__unit_bus *bus = gating->bus;
	int rv = gating->result;

	if (rv < 0) {
		return blx__error_set(error, blx__code_of_errno(-rv),
			"%s the drop-in %s/%s below %s: %s",
			gating->change == REMOVE ? "remove" : "write", gating->files.unit_d,
			gating->files.name[0] != '\0' ? gating->files.name : BLX__DROP_IN,
			gating->dirs.drop_ins, strerror(-rv));
	}
	if ((rv & BLX__GATE_VOLATILE) != 0 && !bus->has_warned_volatile) {
		bus->has_warned_volatile = true;
		blx__log(BLX__LOG_WARN, "unit",
			"gates below %s do not survive a reboot, so an enabled unit such as %s may "
			"run "
			"twice: install blixard-generator, make " BLX__GATES_DIR
			" writable and persistent, or disable the units",
			gating->dirs.drop_ins, gating->unit);
	}
	return rv;
}

/* ---- requests ------------------------------------------------------------------- */

static void gating_free(struct blx__unit_gating *gating)
{
	blx__list_remove(&gating->link);
	blx__buf_finish(&gating->files.text);
	blx__buf_finish(&gating->files.gate_unit);
	blx__free(gating);
}

static void gating_run(struct blx__work *work)
{
	struct blx__unit_gating *gating = work->data;

	gating->result = change_all(gating, gating->change);
}

static void gating_done(struct blx__work *work)
{
	struct blx__unit_gating *gating = work->data;
	struct blx__unit_bus *bus = gating->bus;
	blx_error error = BLX_ERROR_INIT;
	int result = result_of(gating, &error);

	blx__list_remove(&gating->link);
	if (gating->cb != NULL) {
		gating->cb(gating->data, result, &error);
	}
	gating_free(gating);
	blx__unit_bus_left(bus);
}

/* Returns whether the loop can tell that nothing is to be changed. Sets the result then. */
static bool is_needless(struct blx__unit_gating *gating)
{
	struct blx__list *at;

	if (gating->dirs.uid >= 0) {
		return false;
	}
	blx__list_foreach (at, &gating->bus->gatings) {
		if (strcmp(blx__container_of(at, struct blx__unit_gating, link)->unit,
			    gating->unit) == 0) {
			return false;
		}
	}
	gating->result = change_all(gating, gating->change == WRITE ? COMPARE : FIND);
	return gating->result >= 0 && (gating->result & BLX__GATE_CHANGED) == 0;
}

/* Takes gating. */
static int gating_begin(struct blx__unit_gating *gating, struct blx__unit_gating **ret_gating)
{
	int rv;

	if (is_needless(gating)) {
		rv = result_of(gating, NULL);
		gating_free(gating);
		return rv;
	}
	blx__list_push_back(&gating->bus->gatings, &gating->link);
	gating->bus->leaving++;
	blx__env_submit(gating->bus->env, BLX__QUEUE_HOST, &gating->work);
	*ret_gating = gating;
	return 0;
}

static struct blx__unit_gating *gating_make(struct blx__unit_bus *bus, const char *manager,
	const char *unit, blx__unit_gate_cb *cb, void *data)
{
	struct blx__unit_gating *gating = blx__calloc(1, sizeof *gating);

	if (gating == NULL) {
		return NULL;
	}
	blx__list_init(&gating->link);
	gating->work = (struct blx__work){.run = gating_run, .done = gating_done, .data = gating};
	gating->bus = bus;
	gating->cb = cb;
	gating->data = data;
	blx__unit_dirs_find(bus, manager, &gating->dirs);
	(void)snprintf(gating->unit, sizeof gating->unit, "%s", unit);
	(void)snprintf(gating->files.unit_d, sizeof gating->files.unit_d, "%s.d", unit);
	blx__buf_init(&gating->files.text);
	blx__buf_init(&gating->files.gate_unit);
	return gating;
}

static int fail_memory(const char *unit, blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "gate %s: out of memory", unit);
}

static int prepare_write(
	const struct blx__unit_manager *manager, struct blx__unit_gating *gating, blx_error *error)
{
	struct blx__gate_files *files = &gating->files;
	const char *dot = strrchr(gating->unit, '.');

	if (dot == NULL || strcmp(dot, ".service") != 0) {
		return blx__error_set(error, BLX_EINVAL,
			"%s is exclusive, but not a service, so no gate can check its start; bind "
			"it to a service (BindsTo=), or make it shared",
			gating->unit);
	}
	if (gating->dirs.drop_ins[0] == '\0') {
		return blx__error_set(error, BLX_EINVAL,
			"gate %s: HOME must be set for the service manager \"user\", which reads "
			"drop-ins there",
			gating->unit);
	}
	blx__unit_drop_in_text(manager, gating->unit, &files->form, &files->text);
	if (files->form.walled) {
		blx__unit_gate_unit_text(manager, &files->gate_unit);
	}
	return blx__buf_ok(&files->text) && blx__buf_ok(&files->gate_unit)
		       ? 0
		       : fail_memory(gating->unit, error);
}

int blx__unit_gate_write(struct blx__unit_manager *manager, const char *unit,
	const struct blx__unit_gate_form *form, blx__unit_gate_cb *cb, void *data,
	struct blx__unit_gating **ret_gating, blx_error *error)
{
	struct blx__unit_gating *gating =
		gating_make(manager->owner, manager->name, unit, cb, data);
	int rv;

	PRE(manager->owner->guard_command != NULL);

	if (gating == NULL) {
		return fail_memory(unit, error);
	}
	gating->files.form = *form;
	rv = prepare_write(manager, gating, error);
	if (rv != 0) {
		gating_free(gating);
		return rv;
	}
	return gating_begin(gating, ret_gating);
}

int blx__unit_gate_remove(struct blx__unit_manager *manager, const char *unit,
	blx__unit_gate_cb *cb, void *data, struct blx__unit_gating **ret_gating, blx_error *error)
{
	struct blx__unit_gating *gating =
		gating_make(manager->owner, manager->name, unit, cb, data);

	if (gating == NULL) {
		return fail_memory(unit, error);
	}
	gating->change = REMOVE;
	return gating_begin(gating, ret_gating);
}

int blx__unit_gate_put(struct blx__unit_manager *manager, const char *unit, const char *name,
	struct blx__buf *text, blx__unit_gate_cb *cb, void *data,
	struct blx__unit_gating **ret_gating, blx_error *error)
{
	struct blx__unit_gating *gating =
		text == NULL || blx__buf_ok(text)
			? gating_make(manager->owner, manager->name, unit, cb, data)
			: NULL;

	PRE(strlen(name) < sizeof gating->files.name);

	if (gating == NULL) {
		if (text != NULL) {
			blx__buf_finish(text);
		}
		return fail_memory(unit, error);
	}
	memcpy(gating->files.name, name, strlen(name));
	if (text != NULL) {
		gating->files.text = *text;
	} else {
		gating->change = REMOVE;
	}
	return gating_begin(gating, ret_gating);
}

bool blx__unit_gate_exists(struct blx__unit_bus *bus, const char *manager, const char *unit)
{
	struct blx__unit_gating *gating = gating_make(bus, manager, unit, NULL, NULL);
	bool exists = true;

	if (gating != NULL) {
		exists = (gating->dirs.uid >= 0 ? change_at(gating->dirs.kept, gating, FIND)
						: change_all(gating, FIND)) != 0;
		gating_free(gating);
	}
	return exists;
}

void blx__unit_gate_drop(struct blx__unit_gating *gating)
{
	if (gating != NULL) {
		gating->cb = NULL;
	}
}
