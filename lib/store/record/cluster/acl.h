/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The record of an access rule: a value at /:acl/<name>. It is a JSON object with "subject" (whose
 * rights it sets), "pattern" (the paths) and "rights" (a list). The rule allows these rights, or
 * denies them if "deny" is true. machine/access/rights.h evaluates the rules. Pure.
 *
 * Subjects are those of base/subject.h, "client:*" and so on for all of a kind, and "*" for
 * everybody.
 */
#ifndef BLX_RECORD_ACL_H
#define BLX_RECORD_ACL_H

#include "core/base/error.h"
#include "core/base/subject.h"
#include "store/kv/pattern.h"
#include "store/kv/txn.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BLX__ACL_DIR     ":acl"
#define BLX__ACL_DIR_LEN (sizeof BLX__ACL_DIR - 1)

/* Size of the name of a rule, including its NUL. */
#define BLX__ACL_NAME_SIZE 64

/* The first cluster version whose members know the subjects of commands, and apply rules. */
#define BLX__ACL_VERSION 2

/* As bits. */
enum blx__right {
	BLX__RIGHT_READ = 1,   /* values */
	BLX__RIGHT_LIST = 2,   /* names */
	BLX__RIGHT_WRITE = 4,  /* put and delete */
	BLX__RIGHT_WATCH = 8,  /* changes */
	BLX__RIGHT_SVC = 16,   /* what services run */
	BLX__RIGHT_VM = 32,    /* records of VMs */
	BLX__RIGHT_NODE = 64,  /* records of nodes */
	BLX__RIGHT_ADMIN = 128 /* everything, also rules, settings, members and snapshots */
};
#define BLX__RIGHTS_ALL    255
#define BLX__RIGHTS_TO_SEE (BLX__RIGHT_READ | BLX__RIGHT_LIST | BLX__RIGHT_WATCH)

struct blx__acl_rule {
	char subject[BLX__SUBJECT_TEXT_SIZE];
	uint8_t rights; /* enum blx__right */
	bool deny;
	struct blx__pattern pattern;
};

/* Returns the name of a single right. */
const char *blx__right_name(enum blx__right right);

/* Returns the right with that name; 0: none. */
uint8_t blx__right_of_name(const char *name);

/* BLX_EINVAL, with the reason; BLX_ENOMEM. */
int blx__acl_parse(const void *value, size_t len, struct blx__acl_rule *ret_rule, blx_error *error);

/* Returns whether a rule with this text as its subject applies to the subject. */
bool blx__acl_is_about(const char *text, const struct blx__subject *subject);

/* Returns the rights to see values (BLX__RIGHTS_TO_SEE) that the rule allows or denies. */
uint8_t blx__acl_to_see(const struct blx__acl_rule *rule);

/* Returns whether two rules of the same subject let it see the same values. */
bool blx__acl_shows_same(const struct blx__acl_rule *a, const struct blx__acl_rule *b);

/* Refuses puts below /:acl that are not valid rules: BLX_EINVAL. */
blx__put_check blx__acl_put_check;

#endif
