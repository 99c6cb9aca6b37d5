/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Takes the host out of its cluster, and removes what setup has added. No host can know that its
 * data or its key is not the last copy, so both are moved aside and never deleted. The gates of
 * exclusive units stay, or an enabled unit would start here at the next boot, and run twice.
 */
#include "setup.h"

#include <sys/stat.h>

#define FORCE_REMEDY "or add --force, and run \"blixard cluster remove %s\" on another member"

/* Returns the records of the services that may run on this host. */
static json_t *services_here(struct setup *setup)
{
	struct ctx *ctx = setup->ctx;
	json_t *here = KEEP(ctx, json_array());

	if (ctx_probe(ctx, "/:services", READ_AS(ctx, BLX_READ_LOCAL)) == BLX_ENOENT) {
		return here;
	}
	FOREACH_ITEM (service, KEEP(ctx, ctx_objects(ctx, "/:services", "name"))) {
		if (status_is(service, "node", setup->name) &&
			!status_is(service, "state", "Stopped")) {
			ctx_append_new(ctx, here, json_incref(service));
		}
	}
	return here;
}

/* The drain would wait for such a service until its deadline. */
static void refuse_local_data(struct setup *setup)
{
	FOREACH_ITEM (service, services_here(setup)) {
		const json_t *data = json_object_get(service, "data");
		const char *name = status_text(service, "name");

		if (status_has_text(data, "path") && !status_flag(data, "shared") &&
			!status_flag(data, "replicated") && !status_has_text(data, "drbd")) {
			SETUP_FAIL(setup, BLX_EINUSE,
				"only this host has the data of %s; first run \"blixard svc "
				"migrate %s "
				"--to NODE --copy-data --wait\", or stop the service",
				name, name);
		}
	}
}

static void leave(struct setup *setup)
{
	struct ctx *ctx = setup->ctx;
	blx_leave_opts opts = {sizeof opts, .timeout_ms = ctx->timeout_ms};
	int code;

	if (!setup_change(
		    setup, "move the services of %s away, and leave the cluster", setup->name) ||
		TRY(ctx, blx_member_leave, &opts) == 0) {
		return;
	}
	code = fail(ctx, ctx->error);
	hint(ctx,
		"nothing is undone, but %s may be draining: \"blixard node undrain %s\" ends that. "
		"Correct the cause and repeat this command; " FORCE_REMEDY,
		setup->name, setup->name, setup->name);
	quit(ctx, code);
}

/* Returns the services that the cluster has not stopped here. */
static const json_t *end_membership(struct setup *setup)
{
	struct ctx *ctx = setup->ctx;
	bool is_forced = opt_flag(&ctx->args, OPT_FORCE);
	const json_t *status = member_connect(setup) ? status_try(ctx) : NULL;
	const json_t *services;

	if (status == NULL && !is_forced) {
		SETUP_FAIL(setup, BLX_EIO,
			"the member does not answer, so it cannot leave its cluster; run "
			"\"systemctl start blixard\" and repeat this command; " FORCE_REMEDY,
			setup->name);
	}
	if (status == NULL) {
		setup_note(setup,
			"Exclusive services end with this host's lease. Other units that the "
			"cluster has started may still run here: stop them, or reboot.");
	} else if (status_is(status, "state", "removed")) {
		return services_here(setup);
	} else if (status_count(status, "members") == 1 && status_is(status, "role", "voter")) {
		services = services_here(setup);
		if (json_array_size(services) > 0 && !is_forced) {
			SETUP_FAIL(setup, BLX_EINUSE,
				"%s is the last member, and still runs %s; stop all services "
				"first, "
				"or add --force to have them stopped",
				setup->name, status_text(json_array_get(services, 0), "name"));
		}
		setup_note(setup, "%s was the last member, so its cluster has ended.", setup->name);
		return services;
	} else if (!is_forced) {
		refuse_local_data(setup);
		leave(setup);
		return NULL;
	}
	setup_note(setup,
		"The cluster still counts this host. Run \"blixard cluster remove %s\" on "
		"another member.",
		setup->name);
	return status != NULL ? services_here(setup) : NULL;
}

