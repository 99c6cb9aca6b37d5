/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/access/access_effects.h"

#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/machine/access/access_inputs.h"
#include "store/machine/access/access_runs.h"
#include "store/machine/access/access_sources.h"
#include "store/machine/keeps_impl.h"
#include "store/machine/machine_impl.h"
#include "store/record/cluster/lease_record.h"
#include "store/record/cluster/release.h"
#include "store/record/input/inputs.h"
#include "store/record/input/secret.h"
#include "store/record/job/job.h"
#include "store/record/table/fields.h"

struct check {
	const struct blx__machine *system;
	const struct blx__tree *tree;
	struct blx__pass pass;
	const struct blx__subject *subject;
	struct blx__changed_inputs changed;
	bool removes_migration; /* in an earlier line, so a put may create one */
	blx_error *error;
};

/* ---- leases ------------------------------------------------------------------------ */

static int add_bound(struct check *check, const struct blx__item *lease)
{
	static const char *const dirs[] = {BLX__FILES_DIR, BLX__SECRETS_DIR};
	const struct blx__asked *asked =
		blx__asked_find(&check->system->keeps, blx__item_key(lease), lease->key_len, false);
	int rv = 0;

	for (size_t i = 0; asked != NULL && i < sizeof dirs / sizeof dirs[0]; i++) {
		size_t len = strlen(dirs[i]) + 1; /* the NUL separates the components */
		struct blx__cursor cursor;
		const struct blx__item *item =
			blx__cursor_seek(&cursor, asked->askers, (const uint8_t *)dirs[i], len);

		for (; rv == 0 && blx__item_begins(item, dirs[i], len);
			item = blx__cursor_next(&cursor)) {
			rv = blx__changed_inputs_add(
				&check->changed, blx__item_key(item), item->key_len, false);
		}
	}
	return rv;
}

/* A put can shorten the time to live. */
static int add_leases(struct check *check, const struct blx__txn_line *line)
{
	struct blx__cursor cursor;
	const struct blx__item *item =
		blx__cursor_seek(&cursor, check->system->tree, line->key, line->key_len);
	int rv = 0;

	for (; rv == 0 && blx__access_line_covers(line, item); item = blx__cursor_next(&cursor)) {
		rv = add_bound(check, item);
	}
	return rv;
}

/* ---- migrations -------------------------------------------------------------------- */

/* Sets the service whose directory the migration may replace. Empty: there is none. */
static int find_replaced(const void *value, size_t len, char ret_service[BLX_NAME_SIZE])
{
	BLX__CLEANUP_FREE struct blx__migration *record = blx__malloc(sizeof *record);
	int rv = record != NULL ? blx__record_decode(blx__record_of(BLX_RECORD_MIGRATION), value,
					  len, record, NULL)
				: BLX_ENOMEM;

	ret_service[0] = '\0';
	if (rv == 0 && record->replace_disks) {
		memcpy(ret_service, record->service, BLX_NAME_SIZE);
	}
	if (rv == 0) {
		blx__free(record->extra);
	}
	return rv == BLX_ENOMEM ? rv : 0;
}

/* Only the leader sets that field. */
static int find_vm(const struct blx__item *item, bool *ret_is_vm)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	int rv = service != NULL ? blx__record_decode(blx__record_of(BLX_RECORD_SERVICE),
					   blx__item_value(item), item->value_len, service, NULL)
				 : BLX_ENOMEM;

	*ret_is_vm = rv == 0 && service->vm;
	if (rv == 0) {
		blx__free(service->extra);
	}
	return rv == BLX_ENOMEM ? rv : 0;
}

/* The disks of a VM take "vm", as each migration of it does. A client may abort a migration that
 * another has begun. */
static int check_migration(const struct check *check, const struct blx__txn_line *put)
{
	const struct blx__item *item = blx__tree_get(check->tree, put->key, put->key_len);
	char before[BLX_NAME_SIZE] = "";
	char name[BLX_NAME_SIZE];
	bool is_vm = false;
	struct blx__key key;
	int rv = find_replaced(put->value, put->value_len, name);

	if (rv != 0 || blx__key_child("a service", ":services", name, &key, NULL) != 0 ||
		blx__pass_allows(&check->pass, BLX__RIGHT_SVC, key.bytes, key.len)) {
		return rv;
	}
	if (item != NULL && !check->removes_migration) {
		rv = find_replaced(blx__item_value(item), item->value_len, before);
	}
	item = blx__tree_get(check->tree, key.bytes, key.len);
	if (rv == 0 && item != NULL) {
		rv = find_vm(item, &is_vm);
	}
	return rv != 0 || is_vm || strcmp(before, name) == 0
		       ? rv
		       : blx__access_refuse(
				 check->subject, BLX__RIGHT_SVC, key.bytes, key.len, check->error);
}

