/* SPDX-License-Identifier: Apache-2.0 */
/* The value of a trigger in the store: how far its handler has got. */
#ifndef BLX_KIT_TRIGGER_MARK_H
#define BLX_KIT_TRIGGER_MARK_H

#include "store/kv/path.h"

#include <blixard/lease.h>
#include <blixard/trigger.h>
#include <stdbool.h>
#include <stdint.h>

#define BLX__TRIGGERS_DIR "/:triggers/"
#define BLX__TRIGGER_LOCK "trigger:"

/* The first events of a transaction, which a watch repeats if it resumes within it. */
struct blx__trigger_part {
	uint64_t group;
	uint64_t revision;
	uint64_t count;
};

struct blx__trigger_mark {
	const char *pattern; /* borrowed */
	char path[sizeof BLX__TRIGGERS_DIR + BLX_TRIGGER_NAME_LEN_MAX];
	char lock[sizeof BLX__TRIGGER_LOCK + BLX_TRIGGER_NAME_LEN_MAX]; /* its name */
	char position[BLX_WATCH_POSITION_SIZE];                         /* empty: it is new */
	struct blx__trigger_part part;
	uint64_t acked; /* events so far */
	uint64_t gaps;  /* how often changes were discarded before their delivery */
	/* The values from before the position are being delivered, in the order of their keys. */
	bool is_listing;
	char listed[BLX__PATH_TEXT_SIZE]; /* the path of the last one so far; empty: none */
};

/* BLX_EINVAL: the name is invalid. */
int blx__trigger_mark_init(
	struct blx__trigger_mark *mark, const char *name, const char *pattern, blx_error *error);

/* Reads the mark by a linearizable read. BLX_EEXIST: it has another pattern. BLX_ECORRUPT. */
int blx__trigger_mark_load(struct blx__trigger_mark *mark, blx_client *client, blx_error *error);

/* Writes it. BLX_ECONFLICT: the lock is lost. */
int blx__trigger_mark_save(const struct blx__trigger_mark *mark, blx_client *client,
	const blx_lock *lock, blx_error *error);

#endif
