/* SPDX-License-Identifier: Apache-2.0 */
/* The founders of a cluster, and the key of the one whose directory is made. Calls block. */
#ifndef BLX_EMBED_FOUNDERS_H
#define BLX_EMBED_FOUNDERS_H

#include "cluster/offline/found.h"
#include "core/base/error.h"
#include "core/os/files.h"

#include <blixard/node.h>
#include <stdbool.h>
#include <stddef.h>

/* Converts the members for found.h. Their texts are borrowed. BLX_EINVAL: there are none or too
 * many, or a pin is malformed. */
int blx__founders_of(const blx_member *members, size_t count,
	struct blx__founder ret_founders[BLX__FOUNDERS_MAX], blx_error *error);

/* Checks the pins: with plain connections nobody has one, otherwise each of several founders
 * needs one. BLX_EINVAL. */
int blx__founders_check(
	const struct blx__founder *founders, size_t count, bool plain, blx_error *error);

/* Returns the pin of the key in the directory, and makes the key if there is none. */
int blx__own_key(const struct blx__files *files, const char *dir, struct blx__pin *ret_pin,
	blx_error *error);

/*
 * Makes the directory of the founder name, if it does not exist, and checks or makes the key in it.
 * A sole founder gets a key and the cluster's secret, and its pin is filled in. If there are
 * several founders, the directory must already have the key that the pin names. BLX_EINVAL: it has
 * none, or another one.
 */
int blx__founders_key(const struct blx__files *files, const char *dir, const char *name,
	struct blx__founder *founders, size_t count, blx_error *error);

/* The same for a sole founder without a key: it gets the cluster's secret only. */
int blx__founder_secret(const struct blx__files *files, const char *dir, blx_error *error);

/* Returns BLX_EVERSION, for a program whose options have the size that they had in release 2efc159.
 * The loader accepts such a program, because the soname is the same. */
int blx__refuse_2efc159(const char *operation, blx_error *error);

#endif
