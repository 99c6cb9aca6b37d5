/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/define/edit.h"

#include "client/kit/change.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/kv/json.h"
#include "store/record/table/value.h"

#include <string.h>

int blx__edit_no_memory(blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "out of memory");
}

int blx__edit_needs_stop(
	const struct blx__edit *edit, const char *subject, const char *verb, blx_error *error)
{
	return blx__error_set(error, BLX_ECONFLICT,
		"%s can only be %s while it is stopped; run \"blixard %s stop --wait %.64s\" first",
		subject, verb, blx__kinds[edit->kind].command, edit->name);
}

/* Runs a step, and puts the kind and the name before the message of its error. */
static int run_step(struct blx__edit *edit, blx__edit_fn *step, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	int rv = step(edit, &why);

	POST(rv <= 0);

	if (rv == 0) {
		return 0;
	}
	if (edit->is_named) {
		return blx__error_set(error, rv, "%s", why.message);
	}
	return blx__error_set(error, rv, "%s %.64s: %.400s", blx__kinds[edit->kind].name,
		edit->name, why.message);
}

/* ---- planning ------------------------------------------------------------------- */

int blx__edit_decoded(struct blx__edit *edit,
	int (*step)(struct blx__edit *edit, union blx__definition *records, blx_error *error),
	blx_error *error)
{
	BLX__CLEANUP_FREE union blx__definition *records = blx__calloc(2, sizeof *records);
	const struct blx__guarded_item *item = blx__edit_item(edit);
	int rv = 0;

	if (records == NULL) {
		return blx__edit_no_memory(error);
	}
	if (item->stored != NULL) {
		rv = blx__record_parse(edit->record, item->stored, item->len, records, error);
	}
	if (rv == 0) {
		rv = step(edit, records, error);
	}
	blx__definition_drop_extra(edit->record, records);
	return rv;
}

int blx__edit_store(struct blx__edit *edit, const void *before, const void *after, blx_error *error)
{
	struct blx__guarded_item *item = blx__edit_item(edit);
	/* Only the leader starts the service of a job. */
	const char *wanted = blx__kinds[edit->kind].has_service ? NULL : "wanted";
	int rv;

	PRE(json_object_size(edit->diff) == 0 && (before != NULL || after != NULL));

	rv = blx__edit_compare(edit, blx__record_of(edit->record), wanted, before, after, error);
	item->is_deleted = rv == 0 && after == NULL;
	if (rv != 0 || after == NULL || (before != NULL && json_object_size(edit->diff) == 0)) {
		return rv;
	}
	/* Constraints that an older release has stored may stay. */
	if (json_object_get(edit->diff, "constraints") != NULL &&
		blx__definition_constraints_check(edit->record, edit->name, after, error) != 0) {
		edit->is_named = true;
		return BLX_EINVAL;
	}
	return blx__record_dump(edit->record, after, &item->text, error);
}

/* Does all that needs no stored record. A plain put may have stored a name that is too long for a
 * definition, and such a record can still be changed and removed. */
static int begin(struct blx__edit *edit, blx_error *error)
{
	const struct blx__kind_row *kind = &blx__kinds[edit->kind];
	struct blx__guarded_item *items = edit->write.items;

	PRE((edit->command != NULL) == (edit->action == BLX__EDIT_COMMAND));
	PRE(edit->from == NULL || edit->action == BLX__EDIT_DEFINE);

	if (blx__kind_path(edit->kind, edit->name, items[0].path, error) != 0 ||
		(edit->action == BLX__EDIT_DEFINE &&
			blx__kind_check_length(edit->kind, edit->name, error) != 0)) {
		return BLX_EINVAL;
	}
	edit->record = kind->record;
	edit->write.name = edit->name;
	edit->write.count = 1;
	if (kind->has_service && edit->action != BLX__EDIT_COMMAND) {
		(void)blx__kind_path(BLX__KIND_SERVICE, edit->name, items[1].path, NULL);
		edit->write.count = 2;
	}
	return edit->action == BLX__EDIT_DEFINE || edit->action == BLX__EDIT_SET
		       ? run_step(edit, blx__edit_parse, error)
		       : 0;
}

static int plan(struct blx__edit *edit, blx_error *error)
{
	const struct blx__kind_row *kind = &blx__kinds[edit->kind];

	edit->exists = edit->write.items[0].stored != NULL;
	if (!edit->exists && edit->action != BLX__EDIT_DEFINE && edit->action != BLX__EDIT_PRUNE) {
		edit->is_named = true;
		return blx__kind_absent(edit->kind, edit->name, error);
	}
	json_decref(edit->diff);
	edit->diff = json_object();
	if (edit->diff == NULL) {
		return blx__edit_no_memory(error);
	}
	switch (edit->action) {
	case BLX__EDIT_DEFINE:
	case BLX__EDIT_SET:
		return kind->merge(edit, error);
	case BLX__EDIT_REMOVE:
	case BLX__EDIT_PRUNE:
		return kind->remove(edit, error);
	case BLX__EDIT_COMMAND:
		return edit->command(edit, error);
	}
	IMPOSSIBLE("an edit with no known action");
}

