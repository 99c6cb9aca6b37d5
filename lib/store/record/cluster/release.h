/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The keys of releases (docs/design/releases.md). Clients write them, and hosts keep the programs
 * that they name. They exist from cluster version 7 on. Pure.
 *
 *	/:releases/count              empty; its version is the number of the last release
 *	/:releases/SIDE/NUMBER/PATH   what that release keeps of the entry at PATH
 */
#ifndef BLX_RECORD_RELEASE_H
#define BLX_RECORD_RELEASE_H

#include "store/kv/path.h"

#include <stdbool.h>

#define BLX__RELEASES_DIR ":releases"

enum blx__release_entry_kind {
	BLX__RELEASE_OF_FILE,
	BLX__RELEASE_OF_SERVICE, /* or of a deployment */
	BLX__RELEASE_OF_JOB,
	BLX__RELEASE_OF_OTHER /* a VM, a node or a setting */
};

/* The entry that a key of a release describes. */
struct blx__release_entry {
	enum blx__release_entry_kind kind;
	const uint8_t *key; /* borrowed: the end of the release's key */
	size_t key_len;
};

bool blx__release_key_is_count(const uint8_t *key, size_t key_len);

/* False: the key describes no entry. */
bool blx__release_entry_of(
	const uint8_t *key, size_t key_len, struct blx__release_entry *ret_entry);

/* Makes the key of a job's service, which has a part of the job's definition. */
struct blx__key blx__release_service_of_job(const struct blx__release_entry *job);

#endif
