/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The complete state of the machine at one index: tree, sessions, conditions and clock. An
 * image is immutable and shared. Pinning one does not copy the tree, and writes continue
 * meanwhile. Snapshots are written from an image and read into one. Pure; any thread.
 */
#ifndef BLX_MACHINE_IMAGE_H
#define BLX_MACHINE_IMAGE_H

#include "core/base/error.h"
#include "store/kv/tree.h"

#include <stddef.h>
#include <stdint.h>

struct blx__image;

struct blx__image_meta {
	uint8_t cluster_id[16];
	uint64_t index; /* of the last entry applied */
	uint64_t term;  /* of that entry */
	uint64_t revision;
	int64_t time_ms; /* cluster time; never goes back */
};

struct blx__image *blx__image_ref(struct blx__image *image);
/* NULL is allowed. Dropping the last reference frees everything that is not shared, which
 * takes long for a large store. */
void blx__image_unref(struct blx__image *image);

/* Gives the same content a later index, term and revision. The caller has the only reference. */
void blx__image_advance(struct blx__image *image, const struct blx__image_meta *meta);

const struct blx__image_meta *blx__image_meta(const struct blx__image *image);
/* Borrowed. */
const struct blx__tree *blx__image_tree(const struct blx__image *image);
const struct blx__tree *blx__image_ledger(const struct blx__image *image);
uint64_t blx__image_items(const struct blx__image *image);
uint64_t blx__image_sessions(const struct blx__image *image);

/* Hash of the content: all items, sessions and due conditions. Equal on all replicas at the
 * same revision and index. */
uint64_t blx__image_hash(const struct blx__image *image);

/* Calls cb in ascending order of keys, or of ids. If cb returns non-zero, the function stops
 * and returns that value. */
int blx__image_each_item(const struct blx__image *image,
	int (*cb)(const struct blx__item *item, void *data), void *data);
int blx__image_each_session(const struct blx__image *image,
	int (*cb)(uint64_t id, const void *state, size_t len, void *data), void *data);

struct blx__caller;
struct blx__image_sessions {
	const struct blx__caller **list; /* owned; the sessions are borrowed from the image */
	size_t count;
	int64_t floor_ms; /* machine/session/callers_set.h */
};

/* Lists the sessions that were used at this index or later, in ascending order of ids. BLX_ENOMEM.
 */
int blx__image_sessions_since(
	const struct blx__image *image, uint64_t index, struct blx__image_sessions *ret_sessions);

/* Calls cb for each due entry of conditions (machine/keeps.h): map by map, in ascending
 * order of keys. The ledger follows as the last map. */
int blx__image_each_due(const struct blx__image *image,
	int (*cb)(unsigned map, const struct blx__item *item, void *data), void *data);

/* Builds an image from a file. Sessions must be added in ascending order, items in any
 * order. */
struct blx__image_builder;

/* An item as read from a file. All pointers are borrowed until the call returns. */
struct blx__image_item {
	const uint8_t *key;
	size_t key_len;
	const uint8_t *value;
	size_t value_len;
	const uint8_t *keep; /* conditions (kv/keep.h); length 0: none */
	size_t keep_len;
	uint64_t create_revision;
	uint64_t mod_revision;
	uint64_t version;
};

int blx__image_builder_create(
	const struct blx__image_meta *meta, struct blx__image_builder **ret_builder);
/* BLX_ECORRUPT: the item is invalid, or its key exists already. BLX_ENOMEM. */
int blx__image_builder_add_item(
	struct blx__image_builder *builder, const struct blx__image_item *item);
/* The same in two steps. The first may run on any thread. The second takes over the reference, even
 * if it fails. */
int blx__image_item_create(const struct blx__image_meta *meta, const struct blx__image_item *from,
	struct blx__item **ret_item);
int blx__image_builder_take_item(struct blx__image_builder *builder, struct blx__item *item);
int blx__image_builder_add_session(
	struct blx__image_builder *builder, uint64_t id, const void *state, size_t len);
int blx__image_builder_add_due(struct blx__image_builder *builder, unsigned map,
	const struct blx__key *key, const void *value, size_t value_len);
/* Returns the image. The builder is then empty and must still be destroyed. */
int blx__image_builder_finish(struct blx__image_builder *builder, struct blx__image **ret_image);
void blx__image_builder_destroy(struct blx__image_builder *builder); /* NULL is allowed */

#endif
