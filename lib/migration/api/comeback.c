/* SPDX-License-Identifier: Apache-2.0 */
/* Plans the moves of scheduler/comeback.h, and makes them one after the other. */
#include "migration/scheduler/comeback.h"
#include "client/api/read.h"
#include "client/kit/await.h"
#include "client/kit/change.h"
#include "client/kit/load.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/kv/json.h"
#include "store/record/table/public.h"
#include "workload/api/node_services.h"

#include <blixard/service.h>
#include <blixard/store.h>
#include <stdio.h>

struct comeback {
	blx_client *client;
	const char *node;
	enum blx__comeback_kind kind;
	blx_service_opts opts;
	uint64_t until_ns;
	bool is_drained;
	bool has_undrained; /* so another drain is a later request */
	json_t *moves;      /* owned */
	json_t *handled;    /* owned; the moves that are over, by service. No plan has them again */
};

static int fail_memory(const struct comeback *comeback, blx_error *error)
{
	return blx__error_set(
		error, BLX_ENOMEM, "move services to %.64s: out of memory", comeback->node);
}

/* A reason may be cut within a character. */
static json_t *detail_of(const char *text)
{
	char detail[BLX_ERROR_MESSAGE_SIZE];

	(void)snprintf(detail, sizeof detail, "%s", text);
	blx__text_cut_whole(detail);
	return json_string(detail);
}

static int on_move(
	const char *name, const char *from, const char *why, const char *with, void *data)
{
	const struct comeback *comeback = data;
	json_t *move = json_pack("{s:s, s:s, s:s, s:s, s:o, s:s*}", "service", name, "from", from,
		"to", comeback->node, "state", why == NULL ? "Planned" : "Skipped", "detail",
		detail_of(why != NULL ? why : ""), "with", with);

	return json_array_append_new(comeback->moves, move) == 0 ? 0 : BLX_ENOMEM;
}

static int plan_of(struct comeback *comeback, blx_place_model *model, const blx_list *list)
{
	BLX__CLEANUP_FREE struct blx__comeback_record *records =
		blx__calloc(blx_list_count(list) + 1, sizeof *records);
	blx_list_entry entry = {.size = sizeof entry};
	size_t count = 0;

	if (records == NULL) {
		return BLX_ENOMEM;
	}
	for (size_t i = 0; blx_list_at(list, i, &entry) == 0; i++) {
		if (entry.has_value && json_object_get(comeback->handled, entry.name) == NULL) {
			records[count++] = (struct blx__comeback_record){
				entry.name, entry.value, entry.value_len};
		}
	}
	return blx__comeback_plan(
		model, comeback->node, comeback->kind, records, count, on_move, comeback);
}

/* A restore plans as if the drain had ended. */
static int take_node(struct comeback *comeback, blx_place_model *model, blx_error *error)
{
	struct blx__plan_node *node = blx__model_node(model, comeback->node);

	if (node == NULL) {
		return blx__error_set(error, BLX_ENOENT, "there is no node %.64s", comeback->node);
	}
	comeback->is_drained = node->draining && comeback->kind == BLX__COMEBACK_RESTORE &&
			       !comeback->has_undrained;
	if (blx__plan_is_lost(node) || node->shutting_down || node->maintenance ||
		(node->draining && !comeback->is_drained)) {
		char undrain[BLX_NAME_SIZE + 48];

		(void)snprintf(undrain, sizeof undrain,
			"end that with \"blixard node undrain %.63s\"", comeback->node);
		return blx__error_set(error, BLX_ECONFLICT, "%.64s accepts no services: %s",
			comeback->node,
			node->maintenance                 ? "it is in maintenance"
			: node->evicted || node->draining ? undrain
							  : "wait until its member is back");
	}
	node->draining = false;
	node->status = BLX_HOST_ACTIVE;
	return 0;
}

