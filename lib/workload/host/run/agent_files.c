/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/agent_files.h"

#include "core/base/assert.h"
#include "core/base/crc32c.h"
#include "core/base/log_event.h"
#include "core/base/mem.h"
#include "store/record/input/delivery_parts.h"
#include "store/record/input/file_options.h"
#include "store/record/service/definition.h"
#include "store/record/service/port_variables.h"
#include "store/record/service/state_variable.h"
#include "store/record/service/ports.h"
#include "store/record/table/words.h"
#include "workload/host/decide/reload.h"
#include "workload/host/run/agent_inputs.h"
#include "workload/host/run/agent_ranges.h"
#include "workload/host/run/agent_record.h"
#include "workload/host/run/agent_sources.h"

#include <stdio.h>

#define UPDATE_TIMEOUT_MS 120000
#define TEST_TIMEOUT_MS   10000

#define LOST_SOURCES                                                                               \
	"its templates are not kept current, because its definition, a secret or a file has "      \
	"changed since its start; restart it"

/* A call of the units. */
struct update {
	struct blx__agent *agent;
	struct blx__agent_entry *entry; /* NULL: the result is of no interest any more */
	struct blx__unit_call unit;
	struct blx__unit_setup setup;
	struct blx__buf inputs;
	const char **test; /* owned; NULL: none */
	char service[BLX_NAME_SIZE];
	char manager[BLX__MANAGER_SIZE];
	char name[BLX_UNIT_NAME_SIZE];
	char user[BLX__RUN_USER_SIZE]; /* of the test, like the next */
	char program[sizeof((struct blx__program *)0)->sha256];
};

static bool is_same_failure(const struct failure *a, const struct failure *b)
{
	return a->digest == b->digest && blx__agent_is_same_detail(a->cause, b->cause);
}

/* ---- the record ----------------------------------------------------------------- */

/* The unit has no process, or a new one. */
static void reset(struct blx__agent_files *files)
{
	if (files->update != NULL) {
		files->update->entry = NULL;
	}
	files->update = NULL;
	files->state = (struct blx__reload){.sent = BLX__RELOAD_WAIT};
	files->change = (struct failure){.digest = 0};
	files->is_judged = true;
	files->has_lost_sources = false;
	blx__agent_sources_move(&files->running, &(struct sources){.digest = 0});
	blx__agent_sources_move(&files->changed, &(struct sources){.digest = 0});
}

void blx__agent_files_drop(struct blx__agent_entry *entry)
{
	struct blx__agent_files *files = entry->inputs.files;

	if (files != NULL) {
		reset(files);
		blx__agent_sources_save(entry);
		blx__buf_finish(&files->starting.delivery);
		blx__agent_ranges_finish(&files->ranges, entry->agent);
		blx__free(files);
		entry->inputs.files = NULL;
	}
}

static bool is_kept_current(const struct blx__service *service)
{
	return service->reload || blx__service_has_templates(service);
}

static uint64_t ports_digest(const struct blx__service *service)
{
	uint64_t digest = 0;

	for (size_t i = 0; i < service->ports_count; i++) {
		digest = digest * UINT16_MAX + blx__service_port(service, service->ports[i].name);
	}
	return digest;
}

/* Without memory, the next start or record tries again. */
void blx__agent_files_take(struct blx__agent_entry *entry, const struct blx__service *service)
{
	struct blx__agent_files *files;

	if (!entry->wish.owned) {
		blx__agent_files_drop(entry);
	} else if (entry->inputs.files == NULL &&
		   (is_kept_current(service) || service->reload_error[0] != '\0' ||
			   blx__agent_sources_saved(entry).len > 0)) {
		entry->inputs.files = blx__calloc(1, sizeof *files);
	}
	files = entry->inputs.files;
	if (files != NULL) {
		files->has_templates = blx__service_has_templates(service);
		files->reloads = service->reload != 0;
		files->manner = blx__crc32c(
			blx__crc32c(0, service->reload_signal, strlen(service->reload_signal)),
			service->reload_test,
			blx__words_len(service->reload_test, service->reload_test_count));
		files->ports = ports_digest(service);
		files->recorded.digest = service->reload_failed;
		memcpy(files->recorded.cause, service->reload_error, sizeof files->recorded.cause);
		blx__agent_sources_restore(entry);
	}
}

/* A refused change must not hide that the unit's endpoints are outdated. */
static struct failure failure_of(const struct blx__agent_files *files)
{
	bool has_failed_refresh = files->state.failed_facts != 0;
	struct failure both = {.digest = files->change.digest};

