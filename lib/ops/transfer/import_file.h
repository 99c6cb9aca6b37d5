/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the input of "kv import": the JSON lines of "kv export", the output of "etcdctl get -w
 * json", or that of "consul kv export". Pure. */
#ifndef BLX_IMPORT_FILE_H
#define BLX_IMPORT_FILE_H

#include <stdbool.h>
#include <stddef.h>

#define IMPORT_FAULT_SIZE 256

struct import_entry {
	char *path;  /* owned */
	char *value; /* owned */
	size_t len;
	size_t line;      /* where its JSON document or list item begins */
	bool is_bare;     /* of an export without any value, so it must not overwrite one */
	bool is_leased;   /* it counts in leased */
	bool ends_expiry; /* it overwrites a value that expires: see expiring.h */
};

/* A key of another store that cannot be imported. */
struct import_misfit {
	char *cause; /* owned */
	int code;
};

struct import_file {
	struct import_entry *entries; /* owned */
	size_t count;
	size_t room;
	size_t folders; /* empty keys that end with "/", which a tree does not need */
	size_t leased;  /* entries that had a lease or a session */
	size_t flagged; /* entries that had flags of Consul */
	size_t filled;  /* entries whose value is not empty */
	size_t escaped; /* entries with a "/" of their key as %2F */
	size_t bare;    /* entries with is_bare */
	struct import_misfit *misfits; /* owned */
	size_t misfits_count;
};

/* prefix, such as "/a" or "", goes before each path. Returns 0, or BLX_EINVAL, BLX_ETOOBIG or
 * BLX_ENOMEM and a fault that begins with the line. ret_file is then empty. */
int blx__import_file_parse(const char *text, size_t len, const char *prefix,
	struct import_file *ret_file, char fault[IMPORT_FAULT_SIZE]);
void blx__import_file_finish(struct import_file *file);

#endif
