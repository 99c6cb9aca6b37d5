/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/wait_reverts.h"

#include "ops/base/json.h"

#include <blixard/blixard.h>

/* The wait may have used up its time. */
#define READ_MS 1000

struct reverts {
	blx_client *client;
	const struct desired *desired;
	json_t *result;
};

static const char *program_of(const json_t *definition)
{
	return blx__field_string(json_object_get(definition, "program"), "sha256");
}

static json_t *definition_of(const json_t *entry)
{
	return json_loads(blx__field_string(entry, "value"), 0, NULL);
}

static bool has_reverted(const struct reverts *reverts, const char *name, const char *sha256)
{
	blx_read_opts opts = {
		sizeof opts, .timeout_ms = READ_MS, .consistency = BLX_READ_LINEARIZABLE};
	char *text = NULL;
	json_t *status = blx_deployment_status(reverts->client, name, &opts, &text, NULL) == 0
				 ? json_loads(text, 0, NULL)
				 : NULL;
	bool has = (blx__field_is(status, "rollout", "Reverted") ||
			   blx__field_is(status, "rollout", "Reverting")) &&
		   strcmp(program_of(json_object_get(status, "definition")), sha256) != 0;

	json_decref(status);
	blx_free(text);
	return has;
}

static void note(
	const struct reverts *reverts, size_t section, const char *name, const char *failed)
{
	if (json_object_get(reverts->result, "notes") == NULL) {
		(void)json_object_set_new(reverts->result, "notes", json_array());
	}
	(void)json_array_append_new(json_object_get(reverts->result, "notes"),
		json_sprintf("%s %s: it keeps the new program, although %s has returned to the "
			     "former one; \"blixard release rollback\" returns both",
			blx__apply_sections[section].kind, name, failed));
}

static void note_keepers(const struct reverts *reverts, const char *failed, const char *sha256)
{
	for (size_t section = SECTION_SERVICES; section < SECTIONS; section++) {
		const char *name;
		json_t *entry;

		json_object_foreach(reverts->desired->entries[section], name, entry)
		{
			json_t *definition = definition_of(entry);

			if (strcmp(name, failed) != 0 &&
				strcmp(program_of(definition), sha256) == 0 &&
				(section != SECTION_DEPLOYMENTS ||
					!has_reverted(reverts, name, sha256))) {
				note(reverts, section, name, failed);
			}
			json_decref(definition);
		}
	}
}

void blx__wait_note_reverts(blx_client *client, const struct desired *desired, json_t *result)
{
	const struct reverts reverts = {client, desired, result};
	const json_t *not_ready = json_object_get(result, "not_ready");

	for (size_t i = 0; i < json_array_size(not_ready); i++) {
		const char *name = blx__field_string(json_array_get(not_ready, i), "name");
		json_t *definition =
			definition_of(json_object_get(desired->entries[SECTION_DEPLOYMENTS], name));
		const char *sha256 = program_of(definition);

		if (sha256[0] != '\0' && has_reverted(&reverts, name, sha256)) {
			note_keepers(&reverts, name, sha256);
		}
		json_decref(definition);
	}
}
