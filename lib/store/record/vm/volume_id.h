/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The texts in a VM's "storage.ids", which tell a volume from another one of the same name:
 * "KEY:KIND:INODE:BORN:CHANGED", with hexadecimal numbers. blixard-helper writes them. Pure.
 */
#ifndef BLX_RECORD_VOLUME_ID_H
#define BLX_RECORD_VOLUME_ID_H

#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

struct blx__volume_id {
	uint64_t key;     /* of its path */
	char kind;        /* 'f': a file; 'd': a directory; 'b': a device, whose numbers are 0 */
	uint64_t inode;   /* 0: the file system has no stable numbers */
	uint64_t born_ns; /* 0: the file system does not tell */
	uint64_t changed_ns;
};

/* Returns false unless text, which may be NULL, is an id. */
static inline bool blx__volume_id_decode(const char *text, struct blx__volume_id *ret_id)
{
	struct blx__volume_id id = {0};
	uint64_t *numbers[] = {&id.inode, &id.born_ns, &id.changed_ns};
	char *at;

	if (text == NULL) {
		return false;
	}
	id.key = strtoull(text, &at, 16);
	if (at[0] != ':' || at[1] == '\0' || strchr("fdb", at[1]) == NULL) {
		return false;
	}
	id.kind = at[1];
	at += 2;
	for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
		if (*at != ':') {
			return false;
		}
		*numbers[i] = strtoull(at + 1, &at, 16);
	}
	*ret_id = id;
	return true;
}

#endif
