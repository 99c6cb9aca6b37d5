/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Notices that a secret or a file of a running service has changed. The owner's agent writes a
 * digest of the sources that the unit has started with to the record, so that its next run knows
 * them too.
 */
#include "workload/host/run/agent_inputs.h"

#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/record/deployment/binding.h"
#include "store/record/input/delivery_parts.h"
#include "store/record/input/kept_all.h"
#include "store/record/cluster/settings.h"
#include "workload/host/run/agent_sources.h"

struct blx__agent_sources {
	struct blx__kept_id kept;
	char secrets[BLX__SOURCES_SIZE];
	char files[BLX__SOURCES_SIZE];
	uint64_t revision; /* of the image that the stamp is of */
	uint64_t stamp;    /* that the digest is of */
	int64_t digest;    /* 0: unknown */
	bool has_reload;
	bool has_variables;
	bool are_reloaded; /* as of the stamp */
};

/* Without memory, a change goes unnoticed until the record is written again. */
void blx__agent_inputs_take(struct blx__agent_entry *entry, const struct blx__service *service)
{
	struct blx__agent_inputs *inputs = &entry->inputs;

	inputs->recorded = service->inputs_digest;
	inputs->is_change_recorded = service->inputs_changed != 0;
	blx__free(inputs->sources);
	inputs->sources = entry->wish.owned && blx__service_has_sources(service)
				  ? blx__calloc(1, sizeof *inputs->sources)
				  : NULL;
	if (inputs->sources != NULL) {
		inputs->sources->kept = blx__kept_id_of(service);
		inputs->sources->has_reload = service->reload != 0;
		inputs->sources->has_variables = service->secret_env_count > 0;
		memcpy(inputs->sources->secrets, service->secrets, sizeof service->secrets);
		memcpy(inputs->sources->files, service->files, sizeof service->files);
	}
}

/* A record without a binding may be one of 0.2.0, whose copies must not wait for the leader. */
static bool has_version(const struct blx__tree *tree, const struct blx__kept_id *id)
{
	const struct blx__item *item = blx__tree_child(tree, BLX__DEPLOYMENTS_DIR, id->deployment);
	BLX__CLEANUP_FREE struct blx__deployment *record = blx__malloc(sizeof *record);
	bool has = false;
	int64_t bound;

	if (item == NULL || record == NULL ||
		blx__deployment_decode(blx__item_value(item), item->value_len, record, NULL) != 0) {
		return false;
	}
	bound = blx__binding_version(record);
	for (size_t i = 0; i < record->versions_count; i++) {
		has |= record->versions[i].digest == id->digest &&
		       (bound == 0 || record->versions[i].version <= bound);
	}
	blx__deployment_finish(record);
	return has;
}

/* With sharded services, a copy's record may arrive before its version and what that keeps. The
 * copy would then get older contents. */
static bool are_behind(const struct blx__service *service, const struct blx__tree *tree)
{
	struct blx__kept_id id = blx__kept_id_of(service);

	return id.digest != 0 && blx__kept_is_allowed(tree) &&
	       !blx__kept_has_all(tree, &id, service->secrets, service->files) &&
	       !has_version(tree, &id);
}

bool blx__agent_inputs_prepare(struct blx__agent_call *call, const struct blx__tree *tree)
{
	const struct blx__service *service = call->service;
	struct blx__kept_id kept = blx__kept_id_of(service);
	struct blx__buf buf;

	if (!blx__service_has_inputs(service)) {
		return true;
	}
	if (are_behind(service, tree)) {
		return false;
	}
	blx__buf_init(&buf);
	blx__delivery_encode(&buf, service, tree);
	if (!blx__buf_ok(&buf)) {
		blx__buf_finish(&buf);
		return false;
	}
	call->inputs = blx__buf_take(&buf, &call->setup.inputs_len);
	call->setup.inputs = call->inputs;
	if (blx__service_has_sources(service)) {
		call->sources_digest =
			blx__sources_digest(tree, &kept, service->secrets, service->files);
	}
	return true;
}

