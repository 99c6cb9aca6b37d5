/* SPDX-License-Identifier: Apache-2.0 */
/* Members in this process, made with the calls of release 2efc159. */
#ifndef BLX_TESTS_COMPAT_MEMBER_H
#define BLX_TESTS_COMPAT_MEMBER_H

#include "support/test.h"

#include <blixard/blixard.h>

#define LONG_MS     30000
#define MEMBERS_MAX 4

#define OK(call)    cr_assert_eq((call), 0, "%s", failure.message)

struct member {
	char name[8];
	char address[32];
	char dir[128];
	char socket[160]; /* "unix:PATH" */
	blx_node *node;
	blx_client *client;
};

extern struct member members[MEMBERS_MAX];
extern blx_error failure;

/* Gives each member a name, an address and a directory. */
void members_prepare(void);
void members_finish(void);

/* Makes a cluster of the first members, and starts them. */
void members_bootstrap(size_t count);
void member_start(struct member *member);
void member_stop(struct member *member);

/* members_prepare(), and a cluster of one. */
void members_begin(void);

uint64_t member_put(struct member *member, const char *path, const char *value);

#endif
