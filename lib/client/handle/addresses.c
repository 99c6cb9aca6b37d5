/* SPDX-License-Identifier: Apache-2.0 */
#include "client/handle/addresses.h"

#include "core/base/assert.h"
#include "core/os/address.h"

#include <string.h>

#define LOCAL  "unix:"
#define REMOTE "tls://"

static bool begins(const char *text, const char *with)
{
	return strncmp(text, with, strlen(with)) == 0;
}

static void append(struct blx__addresses *addresses, const char *text, size_t len)
{
	blx__buf_append(&addresses->texts, text, len);
	blx__buf_append(&addresses->texts, "", 1);
	addresses->count++;
}

/* Takes the address of len characters at the beginning of the text. */
static bool take(struct blx__addresses *addresses, const char *text, size_t len)
{
	struct blx__address address;
	char host[BLX__JOIN_ADDRESS_SIZE];

	if (!addresses->is_encrypted) {
		append(addresses, text, len);
		return begins(text, LOCAL "/");
	}
	if (!begins(text, REMOTE) || len - strlen(REMOTE) >= sizeof host) {
		return false;
	}
	text += strlen(REMOTE);
	len -= strlen(REMOTE);
	memcpy(host, text, len);
	host[len] = '\0';
	append(addresses, text, len);
	return blx__address_parse(host, &address, NULL) == 0 && !address.is_unix;
}

int blx__addresses_init(struct blx__addresses *addresses, const char *text, blx_error *error)
{
	const char *at = text;

	*addresses = (struct blx__addresses){.is_encrypted = text == NULL || begins(text, REMOTE)};
	blx__buf_init(&addresses->texts);
	while (at != NULL) {
		size_t len = strcspn(at, ",");

		if (!take(addresses, at, len)) {
			blx__buf_finish(&addresses->texts);
			return blx__error_set(error, BLX_EINVAL,
				"open %.100s: the address must be unix: and an absolute path "
				"without commas, or tls://HOST:PORT, or several of one kind with "
				"commas between them",
				text);
		}
		at = at[len] == ',' ? at + len + 1 : NULL;
	}
	if (!blx__buf_ok(&addresses->texts)) {
		blx__buf_finish(&addresses->texts);
		return blx__error_set(error, BLX_ENOMEM, "open %.100s: out of memory", text);
	}
	addresses->given_len = addresses->texts.len;
	return 0;
}

void blx__addresses_finish(struct blx__addresses *addresses)
{
	blx__buf_finish(&addresses->texts);
}

const char *blx__addresses_text(const struct blx__addresses *addresses, size_t at)
{
	PRE(at < addresses->texts.len);

	return (const char *)addresses->texts.data + at;
}

size_t blx__addresses_after(const struct blx__addresses *addresses, size_t at)
{
	return at + strlen(blx__addresses_text(addresses, at)) + 1;
}

const char *blx__addresses_current(const struct blx__addresses *addresses)
{
	return blx__addresses_text(addresses, addresses->at);
}

void blx__addresses_next(struct blx__addresses *addresses)
{
	size_t next = blx__addresses_after(addresses, addresses->at);

	addresses->at = next < addresses->texts.len ? next : 0;
}

/* ---- known members -------------------------------------------------------------------- */

/* Returns whether the address is there, and makes it the current one. */
static bool find(struct blx__addresses *addresses, const char *text)
{
	size_t before = addresses->at;

	for (addresses->at = 0; addresses->at < addresses->texts.len;
		addresses->at += strlen(blx__addresses_current(addresses)) + 1) {
		if (strcmp(blx__addresses_current(addresses), text) == 0) {
			return true;
		}
	}
	addresses->at = before;
	return false;
}

static void add(struct blx__addresses *addresses, const char *text)
{
	if (!find(addresses, text)) {
		append(addresses, text, strlen(text));
	}
}

int blx__addresses_know(struct blx__addresses *addresses, const struct blx__hosts *hosts)
{
	struct blx__addresses next = {.is_encrypted = true, .given_len = addresses->given_len};
	const char *current = addresses->count > 0 ? blx__addresses_current(addresses) : NULL;
	size_t at = 0;
	unsigned i;

	PRE(addresses->is_encrypted);

	blx__buf_init(&next.texts);
	while (at < addresses->given_len) {
		const char *given = (const char *)addresses->texts.data + at;

		append(&next, given, strlen(given));
		at += strlen(given) + 1;
	}
	for (i = 0; i < hosts->count && blx__buf_ok(&next.texts); i++) {
		add(&next, hosts->list[i].address);
	}
	if (current != NULL && blx__buf_ok(&next.texts)) {
		add(&next, current); /* the connection to it may continue */
	}
	if (!blx__buf_ok(&next.texts)) {
		blx__buf_finish(&next.texts);
		return BLX_ENOMEM;
	}
	next.at = 0;
	(void)(current != NULL && find(&next, current));
	blx__buf_finish(&addresses->texts);
	*addresses = next;
	return 0;
}