static int plan(struct comeback *comeback, blx_error *error)
{
	blx_read_opts read = blx__read_linearizable(blx__left_ms(comeback->until_ns));
	blx_list_opts opts = BLX_LIST_OPTS_INIT;
	blx_place_model *model = NULL;
	blx_list *list = NULL;
	int rv = blx_place_model_read(comeback->client, &read, &model, error);

	rv = rv != 0 ? rv : take_node(comeback, model, error);
	if (rv == 0) {
		opts.timeout_ms = blx__left_ms(comeback->until_ns);
		opts.consistency = BLX_READ_LINEARIZABLE;
		rv = blx_list_children(comeback->client, "/:services", &opts, &list, error);
		rv = rv == BLX_ENOENT ? 0 : rv;
	}
	if (rv == 0 && list != NULL && plan_of(comeback, model, list) != 0) {
		rv = fail_memory(comeback, error);
	}
	blx_list_free(list);
	blx_place_model_free(model);
	return rv;
}

/* Whether the target has refused that migration, which has therefore stopped nothing. */
static bool is_refused(const struct comeback *comeback, const char *id)
{
	BLX__CLEANUP_FREE struct blx__migration *ended = blx__calloc(1, sizeof *ended);
	bool is = false;

	if (ended != NULL && blx__record_load_consistent(comeback->client, BLX_RECORD_MIGRATED, id,
				     blx__left_ms(comeback->until_ns), ended, NULL, NULL) == 0) {
		is = ended->error_reason == BLX_REASON_REFUSED;
		blx__record_clear(BLX_RECORD_MIGRATION, ended);
	}
	return is;
}

/* A migration that is refused or rolled back concerns one service. Any other error ends the call.
 */
static int make_move(
	struct comeback *comeback, json_t *move, bool *ret_is_refused, blx_error *error)
{
	const char *name = json_string_value(json_object_get(move, "service"));
	blx_error why = BLX_ERROR_INIT;
	char id[BLX_ID_SIZE] = "";
	int rv;

	comeback->opts.timeout_ms = blx__left_ms(comeback->until_ns);
	rv = blx_service_migrate(comeback->client, name, comeback->node, &comeback->opts, id, &why);
	*ret_is_refused = rv == BLX_EMIGRATION && is_refused(comeback, id);
	if (rv != 0 && rv != BLX_EMIGRATION && rv != BLX_ECONFLICT && rv != BLX_ENOENT &&
		rv != BLX_EINVAL) {
		blx__error_copy(error, &why);
		return rv;
	}
	return json_object_set_new(move, "state", json_string(rv == 0 ? "Moved" : "Failed")) == 0 &&
			       json_object_set_new(
				       move, "detail", detail_of(rv == 0 ? "" : why.message)) == 0
		       ? 0
		       : fail_memory(comeback, error);
}

static int share_outcome(
	const struct comeback *comeback, json_t *move, const json_t *earlier, blx_error *error)
{
	return json_object_set(move, "state", json_object_get(earlier, "state")) == 0 &&
			       json_object_set(
				       move, "detail", json_object_get(earlier, "detail")) == 0
		       ? 0
		       : fail_memory(comeback, error);
}

/* Keeps the first count moves, and plans the others again. */
static int plan_rest(struct comeback *comeback, size_t count, blx_error *error)
{
	while (json_array_size(comeback->moves) > count) {
		(void)json_array_remove(comeback->moves, json_array_size(comeback->moves) - 1);
	}
	for (size_t i = json_object_size(comeback->handled); i < count; i++) {
		json_t *move = json_array_get(comeback->moves, i);
		const char *name = json_string_value(json_object_get(move, "service"));

		if (json_object_set(comeback->handled, name, move) != 0) {
			return fail_memory(comeback, error);
		}
	}
	return plan(comeback, error);
}

static int await_departure(const struct blx__node_service *service, void *data, blx_error *error)
{
	if (service->presence != BLX__PRESENCE_LEAVING || service->migration == NULL ||
		strcmp(service->migration->reason, "drain") != 0) {
		return 0;
	}
	blx__await_record(data, BLX_RECORD_SERVICE, service->name, service->revision);
	(void)blx__error_set(error, BLX_ETIMEOUT,
		"%.64s is still on its way from %s; repeat the restore when it has arrived",
		service->name, service->migration->from);
	return BLX__AWAIT_PENDING;
}

static int check_departures(struct blx__await *await, blx_error *error)
{
	const struct comeback *comeback = await->data;
	struct blx__node_scan scan = {.client = comeback->client,
		.node = comeback->node,
		.consistency = BLX_READ_LINEARIZABLE,
		.until_ns = comeback->until_ns,
		.visit = await_departure,
		.data = await};

	return blx__node_scan_run(&scan, error);
}

