/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The parts of both hosts in a migration that copies local data (migration/scheduler/data_copy.c).
 * They talk only through the migration's record.
 *
 *	state      source                            target
 *	Preparing  checks its directory; its key     checks its directory; its key and its answer
 *	Copying                                      listens; writes its address
 *	           sends; writes progress, precopied
 *	Stopping   after the stop, sends; writes sent   writes received
 *
 * A source whose member restarts sends again. Such a target has lost its port, and gives up.
 */
#include "workload/host/run/agent_impl.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/record/table/fields.h"
#include "store/record/table/names.h"
#include "workload/host/run/agent_record.h"
#include "workload/host/run/data_dirs.h"

#include <stdio.h>
#include <string.h>

#define CHECK_TIMEOUT_MS 30000
#define COPY_TIMEOUT_MS  (3U * 24 * 3600 * 1000) /* the leader ends a migration before */
#define PROGRESS_NS      BLX__NS_PER_S

/* A call of the helper, and its result. The call borrows from the rest. */
struct blx__agent_copy {
	struct blx__agent_copy *next; /* owned */
	struct blx__agent *agent;     /* borrowed */
	char id[BLX_NAME_SIZE];
	struct blx__migration migration; /* when the call began; extra is NULL */
	char path[BLX__DETAIL_MAX];
	char unit[BLX_UNIT_NAME_SIZE];
	char user[BLX__RUN_USER_SIZE];
	struct blx__data_call call;
	bool has_ended;
	blx_error error;
	uint64_t progress_ns; /* when the progress was last written */
};

struct move {
	struct blx__agent_entry *entry;
	const struct blx__tree *tree;
	const char *id;
	struct blx__migration *record;
};

/* ---- calls ---------------------------------------------------------------------- */

static void on_progress(struct blx__data_call *call)
{
	const struct blx__agent_copy *copy = call->data;

	copy->agent->ops->wake(copy->agent->data);
}

static void on_done(struct blx__data_call *call, const blx_error *error)
{
	struct blx__agent_copy *copy = call->data;

	copy->has_ended = true;
	copy->error = *error;
	on_progress(call);
}

static struct blx__agent_copy *find(const struct move *move)
{
	struct blx__agent_copy *copy = move->entry->agent->copies;

	while (copy != NULL && strcmp(copy->id, move->id) != 0) {
		copy = copy->next;
	}
	return copy;
}

/* The source's last pass needs the report of the stop, and the leader's mark that can undo it. */
static bool may_begin(const struct move *move, const struct blx__service *service)
{
	const struct blx__agent_entry *entry = move->entry;

	return blx__data_kind(&service->data) == BLX__DATA_LOCAL &&
	       (move->record->state != BLX_MIGRATION_STOPPING ||
		       (service->owner[0] == '\0' &&
			       (service->seen == BLX_SERVICE_STOPPED ||
				       service->seen == BLX_SERVICE_FAILED) &&
			       blx__data_stamp_is_moved(&service->data_stamp) &&
			       blx__agent_is_down(entry) && !entry->start.busy &&
			       !entry->stop.busy));
}

/* The record has the user also while the unit is down, but only from cluster version 6 on. */
static const char *user_of(const struct blx__agent_entry *entry, const struct blx__service *service)
{
	if (service->seen_user[0] != '\0') {
		return service->seen_user;
	}
	return entry->watch.run_user[0] != '\0' ? entry->watch.run_user : service->user;
}