/* The records come from the member, which may have root stop only what the list allows. */
static bool is_allowed(struct setup *setup, const char *name, const char *unit)
{
	struct ctx *ctx = setup->ctx;
	const char *services = ctx_dump(ctx, KEEP(ctx, json_pack("{s:{s:s}}", name, "unit", unit)));
	char *text = NULL;
	const json_t *result;

	if (blx_allow_list_check(LIST_INSTALLED, services, &text, NULL) != 0) {
		return false;
	}
	result = KEEP(ctx, json_loads(KEEP(ctx, text), 0, NULL));
	return status_flag(result, "valid") && status_count(result, "forbidden") == 0;
}

static void stop_services(struct setup *setup, const json_t *services)
{
	FOREACH_ITEM (service, services) {
		const char *unit = status_has_text(service, "unit")
					   ? status_text(service, "unit")
					   : ctx_fill(setup->ctx, service, "{name}.service");
		bool is_of_system = !status_has_text(service, "manager") ||
				    status_is(service, "manager", "system");

		if (is_of_system && !unit_is_active(unit)) {
			continue;
		}
		if (!is_of_system || !is_allowed(setup, status_text(service, "name"), unit) ||
			(setup_change(setup, "stop %s", unit) &&
				!SETUP_TRY("systemctl", "stop", "--", unit))) {
			setup_note(setup, "%s may still run here: stop it by hand.", unit);
		}
	}
}

/* A rename would not work across file systems, or for a mount point. This can be repeated. */
static void move_data(struct setup *setup, const char *kept)
{
	const char *content = ctx_format(setup->ctx, "%s/.", setup->data_dir);
	const char *copy = SETUP_UNDO_DIR "/data";
	const char *watermark = config_get(setup, "watermark");

	if (access(content, F_OK) == 0 &&
		setup_change(setup, "move the content of %s to %s/data", setup->data_dir, kept)) {
		SETUP_RUN(setup, "cp", "-a", content, copy);
		SETUP_RUN(setup, "sync", "-f", SETUP_UNDO_DIR);
		SETUP_RUN(setup, "find", content, "-xdev", "-mindepth", "1", "-delete");
	}
	if (!setup->is_dry && watermark == NULL) {
		(void)unlink(ctx_format(setup->ctx, "%s.watermark", setup->ctx->socket));
	}
	if (access(BLX_SECRET_KEY_FILE, F_OK) == 0 &&
		setup_change(setup, "move " BLX_SECRET_KEY_FILE " to %s", kept)) {
		SETUP_RUN(setup, "mv", BLX_SECRET_KEY_FILE, SETUP_UNDO_DIR);
	}
}

const char *undo_kept_dir(struct setup *setup)
{
	const char *path;
	unsigned number = 0;

	do {
		path = ctx_format(setup->ctx, "/var/lib/blixard-former-%u", ++number);
	} while (access(path, F_OK) == 0);
	return path;
}

void setup_undo(struct setup *setup)
{
	bool has_left = access(SETUP_UNDO_DIR, F_OK) == 0;
	const char *kept = undo_kept_dir(setup);
	const json_t *services;

	if (!setup->had_member && !has_left && !file_has_added_lines(setup, SETUP_CONF)) {
		setup_note(setup, "This host is not set up.");
		return;
	}
	services = setup->had_member && !has_left ? end_membership(setup) : NULL;
	if (!setup->is_dry && !has_left) {
		setup_must(setup, mkdir(SETUP_UNDO_DIR, 0700) == 0, "create", SETUP_UNDO_DIR);
	}
	member_disconnect(setup);
	unit_disable(setup, SETUP_UNIT);
	stop_services(setup, services);
	move_data(setup, kept);
	dns_undo(setup);
	config_undo(setup);
	if (setup->is_dry) {
		return;
	}
	SETUP_RUN(setup, "systemctl", "daemon-reload");
	setup_must(setup, rename(SETUP_UNDO_DIR, kept) == 0, "create", kept);
	setup_note(setup,
		"%s has the member's data and the key for secrets, if it had one. Delete it unless "
		"it has the last copy. The files of services are untouched.",
		kept);
	setup_note(setup, "Units that the cluster ran exclusively stay blocked here, so that none "
			  "runs twice. Removing the package frees them.");
}
