/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Chooses the version that a rollback returns to, if the operator names none. A restart never
 * changes that choice. Pure.
 */
#ifndef BLX_RECORD_ROLLBACK_H
#define BLX_RECORD_ROLLBACK_H

#include "store/record/deployment/deployment.h"

struct blx__rollback {
	const struct blx__version *to; /* NULL: there is none */
	bool is_done;                  /* a revert has returned to it already */
};

/* That is the last complete version that differs from the target in its definition, or, unless
 * is_of_definition, in the contents of its secrets and files. But if a revert has undone the last
 * such change, the rollback stays at the version of that revert. */
struct blx__rollback blx__rollback_choose(
	const struct blx__deployment *deployment, bool is_of_definition);

/* A write may add two versions to a full record, before the oldest ones are dropped. */
#define BLX__HISTORY_MAX (BLX__VERSIONS_MAX + 2)

struct blx__history {
	const struct blx__version *versions; /* borrowed; oldest first */
	size_t count;
	int64_t bound; /* the number of the last bound version (binding.h) */
};

/* Returns whether a rollback would choose differently without the version at that index. */
bool blx__rollback_needs(const struct blx__history *history, size_t index);

/* Returns whether the template names a secret or a file. */
static inline bool blx__version_has_sources(const struct blx__version *version)
{
	return json_object_size(json_object_get(version->template, "secrets")) > 0 ||
	       json_object_size(json_object_get(version->template, "files")) > 0;
}

#endif