static void call(struct blx__agent_copy *copy, const struct move *move,
	const struct blx__service *service, enum blx__data_verb verb)
{
	struct blx__agent *agent = move->entry->agent;
	struct blx__data_dirs *dirs = agent->data_dirs;
	blx_error error = BLX_ERROR_INIT;

	*copy = (struct blx__agent_copy){
		.next = agent->copies, .agent = agent, .migration = *move->record};
	agent->copies = copy;
	copy->migration.extra = NULL;
	memcpy(copy->id, move->id, strlen(move->id) + 1);
	memcpy(copy->path, service->data.path, sizeof copy->path);
	memcpy(copy->unit, move->entry->unit, sizeof copy->unit);
	memcpy(copy->user, user_of(move->entry, service), sizeof copy->user);
	copy->call = (struct blx__data_call){.verb = verb,
		.claim = {.service = copy->migration.service,
			.node = agent->node,
			.path = copy->path,
			.kind = BLX__DATA_LOCAL,
			.stamp = service->data_stamp},
		.unit = copy->unit,
		.user = copy->user,
		.migration_id = copy->id,
		.migration = &copy->migration,
		.timeout_ms = copy->migration.state == BLX_MIGRATION_PREPARING ? CHECK_TIMEOUT_MS
									       : COPY_TIMEOUT_MS,
		.progress = on_progress,
		.done = on_done,
		.data = copy};
	if (dirs == NULL) {
		(void)blx__error_set(&error, BLX_ENOSYS, "its member cannot call blixard-helper");
	}
	if (dirs == NULL || dirs->ops->call(dirs, &copy->call, &error) != 0) {
		on_done(&copy->call, &error);
	}
}

/* Begins the call unless this state of the migration has begun it. NULL: try again later. */
static struct blx__agent_copy *copy_of(const struct move *move, enum blx__data_verb verb)
{
	struct blx__agent_copy *copy = find(move);
	struct blx__service *service;

	if (copy != NULL) {
		return copy->call.verb == verb ? copy : NULL;
	}
	service = blx__agent_read(move->entry, move->tree);
	if (service == NULL) {
		return NULL;
	}
	copy = may_begin(move, service) ? blx__malloc(sizeof *copy) : NULL;
	if (copy != NULL) {
		call(copy, move, service, verb);
	}
	blx__agent_record_destroy(service);
	return copy;
}

static bool is_needed(const struct blx__agent_copy *copy, const struct blx__tree *tree)
{
	const struct blx__record *of = blx__record_of(BLX_RECORD_MIGRATION);
	const struct blx__item *item = blx__tree_child(tree, of->dir, copy->id);
	struct blx__migration now;
	int rv = item != NULL ? blx__record_decode(
					of, blx__item_value(item), item->value_len, &now, NULL)
			      : BLX_ENOENT;

	if (rv != 0) {
		return rv == BLX_ENOMEM;
	}
	blx__free(now.extra);
	return now.started_at == copy->migration.started_at &&
	       (now.state == copy->migration.state || (copy->call.verb == BLX__DATA_RECEIVE &&
							      now.state == BLX_MIGRATION_STOPPING));
}

void blx__agent_copies_sweep(struct blx__agent *agent, const struct blx__tree *tree)
{
	for (struct blx__agent_copy **at = &agent->copies; *at != NULL;) {
		struct blx__agent_copy *copy = *at;

		if (tree != NULL && !agent->stands_down && is_needed(copy, tree)) {
			at = &copy->next;
			continue;
		}
		if (!copy->has_ended) {
			agent->data_dirs->ops->cancel(agent->data_dirs, &copy->call);
		}
		*at = copy->next;
		blx__free(copy);
	}
}

/* ---- reports -------------------------------------------------------------------- */

/* The source's helper passes on what the target's has said, behind the target's name. */
static bool fail(const struct move *move, const char *why)
{
	struct blx__migration *record = move->record;
	size_t len = strlen(record->to);
	bool is_named = strncmp(why, record->to, len) == 0 && why[len] == ':';

	(void)snprintf(record->copy_error, sizeof record->copy_error, "%s%s%.190s",
		is_named ? "" : move->entry->agent->node, is_named ? "" : ": ", why);
	blx__text_cut_whole(record->copy_error);
	return true;
}

