/* SPDX-License-Identifier: Apache-2.0 */
/* The driver of services that are only a unit. */
#include "workload/host/run/driver.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "workload/host/run/agent_impl.h"
#include "store/kv/path.h"
#include "store/record/cluster/settings.h"
#include "store/record/input/render.h"
#include "store/record/service/former.h"
#include "store/record/table/fields.h"
#include "store/record/table/own_keys.h"
#include "store/record/table/names.h"
#include "store/record/table/words.h"

#include <stdio.h>
#include <string.h>

static void call_unit(struct blx__agent_call *call)
{
	struct blx__units *units = call->entry->agent->units;

	units->ops->call(units, &call->unit);
}

static void start(struct blx__agent_call *call, const struct blx__tree *tree)
{
	call_unit(call);
}

static void observe(struct blx__agent_entry *entry, struct blx__agent_view *view)
{
}

/* Returns the definition that a start would get. NULL: there is no such record, or out of memory.
 * Free it with blx__free(). */
static struct blx__service *read_service(
	const struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	struct blx__service *service = blx__malloc(sizeof *service);
	const struct blx__record *of = blx__record_of(BLX_RECORD_SERVICE);
	const struct blx__item *item = NULL;
	struct blx__key key;

	if (blx__key_child(of->what, of->dir, entry->service, &key, NULL) == 0) {
		item = blx__tree_get(tree, key.bytes, key.len);
	}
	if (service == NULL || item == NULL ||
		blx__record_decode(of, blx__item_value(item), item->value_len, service, NULL) !=
			0) {
		blx__free(service);
		return NULL;
	}
	blx__free(service->extra);
	service->extra = NULL;
	blx__own_keys_hide(service, (uint32_t)blx__setting_of(tree, BLX__SETTING_VERSION));
	if (service->awaits_job) {
		(void)blx__former_restore(service, tree);
	}
	return service;
}

static int ask_table(
	struct blx__agent_entry *entry, const struct blx__tree *tree, char ret_why[BLX__DETAIL_MAX])
{
	BLX__CLEANUP_FREE struct blx__service *service = read_service(entry, tree);
	struct blx__units *units = entry->agent->units;
	const char *argv[BLX__WORDS_MAX + 1];
	struct blx__unit_setup setup = {.service = entry->service,
		.argv = argv,
		.stop_timeout_ms = (uint32_t)entry->wish.stop_ms};
	blx_error error = BLX_ERROR_INIT;
	int rv = BLX_EBUSY;

	if (service != NULL) {
		blx__words_split(service->command, service->command_count, argv);
		rv = units->ops->can_accept(units, entry->manager, &setup, &error);
	}
	(void)snprintf(ret_why, BLX__DETAIL_MAX, "%.255s", rv < 0 ? error.message : "yes");
	return rv >= 0 ? 0 : rv == BLX_EBUSY ? rv : BLX_ENOPLACE;
}

static bool lacks_source(const struct blx__agent_entry *entry, const struct blx__tree *tree,
	char ret_why[BLX__DETAIL_MAX])
{
	BLX__CLEANUP_FREE struct blx__service *service = read_service(entry, tree);
	blx_error error = BLX_ERROR_INIT;

	if (service != NULL) {
		(void)blx__render_check(service, tree, &error);
	}
	(void)snprintf(ret_why, BLX__DETAIL_MAX, "%.255s", error.message);
	return error.code != 0;
}

static bool lacks_port(const struct blx__agent_entry *entry, char ret_why[BLX__DETAIL_MAX])
{
	struct blx__unit_row row = {.fault = BLX__UNIT_FAULT_NO_PORT};

	if (!blx__agent_lacks_port(entry)) {
		return false;
	}
	blx__agent_row_name_taker(entry, &row);
	blx__unit_row_explain(&row, ret_why, BLX__DETAIL_MAX);
	return true;
}

static int can_run(
	struct blx__agent_entry *entry, const struct blx__tree *tree, char ret_why[BLX__DETAIL_MAX])
{
	const char *why = NULL;

	if (entry->refused.code != 0 || !entry->watching) {
		(void)snprintf(ret_why, BLX__DETAIL_MAX, "%s", entry->refused.message);
		return BLX_ENOPLACE;
	}
	if (!blx__agent_is_answered(entry)) {
		(void)snprintf(ret_why, BLX__DETAIL_MAX, BLX__AGENT_SILENT);
		return BLX_EBUSY;
	}
	if (entry->status.load == BLX_UNIT_MASKED) {
		why = "is masked there";
	} else if (entry->status.load == BLX_UNIT_BAD) {
		why = "cannot be loaded there: its file is wrong";
	} else if (entry->status.load == BLX_UNIT_NOT_FOUND && !entry->wish.transient) {
		why = "is not installed there";
	}
	if (why != NULL) {
		(void)snprintf(ret_why, BLX__DETAIL_MAX, "%s %s", entry->unit, why);
		return BLX_ENOPLACE;
	}
	if (blx__agent_is_unfit(entry, ret_why) || lacks_source(entry, tree, ret_why)) {
		return BLX_ENOPLACE;
	}
	if (!blx__agent_ports_are_known(entry)) {
		(void)snprintf(ret_why, BLX__DETAIL_MAX, "has not listed its sockets yet");
		return BLX_EBUSY;
	}
	why = blx__agent_dead_link(entry);
	if (why != NULL) {
		(void)snprintf(ret_why, BLX__DETAIL_MAX, "%s: %.160s",
			blx__unit_fault_text(BLX__UNIT_FAULT_NO_CARRIER), why);
		return BLX_ENOPLACE;
	}
	if (lacks_port(entry, ret_why)) {
		return BLX_ENOPLACE;
	}
	(void)snprintf(ret_why, BLX__DETAIL_MAX, "yes");
	return entry->agent->units->ops->can_accept != NULL ? ask_table(entry, tree, ret_why) : 0;
}

bool blx__driver_answer(struct blx__migration *migration, int rv, const char *why)
{
	PRE(migration->answer_reason == BLX_REASON_NONE); /* an answer is final */

	if (rv != 0 && rv != BLX_ENOPLACE) {
		return false;
	}
	migration->answer_reason = rv == 0 ? BLX_REASON_ACCEPTED : BLX_REASON_REFUSED;
	(void)snprintf(migration->answer, sizeof migration->answer, "%s", why);
	blx__text_cut_whole(migration->answer);
	return true;
}

static bool migrate(struct blx__agent_entry *entry, const struct blx__tree *tree, const char *id,
	struct blx__migration *migration)
{
	char why[BLX__DETAIL_MAX];

	return migration->state == BLX_MIGRATION_PREPARING &&
	       migration->answer_reason == BLX_REASON_NONE &&
	       blx__agent_is_node(entry->agent, migration->to) &&
	       blx__driver_answer(migration, can_run(entry, tree, why), why);
}

static bool always(const struct blx__agent_entry *entry)
{
	return true;
}

static void do_nothing(struct blx__agent_entry *entry)
{
}

const struct blx__driver blx__driver_unit = {.start = start,
	.stop = call_unit,
	.kill = call_unit,
	.observe = observe,
	.can_run = can_run,
	.migrate = migrate,
	.is_prepared = always,
	.is_tidy = always,
	.resume = do_nothing,
	.end = do_nothing};