/* What the drain has already stopped must arrive before it can return, so the plan is made again.
 */
static int end_drain(struct comeback *comeback, bool *ret_has_written, blx_error *error)
{
	struct blx__await await = {.client = comeback->client,
		.until_ns = comeback->until_ns,
		.poll_ms = BLX__AWAIT_POLL_MS,
		.check = check_departures,
		.data = comeback};
	int rv = comeback->is_drained ? blx_host_undrain(comeback->client, comeback->node,
						blx__left_ms(comeback->until_ns), error)
				      : 0;

	*ret_has_written = comeback->is_drained && rv == 0;
	comeback->has_undrained = true;
	rv = rv != 0 ? rv : blx__await(&await, error);
	return rv != 0 ? rv : plan_rest(comeback, 0, error);
}

/* Only the target knows some reasons against a move, so other services take the place of one that
 * it refuses. None takes that of a rollback, or a broken target would interrupt every service. */
static int make_moves(struct comeback *comeback, blx_error *error)
{
	bool has_written = false;
	bool has_refusal = false;
	int rv = comeback->kind == BLX__COMEBACK_RESTORE ? end_drain(comeback, &has_written, error)
							 : 0;

	comeback->opts.wait = 1;
	for (size_t i = 0; rv == 0 && i < json_array_size(comeback->moves); i++) {
		json_t *move = json_array_get(comeback->moves, i);
		const json_t *next = json_array_get(comeback->moves, i + 1);

		if (json_object_get(move, "with") != NULL) {
			rv = share_outcome(
				comeback, move, json_array_get(comeback->moves, i - 1), error);
		} else if (json_string_length(json_object_get(move, "detail")) == 0) {
			rv = make_move(comeback, move, &has_refusal, error);
			has_written = has_written || rv == 0;
		}
		if (rv == 0 && has_refusal && json_object_get(next, "with") == NULL) {
			has_refusal = false;
			rv = plan_rest(comeback, i + 1, error);
		}
	}
	if (rv != 0 && has_written) {
		blx__error_outcome(error, BLX_OUTCOME_UNKNOWN);
	}
	return rv;
}

static int run(struct comeback *comeback, int is_dry_run, const blx_service_opts *opts,
	char **ret_moves, blx_error *error)
{
	BLX__WRITES(error);

	char *text;
	int rv;

	if (BLX__OPTS(&comeback->opts, opts, BLX_SERVICE_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (comeback->client == NULL || comeback->node == NULL || ret_moves == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"move services to a node: client, node and ret_moves are required");
	}
	comeback->until_ns = blx__until_ns(comeback->opts.timeout_ms);
	comeback->moves = json_array();
	comeback->handled = json_object();
	rv = comeback->moves != NULL && comeback->handled != NULL ? plan(comeback, error)
								  : fail_memory(comeback, error);
	if (rv == 0 && !is_dry_run) {
		BLX__WRITTEN();
		rv = make_moves(comeback, error);
	}
	text = rv == 0 ? blx__json_text(comeback->moves, JSON_COMPACT) : NULL;
	json_decref(comeback->moves);
	json_decref(comeback->handled);
	if (text == NULL) {
		return rv != 0 ? rv : fail_memory(comeback, error);
	}
	*ret_moves = text;
	return 0;
}

int blx_host_restore(blx_client *client, const char *node, int is_dry_run,
	const blx_service_opts *opts, char **ret_moves, blx_error *error)
{
	BLX__ENTER(error);

	struct comeback comeback = {.client = client, .node = node, .kind = BLX__COMEBACK_RESTORE};

	return run(&comeback, is_dry_run, opts, ret_moves, error);
}

int blx_host_fill(blx_client *client, const char *node, int is_dry_run,
	const blx_service_opts *opts, char **ret_moves, blx_error *error)
{
	BLX__ENTER(error);

	struct comeback comeback = {.client = client, .node = node, .kind = BLX__COMEBACK_FILL};

	return run(&comeback, is_dry_run, opts, ret_moves, error);
}