	if (files->state.failed_change == 0) {
		return has_failed_refresh        ? files->refresh
		       : files->has_lost_sources ? (struct failure){.cause = LOST_SOURCES}
						 : (struct failure){.digest = 0};
	}
	if (!has_failed_refresh && !files->has_lost_sources) {
		return files->change;
	}
	(void)snprintf(both.cause, sizeof both.cause,
		"its templates are not kept current: %.80s; a change has failed: %.116s",
		has_failed_refresh ? files->refresh.cause : "its member has restarted",
		files->change.cause);
	blx__text_cut_whole(both.cause);
	return both;
}

bool blx__agent_files_are_unreported(const struct blx__agent_entry *entry)
{
	const struct blx__agent_files *files = entry->inputs.files;
	struct failure failure;

	if (files == NULL || !files->is_judged) {
		return false;
	}
	failure = failure_of(files);
	return !is_same_failure(&failure, &files->recorded);
}

void blx__agent_files_report(const struct blx__agent_entry *entry, struct blx__service *service)
{
	if (blx__agent_files_are_unreported(entry)) {
		struct failure failure = failure_of(entry->inputs.files);

		service->reload_failed = failure.digest;
		memcpy(service->reload_error, failure.cause, sizeof service->reload_error);
	}
}

/* ---- a start -------------------------------------------------------------------- */

/* After a crash, the unit may start with the sources that it had. An operator's restart asks for
 * those of the store. */
static bool may_start_as_before(const struct blx__agent_entry *entry)
{
	const struct blx__agent_files *files = entry->inputs.files;

	return files->running.delivery.len > 0 && files->running.ports == files->ports &&
	       blx__agent_sources_have_definition(entry) &&
	       entry->wish.restart <= entry->wish.restarted;
}

static bool has_refused(const struct blx__agent_call *call)
{
	const struct blx__agent_files *files = call->entry->inputs.files;

	return files->change.digest != 0 && files->change.digest == call->sources_digest;
}

static void start_with(
	struct blx__agent_call *call, const void *delivery, size_t len, int64_t digest)
{
	struct sources *starting = &call->entry->inputs.files->starting;

	blx__buf_reset(&starting->delivery);
	blx__buf_append(&starting->delivery, delivery, len);
	starting->digest = call->sources_digest = digest;
	starting->definition = blx__service_command_digest(call->service);
	starting->ports = call->entry->inputs.files->ports;
}

static void start_as_before(struct blx__agent_call *call)
{
	const struct sources *running = &call->entry->inputs.files->running;

	start_with(call, running->delivery.data, running->delivery.len, running->digest);
}

static int start_fill(struct blx__agent_call *call, const struct blx__tree *tree,
	struct blx__buf *to, blx_error *error)
{
	struct blx__agent_files *files = call->entry->inputs.files;

	*error = (blx_error)BLX_ERROR_INIT;
	blx__buf_reset(to);
	return blx__buf_ok(&files->starting.delivery)
		       ? blx__agent_ranges_fill(&files->ranges, call->entry->agent, tree,
				 call->service, &files->starting.delivery, to, error)
		       : BLX_ENOMEM;
}

bool blx__agent_files_prepare(struct blx__agent_call *call, const struct blx__tree *tree)
{
	struct blx__agent_entry *entry = call->entry;
	bool only_binds = call->was_up && call->unit.verb == BLX_UNIT_START;
	struct blx__buf filled = {.data = NULL};
	blx_error error;
	int rv;

	if (!is_kept_current(call->service)) {
		return true;
	}
	blx__agent_files_take(entry, call->service);
	if (entry->inputs.files == NULL) {
		return false;
	}
	start_with(call, call->inputs, call->setup.inputs_len, call->sources_digest);
	rv = start_fill(call, tree, &filled, &error);
	if ((rv == BLX_EINVAL || rv == BLX_ETOOBIG || has_refused(call)) &&
		may_start_as_before(entry)) {
		start_as_before(call);
		rv = start_fill(call, tree, &filled, &error);
	}
	if (rv != 0) {
		blx__buf_reset(&filled);
		blx__delivery_encode_head(&filled, call->service, error.message);
	}
	if (rv == BLX_ENOMEM || !blx__buf_ok(&filled) || (rv == BLX_EBUSY && !only_binds)) {
		blx__buf_finish(&filled);
		return false;
	}
	blx__free(call->inputs);
	call->inputs = blx__buf_take(&filled, &call->setup.inputs_len);
	call->setup.inputs = call->inputs;
	return true;
}

