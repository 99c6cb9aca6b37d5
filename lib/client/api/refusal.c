/* SPDX-License-Identifier: Apache-2.0 */
#include "client/api/refusal.h"

#include "store/record/table/label.h"
#include "store/request/request.h"

#include <stdio.h>
#include <string.h>

/* The codes by which the rules for records and the access rules refuse. */
static bool is_code_of_rule(int code)
{
	return code == BLX_EINVAL || code == BLX_EPERM || code == BLX_ECONFLICT ||
	       code == BLX_EVERSION;
}

bool blx__is_of_rule(const struct blx__response *response)
{
	const char *plain = blx_strerror(response->code);

	return response->message_len > 0 &&
	       (response->message_len != strlen(plain) ||
		       memcmp(response->message, plain, response->message_len) != 0);
}

void blx__refusal_reword(blx_error *error, const char *path, const char *reason, size_t len)
{
	struct blx__response response = {.message = reason, .message_len = len};
	const char *name = NULL;
	const char *noun = blx__path_noun(path, &name);

	if (error == NULL || len == 0 || blx_err_is_temporary(error->code)) {
		return;
	}
	response.code = error->code;
	if (is_code_of_rule(error->code) && blx__is_of_rule(&response) &&
		(noun != NULL || path == NULL)) {
		(void)snprintf(error->message, sizeof error->message, "%.*s", (int)len, reason);
	} else if (noun != NULL) {
		(void)snprintf(error->message, sizeof error->message, "%s %.80s: %.*s", noun, name,
			(int)len, reason);
	}
}

void blx__refusal_reword_absent(blx_error *error, const char *path)
{
	const char *name = NULL;
	const char *noun = blx__path_noun(path, &name);

	if (error != NULL && noun != NULL) {
		(void)snprintf(
			error->message, sizeof error->message, "there is no %s %.80s", noun, name);
	}
}
