/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The subject of a request: who asks for it, and from where. The member that accepts the request
 * sets it, never the caller. It travels with a forwarded request and with the command in the log,
 * where access rules and the audit use it. Pure.
 *
 * As text: "system", "member:n1", "uid:1000", "client:alice" and "unknown".
 */
#ifndef BLX_BASE_SUBJECT_H
#define BLX_BASE_SUBJECT_H

#include "core/base/buf.h"
#include "core/base/codec.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BLX__SUBJECT_NAME_SIZE    64
#define BLX__SUBJECT_TEXT_SIZE    (BLX__SUBJECT_NAME_SIZE + 8)
#define BLX__SUBJECT_ADDRESS_SIZE 56 /* "[IPv6]:PORT" */

/* Maximum length as bytes. */
#define BLX__SUBJECT_LEN_MAX     (2 * BLX__SUBJECT_NAME_SIZE + BLX__SUBJECT_ADDRESS_SIZE + 16)

#define BLX__SUBJECT_ORIGIN_SIZE (BLX__SUBJECT_NAME_SIZE + BLX__SUBJECT_ADDRESS_SIZE + 8)

/* These numbers are stored on disk: never reuse one. */
enum blx__subject_kind {
	BLX__SUBJECT_UNKNOWN = 0, /* from a member that knows only version 1; no rights */
	BLX__SUBJECT_SYSTEM = 1,  /* the leader, for the cluster */
	BLX__SUBJECT_MEMBER = 2,  /* a member, for itself */
	BLX__SUBJECT_USER = 3,    /* a user of the member's host, or the program that runs it */
	BLX__SUBJECT_CLIENT = 4   /* a remote client, known by its key */
};

struct blx__subject {
	uint8_t kind;
	/* May do everything: root and the member's own user, on a host that is trusted with
	 * it. */
	bool is_admin;
	/* Was admitted only because access rules are enabled. Has no rights if they are
	 * disabled. */
	bool needs_rules;
	/* Set by the leader of a group that has no access rules, for one write: the subject lacks
	 * the right "svc" to a service that it puts, or "vm" to one that it migrates. */
	bool lacks_svc;
	bool lacks_vm;
	uint32_t uid;                      /* of a user */
	char name[BLX__SUBJECT_NAME_SIZE]; /* of a member or client */

	/* Where the request comes from, for the audit. member also names the writer of a member's
	 * own command that came without a subject (group/vet.c). */
	char member[BLX__SUBJECT_NAME_SIZE];     /* that accepted it; empty: this one */
	uint32_t pid;                            /* of a local program; 0: unknown */
	char address[BLX__SUBJECT_ADDRESS_SIZE]; /* of a remote client; empty: unknown */
};

/* Returns the subject of a member's own requests. */
struct blx__subject blx__subject_of_member(const char *name);

void blx__subject_put(struct blx__buf *buf, const struct blx__subject *subject);

/* Malformed input fails the reader. */
struct blx__subject blx__subject_get(struct blx__reader *reader);

/* Returns ret_text. */
const char *blx__subject_text(
	const struct blx__subject *subject, char ret_text[BLX__SUBJECT_TEXT_SIZE]);

/* Reads a text of blx__subject_text(), but not "unknown". Root is an administrator, as it is on the
 * hosts of voters. Returns false if it is malformed. */
bool blx__subject_parse(const char *text, struct blx__subject *ret_subject);

/* Writes the origin of its requests, such as "n1 pid 4321" or "n1 192.0.2.7:40000". Returns
 * ret_text. */
const char *blx__subject_origin(
	const struct blx__subject *subject, char ret_text[BLX__SUBJECT_ORIGIN_SIZE]);

/* Returns whether both are the same subject. Ignores rights and origin. A user is the same on every
 * member. */
bool blx__subject_equal(const struct blx__subject *a, const struct blx__subject *b);

/* Returns a number that is equal for subjects that are equal by blx__subject_equal(). 0: unknown.
 * It is the same on every member, and stored on disk. */
uint64_t blx__subject_number(const struct blx__subject *subject);

/* Returns whether all fields are equal. */
bool blx__subject_identical(const struct blx__subject *a, const struct blx__subject *b);

#endif
