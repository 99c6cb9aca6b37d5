/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/agent_sources.h"

#include "store/record/input/delivery_parts.h"
#include "store/record/service/definition.h"
#include "workload/host/run/agent_inputs.h"
#include "workload/host/run/agent_record.h"
#include "workload/host/run/saved_sources.h"

void blx__agent_sources_move(struct sources *to, struct sources *from)
{
	blx__buf_finish(&to->delivery);
	*to = *from;
	*from = (struct sources){.digest = 0};
}

bool blx__agent_sources_have_definition(const struct blx__agent_entry *entry)
{
	int64_t started = entry->started_with != 0 ? entry->started_with : entry->wish.started_with;

	return started == 0 || started == entry->wish.command;
}

bool blx__agent_sources_are_outdated(
	const struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	int64_t started = entry->inputs.is_known ? entry->inputs.started : entry->inputs.recorded;
	int64_t current = blx__agent_inputs_digest(entry, tree);

	return started != 0 && current != 0 && started != current;
}

bool blx__agent_sources_read(struct sources *sources, const struct blx__agent_entry *entry,
	const struct blx__tree *tree, const struct blx__service *service)
{
	blx__buf_reset(&sources->delivery);
	blx__delivery_encode(&sources->delivery, service, tree);
	sources->digest = blx__agent_inputs_digest(entry, tree);
	sources->definition = blx__service_command_digest(service);
	sources->ports = entry->inputs.files->ports;
	if (!blx__buf_ok(&sources->delivery)) {
		blx__buf_finish(&sources->delivery);
		return false;
	}
	return true;
}

void blx__agent_sources_save(const struct blx__agent_entry *entry)
{
	const struct sources *running = &entry->inputs.files->running;
	struct blx__buf bytes = {.data = NULL};

	if (entry->agent->saved == NULL) {
		return;
	}
	if (running->delivery.len > 0) {
		blx__put_u64(&bytes, (uint64_t)entry->wish.epoch);
		blx__put_u64(&bytes, (uint64_t)running->digest);
		blx__put_u64(&bytes, (uint64_t)running->definition);
		blx__put_u64(&bytes, running->ports);
		blx__put_bytes(&bytes, running->delivery.data, running->delivery.len);
	}
	blx__saved_sources_put(entry->agent->saved, entry->service, bytes.data,
		blx__buf_ok(&bytes) ? bytes.len : 0);
	blx__buf_finish(&bytes);
}

struct blx__reader blx__agent_sources_saved(const struct blx__agent_entry *entry)
{
	return entry->agent->saved != NULL
		       ? blx__saved_sources_get(entry->agent->saved, entry->service)
		       : blx__reader_of("", 0);
}

void blx__agent_sources_restore(struct blx__agent_entry *entry)
{
	struct blx__agent_files *files = entry->inputs.files;
	struct sources saved = {.digest = 0};
	struct blx__reader reader = blx__agent_sources_saved(entry);
	int64_t epoch = (int64_t)blx__get_u64(&reader);
	const uint8_t *delivery;
	size_t len;

	if (files->running.delivery.len > 0 || files->is_judged) {
		return;
	}
	saved.digest = (int64_t)blx__get_u64(&reader);
	saved.definition = (int64_t)blx__get_u64(&reader);
	saved.ports = blx__get_u64(&reader);
	delivery = blx__get_bytes(&reader, reader.len, &len);
	if (!blx__reader_done(&reader) || epoch != entry->wish.epoch ||
		saved.digest != entry->inputs.recorded ||
		saved.definition != entry->wish.started_with) {
		return;
	}
	blx__buf_append(&saved.delivery, delivery, len);
	blx__agent_sources_move(&files->running, &saved);
	if (files->recorded.digest != files->running.digest) {
		files->change = files->recorded;
	}
}

void blx__agent_sources_recall(
	struct blx__agent_entry *entry, const struct blx__tree *tree, bool has_change)
{
	struct blx__agent_files *files = entry->inputs.files;
	bool is_same = blx__agent_sources_have_definition(entry) &&
		       blx__agent_inputs_digest(entry, tree) != 0 &&
		       !blx__agent_sources_are_outdated(entry, tree);
	struct blx__service *service;

	files->has_lost_sources = files->has_templates && !is_same;
	if (!is_same || !(files->has_templates || files->reloads)) {
		files->is_judged |= !has_change;
		return;
	}
	service = blx__agent_read(entry, tree);
	if (service != NULL) {
		(void)blx__agent_sources_read(&files->running, entry, tree, service);
		blx__agent_sources_save(entry);
		blx__agent_record_destroy(service);
	}
}

void blx__agent_sources_reseal(struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	struct sources *running = &entry->inputs.files->running;
	struct blx__service *service;

	(void)blx__agent_inputs_digest(entry, tree);
	if (running->delivery.len == 0 || running->stamp == blx__agent_inputs_stamp(entry)) {
		return;
	}
	service = blx__agent_read(entry, tree);
	if (service != NULL) {
		if (blx__delivery_reseal(&running->delivery, service, tree)) {
			running->stamp = blx__agent_inputs_stamp(entry);
			blx__agent_sources_save(entry);
		}
		blx__agent_record_destroy(service);
	}
}
