/* SPDX-License-Identifier: Apache-2.0 */
/* Warns of services that may move without their files. */
#include "svc/data.h"

#include "../lib/core/base/data_path.h"
#include "cli.h"

/* The first cluster version whose services can declare their data. */
#define DATA_VERSION 5

/* A large plan neither floods the terminal, nor causes a read for each of its changes. */
#define NAMED_MAX 5
#define READS_MAX 64

/* A service with a command is no package that keeps files by itself. */
static bool may_lose_files(const json_t *service)
{
	const json_t *data = json_object_get(service, "data");

	FOREACH_ITEM (constraint, json_object_get(service, "constraints")) {
		if (status_is(constraint, "kind", "node") &&
			status_count(constraint, "values") == 1) {
			return false;
		}
	}
	return service != NULL && !status_has_text(data, "path") && !status_flag(data, "none") &&
	       !status_flag(service, "shared") && status_count(service, "command") == 0 &&
	       !record_is_driven(status_text(service, "manager")) &&
	       (!status_has(service, "job_state") || status_is(service, "job_state", "None"));
}

static bool can_declare(const struct ctx *ctx)
{
	return status_integer(status_try(ctx), "cluster_version") >= DATA_VERSION;
}

/* NULL: it cannot be read. */
static json_t *read_service(const struct ctx *ctx, const char *name)
{
	const blx_record *record = ctx_record(ctx, BLX_RECORD_SERVICE, name, READ_LATEST(ctx));

	return record != NULL ? record_get(ctx, record, NULL) : NULL;
}

/* A host may have the drop-in, so this is no refusal. Returns whether it has warned. */
static bool warn_of_sandbox(const struct ctx *ctx, const char *name, const json_t *data)
{
	const char *path = status_text(data, "path");

	if (!blx__data_path_is_protected(path)) {
		return false;
	}
	hint(ctx,
		"blixard: warning: %s cannot start until each host gives blixard-data@.service a "
		"drop-in with ReadWritePaths=%s; or keep its data below /var or /srv",
		name, path);
	return true;
}

void data_warn(const struct ctx *ctx)
{
	const char *name = ctx->args.words[0];
	const json_t *service = ctx->json ? NULL : read_service(ctx, name);
	const char *path = status_text(json_object_get(service, "data"), "path");
	const char *slip = blx__data_path_slip(path, strlen(path));

	if (slip != NULL) {
		hint(ctx, "blixard: warning: --data %s: %s", path, slip);
	}
	(void)warn_of_sandbox(ctx, name, json_object_get(service, "data"));
	if (may_lose_files(service) && can_declare(ctx)) {
		hint(ctx,
			"blixard: warning: %s may move to another host without its files; set %s, "
			"or "
			"--data none",
			name,
			strncmp(status_text(service, "manager"), "user", 4) == 0 ? "--on NODE"
										 : "--data PATH");
	}
}

/* Returns the service as the change leaves it; NULL: that is not known. */
static const json_t *changed_service(const struct ctx *ctx, const json_t *change, size_t *reads)
{
	json_t *service = NULL;

	if (status_is(change, "action", "add")) {
		service = KEEP(ctx, json_object());
	} else if (status_is(change, "action", "change") && (*reads)++ < READS_MAX) {
		service = read_service(ctx, status_text(change, "name"));
	}
	FOREACH_FIELD (name, field, service != NULL ? json_object_get(change, "fields") : NULL) {
		ctx_set(ctx, service, name, json_object_get(field, "to"));
	}
	return service;
}

void data_warn_of_changes(const struct ctx *ctx, const json_t *changes)
{
	const char *names = "";
	size_t count = 0;
	size_t reads = 0;
	size_t sandboxed = 0;

	FOREACH_ITEM (change, changes) {
		const json_t *data = json_object_get(json_object_get(change, "fields"), "data");

		sandboxed +=
			sandboxed < NAMED_MAX && warn_of_sandbox(ctx, status_text(change, "name"),
							 json_object_get(data, "to"));
		if (count <= NAMED_MAX && status_is(change, "kind", "service") &&
			may_lose_files(changed_service(ctx, change, &reads))) {
			names = ++count > NAMED_MAX
					? ctx_format(ctx, "%s and others", names)
					: ctx_format(ctx, "%s%s%s", names, count > 1 ? ", " : "",
						  status_text(change, "name"));
		}
	}
	if (count > 0 && can_declare(ctx)) {
		hint(ctx,
			"blixard: warning: %s may move to another host without %s files; add "
			"\"data: "
			"PATH\", or \"data: none\"",
			names, count > 1 ? "their" : "its");
	}
}
