/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Bundles: files from which the founders of a cluster get their data directories. NAME.bundle
 * contains all that the founder NAME needs: its own key, the names, addresses and keys of all
 * founders, and the cluster's secret. Founders that do not encrypt have no keys. Calls block.
 */
#ifndef BLX_OFFLINE_BUNDLE_H
#define BLX_OFFLINE_BUNDLE_H

#include "cluster/offline/found.h"
#include "core/base/error.h"
#include "core/os/files.h"
#include "core/os/tls/keys.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* All is borrowed. */
struct blx__bundles_opts {
	const char *dir;
	const char *cluster;
	const struct blx__founder *founders; /* without pins */
	size_t count;
	bool plain; /* the founders do not encrypt, and get no keys */
};

/* Makes a key for each founder and writes the bundles to the directory. BLX_EEXIST: one of them
 * exists. BLX_EINVAL as for blx__found_cluster_id(). */
int blx__bundles_write(
	const struct blx__files *files, const struct blx__bundles_opts *opts, blx_error *error);

struct blx__bundle {
	const char *cluster;                             /* borrowed from root */
	const char *name;                                /* likewise; one of the founders */
	struct blx__founder founders[BLX__FOUNDERS_MAX]; /* their texts are borrowed likewise */
	size_t count;
	struct blx__keypair key; /* owned; text NULL: the founders have no keys */
	uint8_t secret[BLX__SECRET_LEN];
	uint64_t salt; /* tells this set of bundles from others, where no pins in the id do */
	void *root;    /* owned: the parsed file */
};

/* Errors as for opening and reading (os/files.h). BLX_ECORRUPT: the file is not a bundle. */
int blx__bundle_read(const struct blx__files *files, const char *path,
	struct blx__bundle *ret_bundle, blx_error *error);

/* Returns the options for blx__found(), without env and dir. They borrow from the bundle. */
struct blx__found_opts blx__bundle_founding(const struct blx__bundle *bundle);

/* Wipes and frees it. Zeroed is allowed. */
void blx__bundle_finish(struct blx__bundle *bundle);

#endif