void blx__agent_files_started(struct blx__agent_entry *entry)
{
	struct blx__agent_files *files = entry->inputs.files;
	struct failure change = {.digest = 0};
	uint64_t failed_change = 0;

	if (files == NULL) {
		return;
	}
	/* A start with the same sources keeps the refusal, or the next one would take the change.
	 */
	if (files->running.delivery.len > 0 && files->starting.digest == files->running.digest) {
		change = files->change;
		failed_change = files->state.failed_change;
	}
	reset(files);
	files->change = change;
	files->state.failed_change = failed_change;
	if (is_kept_current(entry->start.service)) {
		blx__agent_sources_move(&files->running, &files->starting);
	}
	blx__agent_sources_save(entry);
}

/* ---- an update ------------------------------------------------------------------ */

static void conclude(struct blx__agent_entry *entry, const blx_error *error)
{
	struct blx__agent_files *files = entry->inputs.files;
	struct blx__agent *agent = entry->agent;
	bool is_change = files->state.sent == BLX__RELOAD_CHANGE;
	struct failure before = failure_of(files);
	struct failure failure = {
		.digest = is_change ? files->changed.digest : files->running.digest};
	enum blx__reload_outcome outcome =
		blx__reload_end(&files->state, error->code, agent->ops->mono_ns(agent->data));

	if (is_change && outcome == BLX__RELOAD_TAKEN) {
		entry->inputs.started = files->changed.digest;
		entry->inputs.is_known = true;
		files->has_lost_sources = false;
		files->change = (struct failure){.digest = 0};
		blx__agent_sources_move(&files->running, &files->changed);
		blx__agent_sources_save(entry);
	}
	blx__buf_finish(&files->changed.delivery);
	files->is_judged |= outcome != BLX__RELOAD_POSTPONED;
	if (outcome != BLX__RELOAD_FAILED) {
		return;
	}
	(void)snprintf(failure.cause, sizeof failure.cause, "%.*s", (int)sizeof failure.cause - 1,
		error->message[0] != '\0' ? error->message : blx_strerror(error->code));
	blx__text_cut_whole(failure.cause);
	*(is_change ? &files->change : &files->refresh) = failure;
	failure = failure_of(files);
	if (!is_same_failure(&before, &failure)) {
		blx__log_event(BLX__LOGGED(UNIT_ERROR, agent->node, .service = entry->service,
				       .code = error->code),
			"%s: %s keeps its previous files: %s", agent->node, entry->service,
			failure.cause);
	}
}

static void update_free(struct update *update)
{
	if (update != NULL) {
		blx__buf_finish(&update->inputs);
		blx__free((void *)update->test);
		blx__free(update);
	}
}

static void on_updated(struct blx__unit_call *unit, const blx_error *error)
{
	struct update *update = unit->data;
	struct blx__agent *agent = update->agent;

	INVARIANT(agent->under_way > 0);
	agent->under_way--;
	if (update->entry != NULL) {
		update->entry->inputs.files->update = NULL;
		conclude(update->entry, error);
	}
	update_free(update);
	agent->ops->wake(agent->data);
}

/* Takes the update. */
static void update_send(struct blx__agent_entry *entry, struct update *update)
{
	struct blx__agent *agent = entry->agent;

	PRE(!agent->ending);

	update->agent = agent;
	memcpy(update->service, entry->service, sizeof update->service);
	memcpy(update->manager, entry->manager, sizeof update->manager);
	memcpy(update->name, entry->unit, sizeof update->name);
	update->setup.service = update->service;
	update->setup.node = agent->node;
	update->setup.epoch = (uint64_t)entry->wish.epoch;
	update->setup.inputs = update->inputs.data;
	update->setup.inputs_len = update->inputs.len;
	update->unit = (struct blx__unit_call){.verb = BLX__UNIT_UPDATE,
		.manager = update->manager,
		.unit = update->name,
		.setup = &update->setup,
		.timeout_ms = UPDATE_TIMEOUT_MS,
		.done = on_updated,
		.data = update};
	entry->inputs.files->update = update;
	agent->under_way++;
	agent->units->ops->call(agent->units, &update->unit);
}

/* Never 0. */
static uint64_t facts_of(const struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	const struct blx__agent_files *files = entry->inputs.files;
	uint64_t facts =
		blx__agent_ranges_digest(&files->ranges, entry->agent, tree) + files->ports;

	return facts != 0 ? facts : 1;
}

