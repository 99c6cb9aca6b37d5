/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes room for the current definition of a service. systemd cannot change the command of a
 * transient unit, so the unit must be stopped and unloaded before it is made again, or before an
 * installed unit of its name can take over.
 */
#include "systemd/units/unit_doing.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* systemd unloads a unit as soon as its control group is empty, unless another unit refers to it.
 */
#define POLLS_MAX 5
#define POLL_MS   40

static bool is_of_cluster(const struct blx__doing *doing)
{
	return doing->call->setup != NULL && doing->call->setup->node != NULL;
}

static bool is_down(const blx_unit_status *status)
{
	return !status->job &&
	       (status->active == BLX_UNIT_INACTIVE || status->active == BLX_UNIT_HAS_FAILED);
}

/* Returns NULL if the read has failed, and with it the operation. */
static struct blx__doing *doing_of(struct blx__unit_read *read, const blx_unit_status *status)
{
	struct blx__doing *doing = read->data;

	doing->reading = false;
	if (status == NULL) {
		blx__doing_fail(doing, BLX_ECONNECT, "the state of the unit cannot be read");
		return NULL;
	}
	return doing;
}

/* ---- stop ----------------------------------------------------------------------- */

static void on_stop_read(struct blx__unit_read *read, const blx_unit_status *status)
{
	struct blx__doing *doing = doing_of(read, status);

	if (doing == NULL) {
		return;
	}
	if (!is_down(status) &&
		(doing->call->setup->argv != NULL || read->facts.loaded.is_transient)) {
		blx__doing_job(doing, "StopUnit");
	} else {
		blx__doing_next(doing);
	}
}

void blx__doing_stop(struct blx__doing *doing)
{
	if (is_of_cluster(doing) && doing->restarts) {
		blx__doing_read(doing, on_stop_read);
	} else {
		blx__doing_next(doing);
	}
}

/* ---- forget --------------------------------------------------------------------- */

/* A unit that stays loaded loses its settings at a reload, if its file is gone. It must have no
 * other file: systemd would take that for the transient one, and delete it with the unit. */
static void remove_file(struct blx__doing *doing)
{
	const struct blx__unit_manager *manager = doing->manager;
	const char *name = manager->owner->manager;
	char path[sizeof BLX__TRANSIENT_DIR + BLX_UNIT_NAME_SIZE];

	(void)snprintf(path, sizeof path, BLX__TRANSIENT_DIR "/%s", doing->call->unit);
	if ((name != NULL && strcmp(name, "system") != 0) || doing->call->setup->argv == NULL ||
		blx__unit_may_be_installed(manager, doing->call->unit)) {
		blx__doing_fail(doing, BLX_ECONFLICT,
			"systemd keeps the unit of the previous command, because another unit "
			"refers "
			"to it: stop that unit once");
	} else if (unlink(path) != 0 && errno != ENOENT) {
		blx__doing_fail(doing, blx__code_of_errno(errno), "remove %.120s: %s", path,
			strerror(errno));
	} else {
		blx__doing_reload(doing);
	}
}

static void on_forget_read(struct blx__unit_read *read, const blx_unit_status *status)
{
	struct blx__doing *doing = doing_of(read, status);

	if (doing == NULL) {
		return;
	}
	if (!read->facts.loaded.is_transient || status->load == BLX_UNIT_NOT_FOUND ||
		!is_down(status)) {
		blx__doing_next(doing);
	} else if (++doing->polls < POLLS_MAX) {
		(void)blx__timer_start_ms(doing->manager->owner->env, &doing->poll, POLL_MS);
	} else {
		remove_file(doing);
	}
}

void blx__doing_forget(struct blx__doing *doing)
{
	if (doing->clear.is_transient) {
		blx__doing_read(doing, on_forget_read);
	} else {
		blx__doing_next(doing);
	}
}

/* ---- a unit in the way ---------------------------------------------------------- */

/* For a start, a unit that runs already is as the cluster wants it. */
static void on_exists_read(struct blx__unit_read *read, const blx_unit_status *status)
{
	struct blx__doing *doing = doing_of(read, status);

	if (doing == NULL) {
		return;
	}
	if (!doing->restarts && !is_down(status)) {
		blx__doing_next(doing);
	} else if (read->facts.loaded.is_transient) {
		blx__doing_fail(doing, BLX_ECONFLICT,
			"the unit of the previous command is still loaded; it may have been "
			"started again");
	} else {
		blx__doing_fail(doing, BLX_EEXIST,
			"a unit file of that name is installed, so the command line cannot run: "
			"remove "
			"the file, or give the service another unit");
	}
}

void blx__doing_exists(struct blx__doing *doing)
{
	blx__doing_read(doing, on_exists_read);
}
