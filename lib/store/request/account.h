/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Counts what each subject uses of a member, and limits it. The limits keep one user or client from
 * taking what others need, however many connections it has. Administrators and members have no
 * limits, and therefore no account. A write also counts at the leader, because a forwarded request
 * includes its subject. Loop thread only.
 */
#ifndef BLX_REQUEST_ACCOUNT_H
#define BLX_REQUEST_ACCOUNT_H

#include "core/base/error.h"
#include "core/base/list.h"
#include "core/base/subject.h"
#include "core/base/table.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct blx__request;

enum blx__use {
	BLX__USE_CONNECTIONS,
	BLX__USE_CALLS, /* under way */
	BLX__USE_BYTES, /* of these calls */
	BLX__USE_WATCHES,
	BLX__USE_QUERIES,  /* SQL statements */
	BLX__USE_ANSWERS,  /* bytes of answers that its connections have not read yet */
	BLX__USE_INPUT,    /* bytes that its connections have sent, and that are not calls yet */
	BLX__USE_APPLY_NS, /* estimated time to apply the writes that are under way */
	BLX__USES
};

/* The limits, by enum blx__use. Each is at most a quarter of the member's limit for all subjects. A
 * watch also counts as a call. */
#define BLX__ACCOUNT_CONNECTIONS_MAX 256
#define BLX__ACCOUNT_CALLS_MAX       65536
#define BLX__ACCOUNT_BYTES_MAX       (64 * 1024 * 1024)
#define BLX__ACCOUNT_WATCHES_MAX     32768
#define BLX__ACCOUNT_QUERIES_MAX     4
#define BLX__ACCOUNT_ANSWERS_MAX     (64 * 1024 * 1024)
#define BLX__ACCOUNT_APPLY_NS_MAX    1000000000

/* Maximum time of a statement, including its wait for other statements. */
#define BLX__ACCOUNT_QUERY_MS_MAX 10000

/* Maximum time of a statement while statements of other subjects wait. Much less than their
 * timeout. */
#define BLX__ACCOUNT_TURN_MS 1000

/* What a subject has used of one turn of the loop (net/server_input.c). */
struct blx__share {
	uint64_t turn;
	size_t frames;
	unsigned resumed; /* connections */
};

struct blx__account {
	struct blx__table_link link;
	struct blx__accounts *accounts; /* borrowed */
	struct blx__subject subject;
	uint64_t used[BLX__USES];
	struct blx__share share;

	/* Belong to serve/turns.h. */
	struct blx__list turn;  /* link, while reads wait */
	struct blx__list reads; /* requests that wait for the next turn */
	uint64_t read_ns;       /* when the last read was answered */
	uint64_t spent_ns;      /* on reads since the last pause */
};

/* All zero is empty. */
struct blx__accounts {
	struct blx__table table;
};

/* All connections and requests must have ended. */
void blx__accounts_finish(struct blx__accounts *accounts);

/* Counts a connection of the subject until blx__account_disconnect(). Sets *ret_account to NULL for
 * a subject without limits. BLX_EBUSY: it has too many; BLX_ENOMEM. */
int blx__account_connect(struct blx__accounts *accounts, const struct blx__subject *subject,
	struct blx__account **ret_account, blx_error *error);
void blx__account_disconnect(struct blx__account *account); /* NULL is allowed */

/* Keeps the account until blx__account_release(), even if its last request ends in between. */
void blx__account_hold(struct blx__account *account);
void blx__account_release(struct blx__account *account);

/* Changes the bytes in a buffer of one connection: BLX__USE_INPUT or BLX__USE_ANSWERS. Beyond the
 * limit of answers, further calls of the subject are refused. Returns false if the buffer grew, and
 * all of its kind exceed twice the limit. Then close the connection. */
bool blx__account_buffer(
	struct blx__account *account, enum blx__use use, size_t before, size_t now);

/* Counts a request until blx__account_end(), which must follow exactly if this returned 0.
 * BLX_EBUSY, BLX_ENOMEM. */
int blx__account_begin(
	struct blx__accounts *accounts, struct blx__request *request, blx_error *error);
void blx__account_end(struct blx__request *request);

/* Charges a write with the time to apply it, also if it is charged already. BLX_EBUSY. */
int blx__account_charge(struct blx__request *request, uint64_t apply_ns, blx_error *error);

#endif
