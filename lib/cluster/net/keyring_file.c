/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/net/keyring_file.h"

#include "core/base/mem.h"
#include "core/os/private_file.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- writing ---- */

static void owner_put(struct blx__buf *text, const struct blx__key_owner *owner)
{
	char word[32];
	unsigned i;

	(void)snprintf(word, sizeof word, "%llu", (unsigned long long)owner->id);
	blx__buf_append(text, word, strlen(word));
	for (i = 0; i < owner->pins.count; i++) {
		char pin[BLX__PIN_TEXT_SIZE];

		blx__buf_append(text, " ", 1);
		blx__buf_append(text, blx__pin_text(&owner->pins.list[i], pin), BLX__PIN_TEXT_LEN);
	}
	blx__buf_append(text, "\n", 1);
}

int blx__keyring_write(
	const struct blx__files *files, const char *dir, struct blx__reader *keys, blx_error *error)
{
	struct blx__keyring *keyring = blx__calloc(1, sizeof *keyring);
	struct blx__buf text;
	unsigned i;
	int rv;

	if (keyring == NULL) {
		return blx__error_set(
			error, BLX_ENOMEM, "write %s/" BLX__KEYS_FILE ": out of memory", dir);
	}
	blx__buf_init(&text);
	blx__keyring_hear(keyring, keys, 0);
	for (i = 0; i < keyring->newer_count; i++) {
		owner_put(&text, &keyring->newer[i]);
	}
	blx__buf_append(&text, "", 1);
	if (!blx__reader_done(keys)) {
		rv = blx__error_set(error, BLX_EPROTO,
			"write %s/" BLX__KEYS_FILE ": the received keys are malformed", dir);
	} else if (!blx__buf_ok(&text)) {
		rv = blx__error_set(
			error, BLX_ENOMEM, "write %s/" BLX__KEYS_FILE ": out of memory", dir);
	} else {
		rv = blx__private_write(files, dir, BLX__KEYS_FILE, (const char *)text.data, error);
	}
	blx__buf_finish(&text);
	blx__free(keyring);
	return rv;
}

/* ---- reading ---- */

/* Reads a line, and returns what follows it. NULL: malformed. */
static const char *owner_get(const char *text, struct blx__key_owner *ret_owner)
{
	struct blx__key_owner owner = {.pins = {.count = 0}};
	char *at;

	owner.id = strtoull(text, &at, 10);
	while (*at == ' ' && owner.pins.count < BLX__PINS_MAX) {
		if (!blx__pin_parse(at + 1, &owner.pins.list[owner.pins.count++])) {
			return NULL;
		}
		at += 1 + BLX__PIN_TEXT_LEN;
	}
	if (*at != '\n' || owner.id == 0 || owner.pins.count == 0) {
		return NULL;
	}
	*ret_owner = owner;
	return at + 1;
}

int blx__keyring_read(const struct blx__files *files, const char *dir, struct blx__keyring *keyring,
	blx_error *error)
{
	struct blx__key_owner owner;
	const char *at;
	char *text;
	int rv = blx__private_read(files, dir, BLX__KEYS_FILE, &text, error);

	if (rv != 0) {
		return rv == BLX_ENOENT ? blx__error_leave(0, error) : rv;
	}
	for (at = text; at != NULL && *at != '\0';) {
		at = owner_get(at, &owner);
		if (at != NULL) {
			blx__keyring_add(keyring, owner.id, &owner.pins);
		}
	}
	blx__private_free(text);
	return at != NULL ? 0
			  : blx__error_set(error, BLX_ECORRUPT,
				    "read %s/" BLX__KEYS_FILE ": damaged; if this member has just "
				    "joined, remove it and join again, or else remove the file",
				    dir);
}
