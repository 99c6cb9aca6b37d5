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

#define IDENTITY_SIZE 64 /* of an encoded one */

struct identity {
	char kind;        /* 'f': a file; 'd': a directory; 'b': a device, which has no more */
	uint64_t inode;   /* 0: the file system has no stable numbers */
	uint64_t born_ns; /* 0: the file system does not tell */
	uint64_t changed_ns;

	bool is_empty; /* is not encoded */
};

/* Follows links. Returns false and errno on failure. */
bool identity_read(const char *path, struct identity *ret_identity);

bool identity_is_same_file(const struct identity *a, const struct identity *b);

/* Returns whether the file, or anything in the directory, was created or written at or after that
 * time. A change of owners or modes does not count. Searches a directory for at most a second. */
bool identity_is_written_since(const char *path, uint64_t since_ns);

uint32_t identity_key(const char *path);

/* Returns a new string (store/record/vm/volume_id.h), or NULL without memory. */
json_t *identity_encode(const char *path, const struct identity *identity);

/* Returns false unless text, which may be NULL, is an identity of that path. */
bool identity_decode(const char *text, const char *path, struct identity *ret_identity);

/* Finds the path's identity in a list of such strings. */
bool identity_find(const json_t *list, const char *path, struct identity *ret_identity);

#endif
