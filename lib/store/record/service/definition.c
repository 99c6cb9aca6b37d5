/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/definition.h"

#include "core/base/crc32c.h"
#include "store/record/table/fields.h"
#include "store/record/input/inputs.h"
#include "store/record/service/former.h"
#include "store/record/service/program.h"
#include "store/record/table/words.h"

#include <string.h>

static const char *kind_name(int kind)
{
	const struct blx__field *constraints =
		blx__field_find(blx__record_of(BLX_RECORD_SERVICE), "constraints");

	return blx__field_find(constraints->of, "kind")->names[kind];
}

static bool has_kind(const struct blx__constraint *constraint)
{
	return constraint->kind >= BLX__CONSTRAINT_ON_NODE &&
	       constraint->kind <= BLX__CONSTRAINT_LABEL_ABSENT;
}

/* Returns what the constraint lacks; NULL: nothing. */
static const char *constraint_lack(const struct blx__constraint *constraint)
{
	int kind = constraint->kind;
	bool has_limit = kind == BLX__CONSTRAINT_MAX_PER_NODE || kind == BLX__CONSTRAINT_SPREAD;
	bool is_key_only =
		kind == BLX__CONSTRAINT_LABEL_EXISTS || kind == BLX__CONSTRAINT_LABEL_ABSENT;
	bool has_key = has_limit || is_key_only || kind == BLX__CONSTRAINT_LABEL_IN ||
		       kind == BLX__CONSTRAINT_LABEL_NOT_IN;

	if (!has_kind(constraint)) {
		return "a \"kind\", such as \"node\" or \"apart-from\"";
	}
	if (has_key && constraint->key[0] == '\0') {
		return kind == BLX__CONSTRAINT_MAX_PER_NODE ? "a \"key\", the name of a group"
							    : "a \"key\", the name of a label";
	}
	if (has_limit && constraint->limit < 1) {
		return "a \"limit\" of at least 1";
	}
	if (constraint->values_count > BLX__VALUES_MAX ||
		(!has_limit && !is_key_only && constraint->values_count == 0)) {
		return "\"values\", a list of 1 to 8 names";
	}
	return NULL;
}

int blx__constraints_check(const char *what, const char *name, const struct blx__constraint *list,
	size_t count, blx_error *error)
{
	size_t i;

	for (i = 0; i < count; i++) {
		const char *lack = constraint_lack(&list[i]);

		if (lack != NULL) {
			return blx__error_set(error, BLX_EINVAL,
				"%s%s%.80s: constraint %zu (%s) needs %s", what,
				name != NULL ? " " : "", name != NULL ? name : "", i + 1,
				has_kind(&list[i]) ? kind_name(list[i].kind) : "unknown kind",
				lack);
		}
	}
	return 0;
}

int64_t blx__service_command_digest(const struct blx__service *service)
{
	uint32_t crc = blx__crc32c(
		0, service->command, blx__words_len(service->command, service->command_count));

	if (service->check.watchdog != 0) { /* a property of the transient unit */
		uint8_t bytes[4];

		for (size_t i = 0; i < sizeof bytes; i++) {
			bytes[i] = (uint8_t)(service->check.watchdog >> 8 * i);
		}
		crc = blx__crc32c(crc, bytes, sizeof bytes);
	}
	if (service->user[0] != '\0') { /* without its NUL, so it is no word of the command */
		crc = blx__crc32c(crc, service->user, strlen(service->user));
	}
	crc = blx__crc32c(crc, service->program.sha256, strlen(service->program.sha256));
	return (int64_t)blx__inputs_crc(crc, service) + 1;
}

bool blx__service_has_new_stop_timeout(const struct blx__service *service)
{
	return service->stop_agreed != 0 &&
	       service->stop_agreed !=
		       (service->stop_timeout > 0 ? service->stop_timeout : BLX__STOP_TIMEOUT_MS);
}

bool blx__service_is_restart_pending(const struct blx__service *service)
{
	return service->owner[0] != '\0' &&
	       (blx__service_has_new_stop_timeout(service) || service->inputs_changed ||
		       (service->started_with != 0 &&
			       service->started_with != blx__service_command_digest(service)));
}

bool blx__service_has_former_program(struct blx__service *service)
{
	struct blx__program defined = service->program;
	bool has;

	if (!blx__service_has_program(service) || service->started_program[0] == '\0' ||
		strcmp(service->started_program, defined.sha256) == 0 ||
		blx__service_is_job(service)) {
		return false;
	}
	if (service->started_definition[0] != '\0') {
		return blx__former_has_program(service, service->started_program);
	}
	if (service->restart > service->restarted) {
		return false;
	}
	memcpy(service->program.sha256, service->started_program, sizeof defined.sha256);
	has = blx__service_command_digest(service) == service->started_with;
	service->program = defined;
	return has;
}
