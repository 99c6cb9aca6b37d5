/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The delivered programs of this host, as a table. The agent says which programs the host must
 * have, and reads their states. The store fetches what is missing, retries after a failure, and
 * removes the rest. In production blixard-helper does the work. Tests have fakes. Loop thread only.
 *
 *   UNKNOWN --> ABSENT <--> FETCHING --> FAILED
 *      |           |            |           |
 *      +-----------+------------+-----------+--> PRESENT
 */
#ifndef BLX_HOST_PROGRAM_STORE_H
#define BLX_HOST_PROGRAM_STORE_H

#include "core/base/program_dir.h"

#include <stddef.h>
#include <stdint.h>

#define BLX__PROGRAM_CAUSE_SIZE 256

struct blx__program_store;

struct blx__program_want {
	const char *digest;
	uint64_t size;   /* of the package; 0: unknown */
	const char *url; /* NULL or empty: none. It is tried after the nodes */
	/* Of the URL's token; NULL or empty: it has none. The record is as stored, or NULL if there
	 * is none. The host's list must allow the token to the unit. */
	const char *secret;
	const void *secret_record;
	size_t secret_record_len;
	const char *unit;
	bool is_archive; /* a definition without a URL names it, and so needs its entries */
	/* The nodes that are known to have it. After the URL, the store asks all other members. */
	const char *const *nodes;
	size_t nodes_count;
	bool is_only_kept; /* it is not removed, but not fetched either */
};

enum blx__program_phase {
	BLX__PROGRAM_UNKNOWN = 0, /* not wanted, or the disk has not been read yet */
	BLX__PROGRAM_ABSENT,      /* waits for its turn */
	BLX__PROGRAM_FETCHING,
	BLX__PROGRAM_PRESENT, /* verified and durable, in BLX__PROGRAM_DIR_FORMAT */
	BLX__PROGRAM_FAILED   /* every source has failed; stays until a retry receives bytes */
};

struct blx__program_state {
	enum blx__program_phase phase;
	uint64_t done; /* FETCHING: bytes of the package */
	uint64_t size; /* FETCHING and PRESENT; 0: unknown */
	/* FAILED: its cause, in printable ASCII. Otherwise empty. */
	char cause[BLX__PROGRAM_CAUSE_SIZE];
};

struct blx__program_store_ops {
	/* Replaces the set of wanted programs, and copies it. Earlier ones are fetched first, and a
	 * digest may occur twice. A new URL, token or node ends the pause after a failure.
	 * is_whole: no other program is needed, and the store removes those after a grace period.
	 * BLX_ENOMEM: the earlier set stays. */
	int (*want)(struct blx__program_store *store, const struct blx__program_want *wants,
		size_t count, bool is_whole);
	void (*state)(struct blx__program_store *store, const char *digest,
		struct blx__program_state *ret_state);
};

struct blx__program_store {
	const struct blx__program_store_ops *ops;
	/* Set by the user of the table; may be NULL. Called when a phase or a cause has changed,
	 * but not for progress alone, and never inside want(). */
	void (*changed)(void *data);
	void *data;
};

#endif