/* The test runs as a check does. */
static int update_add_test(struct update *update, const struct blx__service *service)
{
	BLX__CLEANUP_FREE char *words =
		blx__memdup(service->reload_test, sizeof service->reload_test);
	struct blx__unit_setup *setup = &update->setup;

	if (words == NULL) {
		return BLX_ENOMEM;
	}
	blx__ports_expand_command(service, words, service->reload_test_count);
	memcpy(update->user, update->entry->user.wanted, sizeof update->user);
	memcpy(update->program, update->entry->delivery.started, sizeof update->program);
	update->test =
		blx__state_expand_argv(service->state_directory, words, service->reload_test_count);
	setup->argv = update->test;
	setup->user = update->user[0] != '\0' ? update->user : NULL;
	setup->program_sha256 = update->program[0] != '\0' ? update->program : NULL;
	setup->stop_timeout_ms = TEST_TIMEOUT_MS;
	return update->test != NULL ? 0 : BLX_ENOMEM;
}

static int update_fill(struct update *update, const struct blx__tree *tree,
	const struct blx__service *service, bool is_change, blx_error *error)
{
	struct blx__agent_entry *entry = update->entry;
	struct blx__agent_files *files = entry->inputs.files;
	int rv;

	if (is_change && !blx__agent_sources_read(&files->changed, entry, tree, service)) {
		return BLX_ENOMEM;
	}
	rv = blx__agent_ranges_fill(&files->ranges, entry->agent, tree, service,
		is_change ? &files->changed.delivery : &files->running.delivery, &update->inputs,
		error);
	if (rv == 0 && !is_change) {
		blx__agent_ranges_trim(&files->ranges, entry->agent);
	}
	return rv == 0 && service->reload_test_count > 0 ? update_add_test(update, service) : rv;
}

static void update_begin(struct blx__agent_entry *entry, const struct blx__tree *tree,
	enum blx__reload_action action, struct blx__reload_view *view)
{
	bool is_change = action == BLX__RELOAD_CHANGE;
	struct blx__service *service = blx__agent_read(entry, tree);
	blx_error error = BLX_ERROR_INIT;
	struct update *update;
	int rv = BLX_ENOMEM;

	if (service == NULL) {
		return; /* the record has changed */
	}
	update = blx__calloc(1, sizeof *update);
	if (update != NULL) {
		update->entry = entry;
		rv = update_fill(update, tree, service, is_change, &error);
	}
	view->facts = facts_of(entry, tree); /* the templates may have named further lists */
	blx__reload_begin(&entry->inputs.files->state, action, view);
	if (rv == 0) {
		update_send(entry, update);
	} else {
		update_free(update);
		error.code = rv;
		conclude(entry, &error);
	}
	blx__agent_record_destroy(service);
}

/* ---- a poll --------------------------------------------------------------------- */

/* A failed change is tried again after another put, another signal or test, or another list. */
static uint64_t change_of(const struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	const struct blx__agent_files *files = entry->inputs.files;

	if (!files->reloads || !blx__agent_sources_have_definition(entry) ||
		!blx__agent_sources_are_outdated(entry, tree) ||
		!blx__agent_inputs_are_reloaded(entry, tree)) {
		return 0;
	}
	return (blx__agent_inputs_stamp(entry) + ((uint64_t)files->manner << 32) +
		       2 * entry->agent->report.list_generation) |
	       1;
}

void blx__agent_files_poll(
	struct blx__agent_entry *entry, const struct blx__tree *tree, bool is_starting)
{
	struct blx__agent_files *files = entry->inputs.files;
	const struct blx__agent_wish *wish = &entry->wish;
	const struct blx__agent *agent = entry->agent;
	struct blx__reload_view view;
	enum blx__reload_action action;

	if (files == NULL) {
		return;
	}
	if (!blx__agent_wish_is_to_run(wish)) {
		reset(files);
		blx__agent_sources_save(entry);
		blx__agent_ranges_finish(&files->ranges, entry->agent);
		return;
	}
	view = (struct blx__reload_view){.now_ns = agent->ops->mono_ns(agent->data),
		.phase = entry->state.phase,
		.change = change_of(entry, tree),
		.is_wanted = !wish->is_suspended && !entry->start.busy && !entry->stop.busy &&
			     !entry->has_former_unit && entry->refused.code == 0,
		.is_too_early = files->reloads && is_starting,
		.is_current =
			agent->ops->is_current == NULL || agent->ops->is_current(agent->data)};
	if (files->running.delivery.len == 0 && view.phase == BLX__UNIT_IS_RUNNING &&
		view.is_current) {
		blx__agent_sources_recall(entry, tree, view.change != 0);
	}
	blx__agent_sources_reseal(entry, tree);
	view.facts = files->running.delivery.len > 0 ? facts_of(entry, tree) : 0;
	action = blx__reload_poll(&files->state, &view);
	if (action != BLX__RELOAD_WAIT) {
		update_begin(entry, tree, action, &view);
	}
}
