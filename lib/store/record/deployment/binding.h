/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the leader notes in the record of a deployment about its secrets and files. A version is
 * bound once the leader has kept its contents (input/kept.h), or has given that up. The notes
 * describe the last bound version. Clients can write anything there, so an invalid note counts as
 * absent. They exist from cluster version 5 on. Pure.
 *
 *	"inputs": {"version": 3, "sources": {"/:files/conf": {"seen": 812, "outdated": true}}},
 *	"versions": [..., {"version": 2, "changed_inputs": ["/:files/conf"], ...}, ...]
 */
#ifndef BLX_RECORD_BINDING_H
#define BLX_RECORD_BINDING_H

#include "store/record/deployment/deployment.h"

#define BLX__BINDING         "inputs"
#define BLX__BINDING_CHANGED "changed_inputs" /* of a version, against the one before it */

/* The fields of a source. All but the first are true or absent. */
#define BLX__SOURCE_SEEN     "seen"     /* its blx__source_mark() */
#define BLX__SOURCE_OUTDATED "outdated" /* the store has another content than the version */
#define BLX__SOURCE_MISSING  "missing"  /* the store has none */
#define BLX__SOURCE_UNKEPT   "unkept"   /* a start gets the current content */
#define BLX__SOURCE_DUE      "due"      /* the current content has yet to get a version */

/* Returns the number of the last bound version; 0: none. */
static inline int64_t blx__binding_version_in(const json_t *root)
{
	return json_integer_value(json_object_get(json_object_get(root, BLX__BINDING), "version"));
}

static inline int64_t blx__binding_version(const struct blx__deployment *deployment)
{
	return blx__binding_version_in(deployment->root);
}

/* Returns the sources by their paths, borrowed; NULL: none. */
static inline json_t *blx__binding_sources(const struct blx__deployment *deployment)
{
	return json_object_get(json_object_get(deployment->root, BLX__BINDING), "sources");
}

#endif
