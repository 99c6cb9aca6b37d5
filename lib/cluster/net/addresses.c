/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/net/addresses.h"

#include "core/base/buf.h"
#include "core/base/mem.h"
#include "core/os/private_file.h"

#include <string.h>

int blx__addresses_add(
	struct blx__members *list, const char *name, const char *address, blx_error *error)
{
	unsigned i;

	if (!blx__name_valid(name) || !blx__address_valid(address) ||
		list->count == BLX__MEMBERS_MAX) {
		return blx__error_set(error, BLX_EINVAL,
			"set addresses: \"%.80s=%.80s\": must be NAME=HOST:PORT, for at most %d "
			"members",
			name != NULL ? name : "", address != NULL ? address : "", BLX__MEMBERS_MAX);
	}
	if (blx__address_fault(address) != NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"set addresses: address \"%s\" of member %s: %s", address, name,
			blx__address_fault(address));
	}
	for (i = 0; i < list->count; i++) {
		if (strcmp(list->list[i].name, name) == 0 ||
			strcmp(list->list[i].address, address) == 0) {
			return blx__error_set(error, BLX_EINVAL,
				"set addresses: %s=%s: the name or the address is given twice",
				name, address);
		}
	}
	(void)blx__members_add(list, list->count + 1, BLX__SPARE, name, address);
	return 0;
}

int blx__addresses_write(const struct blx__files *files, const char *dir,
	const struct blx__members *list, blx_error *error)
{
	struct blx__buf text;
	unsigned i;
	int rv;

	blx__buf_init(&text);
	for (i = 0; i < list->count; i++) {
		blx__buf_append(&text, list->list[i].name, strlen(list->list[i].name));
		blx__buf_append(&text, " ", 1);
		blx__buf_append(&text, list->list[i].address, strlen(list->list[i].address));
		blx__buf_append(&text, "\n", 1);
	}
	blx__buf_append(&text, "", 1);
	if (!blx__buf_ok(&text)) {
		rv = blx__error_set(error, BLX_ENOMEM, "set addresses: out of memory");
	} else if (text.len > BLX__PRIVATE_LEN_MAX) {
		rv = blx__error_set(error, BLX_ETOOBIG,
			"set addresses: they take more than %d bytes; use shorter host names",
			BLX__PRIVATE_LEN_MAX);
	} else {
		rv = blx__private_write(
			files, dir, BLX__ADDRESSES_FILE, (const char *)text.data, error);
	}
	blx__buf_finish(&text);
	return rv;
}

/* Changes the text. */
static bool decode(char *text, struct blx__members *list)
{
	while (*text != '\0') {
		char *end = strchr(text, '\n');
		char *space = strchr(text, ' ');

		if (end == NULL || space == NULL || space > end) {
			return false;
		}
		*end = '\0';
		*space = '\0';
		if (blx__addresses_add(list, text, space + 1, NULL) != 0) {
			return false;
		}
		text = end + 1;
	}
	return true;
}

int blx__addresses_read(const struct blx__files *files, const char *dir,
	struct blx__members **ret_list, blx_error *error)
{
	struct blx__members *list;
	char *text = NULL;
	int rv = blx__public_read(files, dir, BLX__ADDRESSES_FILE, &text, error);

	*ret_list = NULL;
	if (rv != 0) {
		return rv == BLX_ENOENT ? blx__error_leave(0, error) : rv;
	}
	list = blx__calloc(1, sizeof *list);
	if (list == NULL) {
		rv = blx__error_set(error, BLX_ENOMEM, "read the addresses: out of memory");
	} else if (!decode(text, list)) {
		blx__free(list);
		rv = blx__error_set(error, BLX_ECORRUPT,
			"read %s/" BLX__ADDRESSES_FILE
			": damaged; repeat \"blixard cluster set-addresses\"",
			dir);
	} else {
		*ret_list = list;
	}
	blx__private_free(text);
	return rv;
}