/* Returns rv. */
static int finish(struct blx__edit *edit, int rv)
{
	blx__guarded_finish(&edit->write);
	blx__free(edit->from);
	json_decref(edit->own);
	json_decref(edit->fields);
	json_decref(edit->diff);
	return rv;
}

static int no_memory_for_result(const struct blx__edit *edit, blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "%s %.64s: out of memory",
		blx__kinds[edit->kind].name, edit->name);
}

/* ---- on a cluster --------------------------------------------------------------- */

struct run {
	struct blx__edit *edit;
	bool wants_diff;
	char *diff; /* owned; made before the commit, so that nothing fails after it */
};

static int plan_attempt(struct blx__guarded *write, void *data, blx_error *error)
{
	struct run *run = data;
	struct blx__edit *edit = run->edit;
	int rv = run_step(edit, plan, error);

	PRE(write == &edit->write);

	if (rv != 0 || !run->wants_diff) {
		return rv;
	}
	blx__free(run->diff);
	run->diff = edit->exists ? blx__json_text(edit->diff, JSON_COMPACT) : blx__strdup("{}");
	return run->diff != NULL ? 0 : no_memory_for_result(edit, error);
}

int blx__edit_run(struct blx__edit *edit, blx_client *client, uint32_t timeout_ms, char **ret_diff,
	blx_error *error)
{
	struct run run = {.edit = edit, .wants_diff = ret_diff != NULL};
	int rv = begin(edit, error);

	if (rv != 0) {
		return finish(edit, rv);
	}
	if (client == NULL) {
		return finish(
			edit, blx__error_set(error, BLX_EINVAL, "%s %.64s: client must not be NULL",
				      blx__kinds[edit->kind].name, edit->name));
	}
	rv = blx__guarded_run(
		&edit->write, client, blx__until_ns(timeout_ms), plan_attempt, &run, error);
	if (rv == 0 && ret_diff != NULL) {
		*ret_diff = run.diff;
	} else {
		blx__free(run.diff);
	}
	return finish(edit, blx__consensus_failed(rv, error));
}

/* ---- in a transaction ----------------------------------------------------------- */

static int take_stored(
	struct blx__edit *edit, size_t index, const blx_define_opts *user_opts, blx_error *error)
{
	struct blx__guarded_item *item = &edit->write.items[index];
	blx_define_opts opts;

	if (BLX__OPTS(&opts, user_opts, BLX_DEFINE_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (opts.by != NULL && strlen(opts.by) >= BLX__HASH_SIZE) {
		return blx__error_set(error, BLX_EINVAL, "a definition: by has at most %d bytes",
			BLX__HASH_SIZE - 1);
	}
	item->stored = opts.stored;
	item->len = opts.stored != NULL ? strlen(opts.stored) : 0;
	item->revision = opts.revision;
	if (index == 0) {
		edit->by = opts.by;
	}
	return 0;
}

static int describe(const struct blx__edit *edit, char **ret_change, blx_error *error)
{
	const struct blx__guarded_item *items = edit->write.items;
	const char *action = edit->exists ? "change" : "add";
	size_t bytes = 0;
	json_t *root;

	*ret_change = NULL;
	if (!blx__guarded_item_changes(&items[0])) {
		return 0;
	}
	for (size_t i = 0; i < edit->write.count; i++) {
		bytes += items[i].text != NULL ? strlen(items[i].text) : 0;
	}
	root = json_pack("{s:s, s:s, s:s, s:O, s:I}", "action",
		items[0].is_deleted ? "remove" : action, "kind", blx__kinds[edit->kind].name,
		"name", edit->name, "fields", edit->diff, "bytes", (json_int_t)bytes);
	*ret_change = blx__json_text(root, JSON_COMPACT);
	json_decref(root);
	return *ret_change != NULL ? 0 : no_memory_for_result(edit, error);
}

int blx__edit_add(struct blx__edit *edit, blx_txn *txn, const blx_define_opts *opts,
	const blx_define_opts *service, char **ret_change, blx_error *error)
{
	int rv;

	if (txn == NULL) {
		return blx__error_set(error, BLX_EINVAL, "a definition: txn must not be NULL");
	}
	if (take_stored(edit, 0, opts, error) != 0 || take_stored(edit, 1, service, error) != 0) {
		return BLX_EINVAL;
	}
	edit->action = edit->text != NULL ? BLX__EDIT_DEFINE : BLX__EDIT_PRUNE;
	rv = begin(edit, error);
	if (rv == 0) {
		rv = run_step(edit, plan, error);
	}
	if (rv == 0 && ret_change != NULL) {
		rv = describe(edit, ret_change, error);
	}
	if (rv == 0) {
		blx__guarded_add(&edit->write, txn);
	}
	return finish(edit, rv);
}
