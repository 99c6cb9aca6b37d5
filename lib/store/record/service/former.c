/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/former.h"

#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/record/deployment/copy.h"
#include "store/record/service/program.h"
#include "store/record/table/encode.h"
#include "store/record/table/same.h"

#include <string.h>

/* With the next state directory, the former user would make it, and the next user could not have
 * it.
 */
static const char *const kept_fields[] = {
	"program", "command", "user", "groups", "privileged_ports", "state_directory", "env", NULL};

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

bool blx__former_restore(struct blx__service *service)
{
	const struct blx__record *record = blx__record_of(BLX_RECORD_SERVICE);
	const char *text = service->started_definition;
	BLX__CLEANUP_FREE struct blx__service *former =
		text[0] != '\0' ? blx__malloc(sizeof *former) : NULL;

	if (former == NULL || blx__record_decode(record, text, strlen(text), former, NULL) != 0) {
		return false;
	}
	blx__free(former->extra);
	for (const char *const *name = kept_fields; *name != NULL; name++) {
		blx__field_copy(blx__field_find(record, *name), service, former);
	}
	return true;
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
