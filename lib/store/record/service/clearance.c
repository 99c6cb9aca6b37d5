/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/clearance.h"

#include "core/base/crc32c.h"
#include "core/base/format.h"
#include "store/record/cluster/settings.h"
#include "store/record/deployment/copy.h"
#include "store/record/job/job.h"
#include "store/record/table/dict.h"
#include "store/record/table/words.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define CLEARANCES_KEY "clearances"

bool blx__clearances_are_allowed(const struct blx__tree *tree)
{
	return blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_CLEARANCES;
}

static uint32_t crc_of_string(uint32_t crc, const char *string)
{
	return blx__crc32c(crc, string, strlen(string) + 1);
}

static void format_clearance(
	int64_t definition, const char *job, char ret_clearance[BLX__CLEARANCE_SIZE])
{
	char digest[24];

	(void)snprintf(digest, sizeof digest, "%" PRId64, definition);
	(void)snprintf(ret_clearance, BLX__CLEARANCE_SIZE, "%08" PRIx32,
		crc_of_string(crc_of_string(0, digest), job));
}

bool blx__clearances_have(
	const struct blx__clearances *clearances, int64_t definition, const char *job)
{
	char clearance[BLX__CLEARANCE_SIZE];

	format_clearance(definition, job, clearance);
	for (size_t i = clearances->count; i-- > 0;) {
		if (strcmp(clearances->list[i], clearance) == 0) {
			return true;
		}
	}
	return false;
}

void blx__clearances_add(struct blx__clearances *clearances, int64_t definition, const char *job)
{
	if (blx__clearances_have(clearances, definition, job)) {
		return;
	}
	if (clearances->count == BLX__CLEARANCES_MAX) {
		clearances->count--;
		memmove(clearances->list, clearances->list + 1,
			clearances->count * sizeof clearances->list[0]);
	}
	format_clearance(definition, job, clearances->list[clearances->count++]);
}

void blx__clearances_read(const json_t *list, struct blx__clearances *clearances)
{
	clearances->count = 0;
	for (size_t i = 0; i < json_array_size(list) && clearances->count < BLX__CLEARANCES_MAX;
		i++) {
		const json_t *clearance = json_array_get(list, i);

		if (json_string_length(clearance) == BLX__CLEARANCE_SIZE - 1) {
			memcpy(clearances->list[clearances->count++], json_string_value(clearance),
				BLX__CLEARANCE_SIZE);
		}
	}
}

bool blx__clearances_pass(const struct blx__clearances *clearances, int64_t definition,
	bool has_run, const char *name, enum blx__dependency state)
{
	if (blx__dependency_is_barring(state)) {
		return has_run || blx__clearances_have(clearances, definition, name);
	}
	return state == BLX__DEPENDENCY_ABSENT ? blx__clearances_have(clearances, definition, name)
					       : blx__dependency_is_met(state);
}

int64_t blx__service_clearance_digest(const struct blx__service *service, const char *runner)
{
	uint32_t crc = blx__crc32c(
		0, service->command, blx__words_len(service->command, service->command_count));

	crc = blx__crc32c(crc, service->env, blx__dict_len(service->env) + 1);
	crc = crc_of_string(crc_of_string(crc, service->unit), service->user);
	return crc_of_string(crc_of_string(crc, service->program.sha256), runner);
}

bool blx__service_lacks_clearance(const struct blx__tree *tree, const struct blx__service *service)
{
	int64_t definition = blx__service_clearance_digest(service, "");

	if (service->vm || blx__service_is_copy(service) || blx__service_is_job(service) ||
		!blx__clearances_are_allowed(tree)) {
		return false;
	}
	for (size_t i = 0; i < service->after_count; i++) {
		enum blx__dependency state = blx__dependency_state(tree, service->after[i]);

		if ((blx__dependency_is_barring(state) || state == BLX__DEPENDENCY_JOB_SUCCEEDED) &&
			!blx__clearances_have(
				&service->clearances, definition, service->after[i])) {
			return true;
		}
	}
	return false;
}

/* ---- deployments ---------------------------------------------------------------- */

bool blx__version_passes(const struct blx__deployment *deployment,
	const struct blx__version *version, const char *name, enum blx__dependency state)
{
	bool has_run = false;

	for (size_t i = 0; i < deployment->versions_count; i++) {
		const struct blx__version *other = &deployment->versions[i];

		has_run |= other->state == BLX__VERSION_COMPLETE &&
			   other->definition == version->definition;
	}
	return blx__clearances_pass(
		&deployment->clearances, version->definition, has_run, name, state);
}

int blx__deployment_write_clearances(struct blx__deployment *deployment)
{
	json_t *list = json_array();

	for (size_t i = 0; i < deployment->clearances.count; i++) {
		if (json_array_append_new(list, json_string(deployment->clearances.list[i])) != 0) {
			json_decref(list);
			return BLX_ENOMEM;
		}
	}
	return json_object_set_new(deployment->root, CLEARANCES_KEY, list) == 0 ? 0 : BLX_ENOMEM;
}

void blx__deployment_read_clearances(struct blx__deployment *deployment)
{
	blx__clearances_read(
		json_object_get(deployment->root, CLEARANCES_KEY), &deployment->clearances);
}
