/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/former.h"

#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/record/deployment/copy.h"
#include "store/record/input/inputs.h"
#include "store/record/service/program.h"
#include "store/record/table/encode.h"
#include "store/record/table/same.h"

#include <string.h>

/* With the next state directory, the former user would make it, and the next user could not have
 * it.
 */
static const char *const kept_fields[] = {"program", "command", "user", "groups",
	"privileged_ports", "state_directory", "env", "secrets", "secret_env", "files",
	"file_options", "reload", NULL};

/* A copy is replaced by one of another version, and each run of a job takes the present one. */
static bool needs_former(const struct blx__service *service)
{
	return (blx__service_has_program(service) || service->after_count > 0) && !service->vm &&
	       !blx__service_is_copy(service) && !blx__service_is_job(service);
}

int blx__former_encode(const struct blx__service *service, char ret_text[BLX__FORMER_SIZE])
{
	const struct blx__record *record = blx__record_of(BLX_RECORD_SERVICE);
	BLX__CLEANUP_FREE char *text = NULL;
	json_t *fields;
	int rv = 0;

	memset(ret_text, 0, BLX__FORMER_SIZE);
	if (!needs_former(service)) {
		return 0;
	}
	fields = json_object();
	for (const char *const *name = kept_fields; *name != NULL; name++) {
		const struct blx__field *field = blx__field_find(record, *name);

		if (!blx__field_has_default(field, service)) {
			rv |= json_object_set_new(fields, *name, blx__field_write(field, service));
		}
	}
	text = rv == 0 && fields != NULL ? blx__json_text(fields, JSON_COMPACT | JSON_SORT_KEYS)
					 : NULL;
	json_decref(fields);
	if (text != NULL && strlen(text) < BLX__FORMER_SIZE) {
		memcpy(ret_text, text, strlen(text) + 1);
	}
	return text != NULL ? 0 : BLX_ENOMEM;
}

static const char *dict_find(const char *dict, const char *name)
{
	BLX__DICT_FOREACH (at, dict) {
		if (strcmp(at, name) == 0) {
			return blx__dict_value(at);
		}
	}
	return NULL;
}

/* A source that is gone gives way to the present one of the same name, if that exists. */
static void keep_existing(char former[BLX__SOURCES_SIZE], const char *present,
	enum blx__input_kind kind, const struct blx__tree *tree)
{
	char kept[BLX__SOURCES_SIZE] = "";
	size_t len = 0;

	BLX__DICT_FOREACH (name, former) {
		const char *source = blx__dict_value(name);

		if (blx__source_item(tree, kind, source) == NULL) {
			source = dict_find(present, name);
		}
		if (source != NULL && blx__source_item(tree, kind, source) != NULL &&
			len + strlen(name) + strlen(source) + 2 < sizeof kept) {
			len = (size_t)(stpcpy(stpcpy(kept + len, name) + 1, source) + 1 - kept);
		}
	}
	memcpy(former, kept, sizeof kept);
}

bool blx__former_restore(struct blx__service *service, const struct blx__tree *tree)
{
	const struct blx__record *record = blx__record_of(BLX_RECORD_SERVICE);
	const char *text = service->started_definition;
	BLX__CLEANUP_FREE struct blx__service *former =
		text[0] != '\0' ? blx__malloc(sizeof *former) : NULL;

	if (former == NULL || blx__record_decode(record, text, strlen(text), former, NULL) != 0) {
		return false;
	}
	blx__free(former->extra);
	keep_existing(former->secrets, service->secrets, BLX__INPUT_SECRET, tree);
	keep_existing(former->files, service->files, BLX__INPUT_FILE, tree);
	for (const char *const *name = kept_fields; *name != NULL; name++) {
		blx__field_copy(blx__field_find(record, *name), service, former);
	}
	return true;
}

int blx__former_parse(const json_t *service, json_t **ret_former)
{
	const json_t *text = json_object_get(service, "started_definition");
	bool is_nomem = false;

	*ret_former = json_string_length(text) > 0 ? blx__json_parse(json_string_value(text),
							     json_string_length(text), 0, &is_nomem)
						   : NULL;
	return is_nomem ? BLX_ENOMEM : 0;
}

bool blx__former_has_program(const struct blx__service *service, const char *sha256)
{
	json_t *fields = blx__json_loads(service->started_definition, 0);
	const char *kept =
		json_string_value(json_object_get(json_object_get(fields, "program"), "sha256"));
	bool has = kept != NULL && strcmp(kept, sha256) == 0;

	json_decref(fields);
	return has;
}
