/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A mark remembers the items below one directory of a tree, and finds what another tree has changed
 * there. It holds references to the largest subtrees that lie inside the directory. A node with a
 * second reference is never changed in place, so a comparison skips each subtree that both trees
 * have. Its cost depends on the number of changes and on the depth of the tree.
 *
 * A pin of the whole tree would do the same. But it would keep all deleted values of the store
 * alive, and make puts copy their paths everywhere. Pure.
 */
#ifndef BLX_STORE_MARK_H
#define BLX_STORE_MARK_H

#include "store/kv/tree.h"

/* A zeroed mark is that of an empty directory. */
struct blx__mark {
	struct blx__tree **subtrees; /* owned references, in order; none is empty */
	size_t count;
	size_t room;
	uint64_t items;  /* in the subtrees */
	bool is_partial; /* the directory has more, behind these */
};

/* Leaves the mark zeroed. */
void blx__mark_finish(struct blx__mark *mark);

/* Receives an item that was put, or the last item of a removed key. The item is borrowed until
 * return. Any code but 0 ends the comparison. */
typedef int (*blx__mark_fn)(const struct blx__item *item, bool is_removed, void *data);

/*
 * Reports each key that differs, once and in order, and moves the mark to the tree. dir is a key of
 * one component, and the same in each call. Fails with BLX_ENOMEM or the code of fn. The mark is
 * then zeroed, and the caller must discard what it has derived from the directory.
 */
int blx__mark_move(struct blx__mark *mark, const struct blx__tree *tree, const char *dir,
	blx__mark_fn fn, void *data);

#define BLX__MARK_ALL UINT64_MAX

/* The same, but as if the directory ended where the mark has grown by `more` items. Repeated calls
 * read a large directory in portions. */
int blx__mark_grow(struct blx__mark *mark, const struct blx__tree *tree, const char *dir,
	uint64_t more, blx__mark_fn fn, void *data);

#endif
