/* SPDX-License-Identifier: Apache-2.0 */
/* Services of the cluster, and units of this host. */
#include "record.h"

/* ---- definitions ---------------------------------------------------------------------- */

int blx_compat_service_define(blx_client *client, const char *name, const blx_service *service,
	uint32_t timeout_ms, blx_error *error)
{
	blx_record *record = NULL;
	int rv = blx__compat_to_record(BLX_RECORD_SERVICE, service, &record, error);

	rv = rv == 0 ? blx_service_define(client, name, record, timeout_ms, error)
		     : blx__compat_not_applied(error, rv);
	blx_record_free(record);
	return rv;
}

int blx_compat_service_adopt(blx_client *client, const char *name, const blx_service *service,
	const char *node, uint32_t timeout_ms, blx_error *error)
{
	blx_record *record = NULL;
	int rv = blx__compat_to_record(BLX_RECORD_SERVICE, service, &record, error);

	rv = rv == 0 ? blx_service_adopt(client, name, record, node, timeout_ms, error)
		     : blx__compat_not_applied(error, rv);
	blx_record_free(record);
	return rv;
}

/* ---- calls that may wait -------------------------------------------------------------- */

void blx_compat_service_opts_init(blx_compat_service_opts *opts)
{
	BLX__COMPAT_OPTS(opts, NULL);
}

struct options {
	blx_compat_service_opts old;
	blx_service_opts today;
};

/* Skips a state that cannot be converted: a wait may miss states anyway. */
static void on_progress(
	const char *name, const blx_record *service, const blx_record *migration, void *data)
{
	const blx_compat_service_opts *old = data;
	blx_service old_service = {.extra = NULL};
	blx_migration old_migration = {.extra = NULL};

	if ((service == NULL || blx__compat_from_record(service, &old_service, NULL) == 0) &&
		(migration == NULL ||
			blx__compat_from_record(migration, &old_migration, NULL) == 0)) {
		old->progress(name, service != NULL ? &old_service : NULL,
			migration != NULL ? &old_migration : NULL, old->data);
	}
	blx_record_clear(BLX_RECORD_SERVICE, &old_service);
	blx_record_clear(BLX_RECORD_MIGRATION, &old_migration);
}

/* The result lives in options. */
static const blx_service_opts *convert(const blx_compat_service_opts *from, struct options *options)
{
	BLX__COMPAT_OPTS(&options->old, from);
	options->today = (blx_service_opts){.size = sizeof options->today,
		.timeout_ms = options->old.timeout_ms,
		.wait = options->old.wait,
		.node = options->old.node,
		.on_progress = options->old.progress != NULL ? on_progress : NULL,
		.data = &options->old};
	return &options->today;
}

int blx_compat_service_start(
	blx_client *client, const char *name, const blx_compat_service_opts *opts, blx_error *error)
{
	struct options options;

	return blx_service_start(client, name, convert(opts, &options), error);
}

int blx_compat_service_stop(
	blx_client *client, const char *name, const blx_compat_service_opts *opts, blx_error *error)
{
	struct options options;

	return blx_service_stop(client, name, convert(opts, &options), error);
}

int blx_compat_service_restart(
	blx_client *client, const char *name, const blx_compat_service_opts *opts, blx_error *error)
{
	struct options options;

	return blx_service_restart(client, name, convert(opts, &options), error);
}

int blx_compat_service_migrate(blx_client *client, const char *name, const char *to,
	const blx_compat_service_opts *opts, char ret_id[BLX_MIGRATION_ID_SIZE], blx_error *error)
{
	struct options options;

	return blx_service_migrate(client, name, to, convert(opts, &options), ret_id, error);
}

int blx_compat_migration_wait(
	blx_client *client, const char *id, const blx_compat_service_opts *opts, blx_error *error)
{
	struct options options;

	return blx_migration_wait(client, id, convert(opts, &options), error);
}

int blx_compat_service_reassign(blx_client *client, const char *name, const char *from,
	const blx_compat_service_opts *opts, blx_error *error)
{
	struct options options;

	return blx_service_reassign(client, name, from, convert(opts, &options), error);
}

/* ---- units ---------------------------------------------------------------------------- */

void blx_compat_units_opts_init(blx_compat_units_opts *opts)
{
	BLX__COMPAT_OPTS(opts, NULL);
}

int blx_compat_units_open(
	const blx_compat_units_opts *opts, blx_units **ret_units, blx_error *error)
{
	blx_units_opts today = BLX_UNITS_OPTS_INIT;
	blx_compat_units_opts old;

	BLX__COMPAT_OPTS(&old, opts);
	today.manager = old.manager;
	today.bus_address = old.address;
	today.allow_file = old.allow_file;
	return blx_units_open(&today, ret_units, error);
}

struct unit_call {
	blx_compat_unit_cb cb;
	void *data;
};

static void on_unit_done(int code, const blx_error *error, const char *unit, void *data)
{
	struct unit_call call = *(struct unit_call *)data;

	blx_free(data);
	call.cb(unit, error, call.data);
}

int blx_unit_call(blx_units *units, int verb, const char *unit, uint32_t timeout_ms,
	blx_compat_unit_cb cb, void *data, blx_error *error)
{
	struct unit_call *call;
	int rv;

	if (cb == NULL) {
		return blx__compat_fail(error, BLX_EINVAL, "unit: cb must not be NULL");
	}
	call = blx__compat_malloc(sizeof *call);
	if (call == NULL) {
		return blx__compat_no_memory(error, "unit");
	}
	*call = (struct unit_call){.cb = cb, .data = data};
	rv = blx_unit_do_async(units, verb, unit, timeout_ms, on_unit_done, call, error);
	if (rv != 0) {
		blx_free(call);
	}
	return rv;
}