/* ---- all --------------------------------------------------------------------------- */

static bool is_in(const struct blx__txn_line *line, const char *dir)
{
	return blx__key_is_within(line->key, line->key_len, dir, strlen(dir));
}

static bool puts_release(const struct blx__txn_line *line, struct blx__release_entry *ret_entry)
{
	return (line->kind == BLX__TXN_PUT || line->kind == BLX__TXN_PUT_WHILE) &&
	       blx__release_entry_of(line->key, line->key_len, ret_entry);
}

/* A rollback may put that content into the file, or give the entry that definition. */
static int check_release(struct check *check, const struct blx__txn_line *put,
	const struct blx__release_entry *entry)
{
	if (!check->pass.has_releases || entry->kind == BLX__RELEASE_OF_OTHER) {
		return 0;
	}
	return entry->kind == BLX__RELEASE_OF_FILE
		       ? blx__changed_inputs_add(&check->changed, entry->key, entry->key_len, false)
		       : blx__access_check_sources(&check->pass, check->subject, put->value,
				 put->value_len, check->error);
}

bool blx__access_has_effects(const struct blx__txn_line *line)
{
	struct blx__release_entry entry;

	if (puts_release(line, &entry)) {
		return true;
	}
	return blx__txn_writes(line->kind) &&
	       (is_in(line, BLX__LEASES_DIR) || is_in(line, ":migrations") ||
		       is_in(line, BLX__JOBS_DIR) || blx__source_key_is(line->key, line->key_len));
}

static int check_line(void *data, const struct blx__txn_line *line)
{
	struct check *check = data;
	bool is_put = line->kind == BLX__TXN_PUT || line->kind == BLX__TXN_PUT_WHILE;
	struct blx__release_entry entry;

	if (puts_release(line, &entry)) {
		return check_release(check, line, &entry);
	}
	if (!blx__access_has_effects(line)) {
		return 0;
	}
	if (is_in(line, BLX__LEASES_DIR)) {
		return add_leases(check, line);
	}
	if (is_in(line, BLX__JOBS_DIR)) {
		return is_put && check->system->version >= BLX__FORMAT_ARGS_RIGHTS
			       ? blx__access_check_runs(&check->pass, check->subject, check->tree,
					 line, check->error)
			       : 0;
	}
	if (!is_in(line, ":migrations")) {
		return blx__changed_inputs_add(&check->changed, line->key, line->key_len,
			line->kind == BLX__TXN_DELETE_TREE);
	}
	if (is_put) {
		return check_migration(check, line);
	}
	check->removes_migration = true;
	return 0;
}

int blx__access_check_effects(const struct blx__machine *system,
	const struct blx__effects_view *view, const struct blx__subject *subject, const void *txn,
	size_t len, blx_error *error)
{
	struct check check = {.system = system,
		.tree = view->tree,
		.pass = blx__pass_of(system->rights, subject),
		.subject = subject,
		.error = error};
	int rv;

	if (!check.pass.is_bound || system->version < BLX__FORMAT_EFFECT_RIGHTS) {
		return 0;
	}
	rv = blx__txn_each_line(txn, len, check_line, &check);
	if (rv != 0) {
		rv = rv == BLX_EPERM || rv == BLX_ENOMEM ? rv : 0; /* it is refused elsewhere */
	} else if (check.changed.keys != NULL && !blx__pass_allows_all_inputs(&check.pass)) {
		rv = blx__access_check_inputs(
			&check.pass, subject, view->tree, &check.changed, error);
		if (rv == 0 && view->may_lack_services) {
			rv = blx__error_set(
				error, BLX__ELOCKED, "the member does not know all services yet");
		}
	}
	blx__changed_inputs_finish(&check.changed);
	return rv;
}