static bool offer(const struct move *move)
{
	const struct blx__agent_copy *copy =
		move->record->source_key[0] == '\0' ? copy_of(move, BLX__DATA_CAN_SEND) : NULL;

	if (copy == NULL || !copy->has_ended) {
		return false;
	}
	if (copy->error.code != 0) {
		return fail(move, copy->error.message);
	}
	memcpy(move->record->source_key, copy->call.result.key, sizeof move->record->source_key);
	return true;
}

static bool answer(const struct move *move)
{
	struct blx__migration *record = move->record;
	const struct blx__agent_copy *copy;
	char why[BLX__DETAIL_MAX];
	int rv;

	if (record->answer_reason != BLX_REASON_NONE) {
		return false;
	}
	rv = blx__driver_unit.can_run(move->entry, move->tree, why);
	if (rv != 0) {
		return blx__driver_answer(record, rv, why);
	}
	copy = copy_of(move, BLX__DATA_CAN_RECEIVE);
	if (copy == NULL || !copy->has_ended) {
		return false;
	}
	if (copy->error.code != 0) {
		return blx__driver_answer(record, BLX_ENOPLACE, copy->error.message);
	}
	memcpy(record->target_key, copy->call.result.key, sizeof record->target_key);
	return blx__driver_answer(record, 0, why);
}

static bool note_progress(const struct move *move, struct blx__agent_copy *copy)
{
	const struct blx__data_result *result = &copy->call.result;
	uint64_t now_ns = copy->agent->ops->mono_ns(copy->agent->data);

	if (result->total == 0 || result->copied == move->record->copied ||
		now_ns - copy->progress_ns < PROGRESS_NS) {
		return false;
	}
	copy->progress_ns = now_ns;
	move->record->copied = result->copied;
	move->record->total = result->total;
	return true;
}

static bool send_data(const struct move *move)
{
	struct blx__migration *record = move->record;
	int *is_done = record->state == BLX_MIGRATION_STOPPING ? &record->sent : &record->precopied;
	struct blx__agent_copy *copy =
		!*is_done && record->address[0] != '\0' ? copy_of(move, BLX__DATA_SEND) : NULL;

	if (copy == NULL || !copy->has_ended) {
		return copy != NULL && note_progress(move, copy);
	}
	if (copy->error.code != 0) {
		return fail(move, copy->error.message);
	}
	record->copied = record->total = copy->call.result.total;
	*is_done = 1;
	return true;
}

static bool receive_data(const struct move *move)
{
	struct blx__migration *record = move->record;
	const struct blx__agent_copy *copy;

	if (record->received) {
		return false;
	}
	if (record->address[0] != '\0' && find(move) == NULL) {
		return fail(move, "its member has restarted; migrate again");
	}
	copy = copy_of(move, BLX__DATA_RECEIVE);
	if (copy != NULL && copy->error.code != 0) {
		return fail(move, copy->error.message);
	}
	if (copy != NULL && record->address[0] == '\0') {
		memcpy(record->address, copy->call.result.address, sizeof record->address);
		return record->address[0] != '\0';
	}
	record->received = copy != NULL && copy->has_ended;
	return record->received;
}

bool blx__agent_copy_data(struct blx__agent_entry *entry, const struct blx__tree *tree,
	const char *id, struct blx__migration *migration)
{
	struct move move = {.entry = entry, .tree = tree, .id = id, .record = migration};
	bool is_target = blx__agent_is_node(entry->agent, migration->to);

	PRE(migration->copy_disks && !entry->wish.vm);

	if (migration->copy_error[0] != '\0') {
		return false;
	}
	if (migration->state == BLX_MIGRATION_PREPARING) {
		return is_target ? answer(&move) : offer(&move);
	}
	return (migration->state == BLX_MIGRATION_COPYING ||
		       migration->state == BLX_MIGRATION_STOPPING) &&
	       strcmp(id, entry->wish.migration) == 0 &&
	       (is_target ? receive_data(&move) : send_data(&move));
}
