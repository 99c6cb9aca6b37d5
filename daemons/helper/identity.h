/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What tells a volume from another one of the same name. It is read from the file system, so it
 * needs no write access and leaves nothing on the volume. A network file system gives all hosts the
 * same inode numbers. A copy gets another inode, or, as a replica of the whole file system, an
 * older time of change.
 */
#ifndef BLX_HELPER_IDENTITY_H
#define BLX_HELPER_IDENTITY_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

struct identity {
	char kind;        /* 'f': a file; 'd': a directory; 'b': a device, which has no more */
	uint64_t inode;   /* 0: the file system has no stable numbers */
	uint64_t born_ns; /* 0: the file system does not tell */
	uint64_t changed_ns;

	/* These are not encoded. */
	uint64_t modified_ns;
	bool is_empty;
};

/* Follows links. Returns false and errno on failure. */
bool identity_read(const char *path, struct identity *ret_identity);

bool identity_is_same_file(const struct identity *a, const struct identity *b);

/* Returns a new string of less than 64 bytes, or NULL without memory. cli/vm/vm_disks.c reads it,
 * too. */
json_t *identity_encode(const char *path, const struct identity *identity);

/* Finds the path's identity in a list of such strings. */
bool identity_find(const json_t *list, const char *path, struct identity *ret_identity);

#endif
