/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the target must know before a copy: the size of the directory, and its users and groups.
 * rsync copies an owner by its name, or by its number if it has no name. It would also use the
 * number for a name that the target lacks, and so give the files to another user.
 */
#ifndef BLX_HELPER_TREE_SURVEY_H
#define BLX_HELPER_TREE_SURVEY_H

#include "tree_walk.h"

struct tree_survey {
	int64_t size; /* of all files, with their holes */
	int64_t used; /* on the disk */
	bool has_acls;
	bool has_user_xattrs;
	bool has_security_xattrs; /* that only CAP_SYS_ADMIN can set, such as Samba's */
	/* Owned. Maps "u" or "g" and a number to the name, or to "" if there is none. */
	json_t *owners;
};

/* walk needs request, tunnel and root. Free ret_survey->owners also after a failure. */
int tree_survey(struct tree_walk *walk, int dir_fd, struct tree_survey *ret_survey);

/* On the target: returns an object with the same keys as owners, and this host's numbers.
 * BLX_ENOENT: a name is unknown here. */
int owners_resolve(struct request *request, json_t *owners, json_t **ret_numbers);

/* Returns the target's number of a user ('u') or group ('g'). numbers may be NULL. */
uint32_t owners_map(const json_t *numbers, char kind, uint32_t id);

/* An ACL is a header and entries of this size (linux/posix_acl_xattr.h). */
#define ACL_HEADER_SIZE 4
#define ACL_ENTRY_SIZE  8

/* Returns 'u' or 'g' and the number that the entry names; 0: it names nobody. */
char acl_entry_owner(const uint8_t entry[ACL_ENTRY_SIZE], uint32_t *ret_id);

#endif
