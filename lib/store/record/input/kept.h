/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The contents that the versions of a deployment keep. The leader copies each source of a template
 * (input/inputs.h) to /:inputs/DEPLOYMENT/DIGEST/PATH, where DIGEST is that of the template and
 * PATH that of the source. A copy of the template gets that value, or the current one if none is
 * kept. A right there must hold at all paths. It exists from cluster version 5 on. Pure.
 */
#ifndef BLX_RECORD_KEPT_H
#define BLX_RECORD_KEPT_H

#include "store/record/input/inputs.h"

#define BLX__KEPT_DIR ":inputs"

/* One template of one deployment. */
struct blx__kept_id {
	char deployment[BLX_NAME_SIZE];
	int64_t digest; /* 0: there is no template, and so nothing is kept */
};

/* Returns whether the cluster version allows kept contents. */
bool blx__kept_is_allowed(const struct blx__tree *tree);

/* Returns the template of a copy, or of a result of blx__deployment_template(). */
struct blx__kept_id blx__kept_id_of(const struct blx__service *service);

/* Makes the key at which the source is kept; source NULL: that of the template's directory. False:
 * it would be too long or too deep. */
bool blx__kept_key(
	const struct blx__kept_id *id, const struct blx__key *source, struct blx__key *ret_key);

/* NULL: it is not kept. */
const struct blx__item *blx__kept_item(const struct blx__tree *tree, const struct blx__kept_id *id,
	enum blx__input_kind kind, const char *source);

/* Returns the value that a start gets: the kept one, else the current one. NULL: there is none. */
const struct blx__item *blx__kept_resolve(const struct blx__tree *tree,
	const struct blx__kept_id *id, enum blx__input_kind kind, const char *source);

/* Returns whether two files have the same content, or two secrets the same version. */
bool blx__kept_is_same(
	enum blx__input_kind kind, const struct blx__item *a, const struct blx__item *b);

/* Returns a number that changes with each put of a file, and with each version of a secret. It
 * reveals nothing of the content. 0: the secret is invalid, or out of memory. */
int64_t blx__source_mark(
	enum blx__input_kind kind, const void *value, size_t len, uint64_t revision);

/* name is a path relative to /:inputs. Returns the name of the secret that is kept there, borrowed
 * from name. NULL: it is no secret. */
const char *blx__kept_secret_name(const char *name);

/* These two are about what a start with that template gets. */

/* Returns a number that changes with each write of a source. It costs only the lookups. */
uint64_t blx__sources_stamp(const struct blx__tree *tree, const struct blx__kept_id *id,
	const char *secrets, const char *files);

/* Returns a digest of the contents of the files and the versions of the secrets. 0: a source is
 * missing or invalid, or out of memory. */
int64_t blx__sources_digest(const struct blx__tree *tree, const struct blx__kept_id *id,
	const char *secrets, const char *files);

#endif
