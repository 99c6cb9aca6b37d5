/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The token for a private server. The member passes the secret as the store has it, and only the
 * helper decrypts it. The member chooses both the secret and the URL, so the host's list must allow
 * one unit a delivered program and that credential: such a program could send any secret anywhere.
 */
#include "child.h"

#include "core/base/mem.h"
#include "core/os/tls/seal.h"
#include "store/record/input/delivery.h"
#include "store/record/service/program.h"
#include "systemd/units/allow_list.h"
#include "systemd/units/input_secret.h"

#include <stdio.h>
#include <stdlib.h>

#define UNRESERVED "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~"

static int check_consent(const struct program *program)
{
	const char *unit = request_text(program->request, "unit");
	struct blx__allow_list *list = NULL;
	int rv = program_read_list(program, &list);

	if (rv == 0 && (unit == NULL ||
			       blx__allow_list_find(list, BLX__ALLOW_PROGRAM, unit, unit) == NULL ||
			       blx__allow_list_find(list, BLX__ALLOW_CREDENTIAL,
				       BLX__PROGRAM_CREDENTIAL, unit) == NULL)) {
		rv = request_fail(program->request, BLX_EFAILED,
			"/etc/blixard.units must allow %.60s a program and the "
			"credential " BLX__PROGRAM_CREDENTIAL "; run \"blixard node allow\"",
			unit != NULL ? unit : "its unit");
	}
	blx__allow_list_destroy(list);
	return rv;
}

/* "echo" and editors add a line end. Returns the length without it; 0: this is no token. */
static size_t token_len(const uint8_t *value, size_t len)
{
	while (len > 0 &&
		(value[len - 1] == '\n' || value[len - 1] == '\r' || value[len - 1] == ' ')) {
		len--;
	}
	for (size_t i = 0; i < len; i++) {
		if (value[i] < ' ' || value[i] > '~') {
			return 0;
		}
	}
	return len;
}

/* NULL: out of memory. */
static char *url_with(const char *url, const char *place, const char *token, size_t len)
{
	char *whole = malloc(strlen(url) + 3 * len + 1);
	char *to = whole;

	if (whole == NULL) {
		return NULL;
	}
	to = mempcpy(to, url, (size_t)(place - url));
	for (size_t i = 0; i < len; i++) {
		to += snprintf(to, sizeof "%00",
			strchr(UNRESERVED, token[i]) != NULL ? "%c" : "%%%02X", token[i]);
	}
	place += strlen(BLX__PROGRAM_TOKEN_WORD);
	memcpy(to, place, strlen(place) + 1);
	return whole;
}

/* A token with a blank has its own scheme, such as Basic. */
static int take_token(struct download *download, const char *url, const char *token, size_t len)
{
	const char *place = blx__program_token_place(url);

	download->url = place != NULL ? url_with(url, place, token, len) : strdup(url);
	if (place == NULL &&
		asprintf(&download->authorization, "Authorization: %s%.*s",
			memchr(token, ' ', len) != NULL ? "" : "Bearer ", (int)len, token) < 0) {
		download->authorization = NULL;
		return BLX_ENOMEM;
	}
	return download->url != NULL ? 0 : BLX_ENOMEM;
}

static int decrypt(struct request *request, const char *name, uint8_t **ret_value, size_t *ret_len)
{
	const char *record = request_text(request, "record");
	struct blx__input input = {.kind = BLX__INPUT_SECRET, .text = name};
	blx_error why = BLX_ERROR_INIT;

	if (record == NULL) {
		return request_fail(request, BLX_EFAILED,
			"the secret %.128s is missing, or too long for a token; see \"blixard "
			"secret put\"",
			name);
	}
	input.data = (const uint8_t *)record;
	input.len = strlen(record);
	return blx__unit_input_decrypt(&input, ret_value, ret_len, &why) == 0
		       ? 0
		       : request_fail(request, BLX_EFAILED, "%s", why.message);
}

int download_init(struct download *download, const struct program *program)
{
	struct request *request = program->request;
	const char *name = request_text(request, "secret");
	const char *url = request_text(request, "url");
	uint8_t *value = NULL;
	size_t len = 0;
	int rv;

	if (name == NULL) {
		download->url = strdup(url);
		return download->url != NULL ? 0 : BLX_ENOMEM;
	}
	rv = check_consent(program);
	rv = rv != 0 ? rv : decrypt(request, name, &value, &len);
	if (rv == 0 && token_len(value, len) == 0) {
		rv = request_fail(request, BLX_EFAILED,
			"the secret %.128s is no token: it must be one line of ASCII", name);
	}
	rv = rv != 0 ? rv : take_token(download, url, (const char *)value, token_len(value, len));
	blx__unsealed_free(value, len);
	return rv;
}

static void wipe(char *string)
{
	if (string != NULL) {
		explicit_bzero(string, strlen(string));
		free(string);
	}
}

void download_finish(struct download *download)
{
	wipe(download->url);
	wipe(download->authorization);
}