/* A copy without kept contents sees each put, as all others do at that moment. */
static bool are_reloaded(const struct blx__agent_sources *sources, const struct blx__tree *tree)
{
	return sources->has_reload &&
	       (sources->kept.digest == 0 ||
		       blx__kept_has_all(tree, &sources->kept, sources->secrets, sources->files));
}

int64_t blx__agent_inputs_digest(const struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	struct blx__agent_sources *sources = entry->inputs.sources;
	uint64_t stamp;

	if (sources == NULL) {
		return 0;
	}
	if (sources->revision != entry->agent->revision || sources->digest == 0) {
		stamp = blx__sources_stamp(tree, &sources->kept, sources->secrets, sources->files);
		if (stamp != sources->stamp) {
			sources->digest = blx__sources_digest(
				tree, &sources->kept, sources->secrets, sources->files);
			sources->are_reloaded = are_reloaded(sources, tree);
		}
		sources->stamp = stamp;
		sources->revision = entry->agent->revision;
	}
	return sources->digest;
}

uint64_t blx__agent_inputs_stamp(const struct blx__agent_entry *entry)
{
	return entry->inputs.sources != NULL ? entry->inputs.sources->stamp : 0;
}

/* If the unit's sources are lost, any change may be that of a variable. The leader knows better for
 * a copy, which it replaces in that case. */
static bool may_need_new_variable(
	const struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	const struct blx__agent_sources *sources = entry->inputs.sources;
	const struct blx__agent_files *files = entry->inputs.files;

	return files != NULL && files->running.delivery.len > 0
		       ? blx__delivery_has_outdated_variable(
				 &files->running.delivery, &sources->kept, tree)
		       : sources->kept.digest == 0;
}

bool blx__agent_inputs_are_reloaded(
	const struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	const struct blx__agent_sources *sources = entry->inputs.sources;

	return sources != NULL && sources->are_reloaded &&
	       !(sources->has_variables && may_need_new_variable(entry, tree));
}

void blx__agent_inputs_follow(struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	struct blx__agent_inputs *inputs = &entry->inputs;

	if (inputs->sources != NULL && blx__agent_inputs_digest(entry, tree) == 0) {
		inputs->has_lacked = true;
	} else if (inputs->has_lacked && !entry->start.busy && entry->state.failed.code == 0) {
		/* Not earlier, because the report of a failure begins a back-off. */
		inputs->has_lacked = false;
		blx__agent_notify(entry, BLX__ON_CAUSE_GONE);
	}
}

/* A missing source is no change, because a restart would fail. A reload needs no restart. */
static bool has_changed(
	const struct blx__agent_entry *entry, const struct blx__tree *tree, int64_t *ret_started)
{
	const struct blx__agent_inputs *inputs = &entry->inputs;
	int64_t current = blx__agent_inputs_digest(entry, tree);

	*ret_started = inputs->is_known ? inputs->started : inputs->recorded;
	if (*ret_started == 0 && !inputs->is_known && entry->state.set_up != 0) {
		*ret_started = current; /* an earlier run has ended before its report */
	}
	return *ret_started != 0 && current != 0 && current != *ret_started &&
	       !blx__agent_inputs_are_reloaded(entry, tree);
}

bool blx__agent_inputs_are_unreported(
	const struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	const struct blx__agent_inputs *inputs = &entry->inputs;
	int64_t started;

	if (!entry->wish.owned || entry->start.busy ||
		(inputs->sources == NULL && inputs->recorded == 0)) {
		return false;
	}
	return (has_changed(entry, tree, &started) != inputs->is_change_recorded ||
		       started != inputs->recorded) &&
	       blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_INPUTS;
}

void blx__agent_inputs_report(const struct blx__agent_entry *entry, const struct blx__tree *tree,
	struct blx__service *service)
{
	if (blx__agent_inputs_are_unreported(entry, tree)) {
		service->inputs_changed = has_changed(entry, tree, &service->inputs_digest);
	}
}
