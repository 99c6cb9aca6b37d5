/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The latest requests that a member refused because of missing rights, for the audit. They change
 * nothing, so they have no revision and are not in the log. Each member stores only its own
 * refusals. Pure.
 */
#ifndef BLX_WATCH_DENIALS_H
#define BLX_WATCH_DENIALS_H

#include "core/base/error.h"
#include "core/base/subject.h"

#include <stdint.h>

/* Maximum number of stored refusals. Beyond it, the oldest is dropped. */
#define BLX__DENIALS_MAX 256

struct blx__denial {
	struct blx__subject subject;
	const char *operation;            /* name of a row in request/op.c; static */
	uint64_t session;                 /* of a write; 0: none */
	uint64_t seq;                     /* its number in the session */
	int64_t time_ms;                  /* cluster time when it was refused */
	uint64_t revision;                /* of the store then */
	char why[BLX_ERROR_MESSAGE_SIZE]; /* the message to the caller */
};

struct blx__denials {
	struct blx__denial list[BLX__DENIALS_MAX]; /* a ring, by number */
	uint64_t first;                            /* number of the oldest */
	uint64_t next;                             /* number of the next one */
};

/* The first number is base. It is not 0 and differs in each run of a member, so that a position
 * from another run can be detected. */
void blx__denials_init(struct blx__denials *denials, uint64_t base);

/* Adds a copy. */
void blx__denials_add(struct blx__denials *denials, const struct blx__denial *denial);

/* Returns the denial with that number. */
const struct blx__denial *blx__denials_at(const struct blx__denials *denials, uint64_t number);

/* Returns the number with which a reader continues: this one, or that of the oldest refusal if
 * there is none with this number. */
uint64_t blx__denials_from(const struct blx__denials *denials, uint64_t number);

#endif
