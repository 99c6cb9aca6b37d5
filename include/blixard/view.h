/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Views: an index over the values that match a pattern, grouped by one of their fields,
 * with counts and sums. Every member updates its views as it applies transactions. The cost
 * of reading a group depends on the size of the answer, not on the size of the store.
 *
 * A view is declared for the whole cluster by a value at /:views/<name>. It groups JSON
 * objects of at most BLX_VIEW_VALUE_MAX bytes by the text of one field, which must be a
 * string, a number, true or false. Values without that field belong to no group. Only
 * integers are summed. A view without a group field puts all matching values into one group
 * with an empty name.
 *
 * Each read of a view shows one revision of the store. Building a view over many values takes time,
 * and after a large transaction all views may lag behind the store. A read then fails with
 * BLX_EBUSY; try again. Writes never wait for views.
 *
 * A view over shards is merged from their groups, like a list (store.h), and is built again after
 * each move of slots. blx_view_groups() then fails with BLX_ETOOBIG if one of these has more than
 * BLX_VIEW_ENTRIES_MAX entries for it.
 */
#ifndef BLIXARD_VIEW_H
#define BLIXARD_VIEW_H

#include <blixard/client.h>
#include <blixard/error.h>
#include <blixard/store.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define BLX_VIEWS_MAX          64
#define BLX_VIEW_RECORD_MAX    8192 /* of the value at /:views/<name> */
#define BLX_VIEW_SUMS_MAX      8
#define BLX_VIEW_FIELD_LEN_MAX 127
#define BLX_VIEW_VALUE_MAX     (64 * 1024)
#define BLX_VIEW_BYTES_MAX     (4 * 1024 * 1024)
#define BLX_VIEW_ENTRIES_MAX   16384

/* Options of blx_view_declare(). */
typedef struct blx_view_declare_opts {
	size_t size;
	const char *const *sums; /* fields to sum; borrowed until return */
	size_t sums_count;       /* at most BLX_VIEW_SUMS_MAX */
	uint32_t timeout_ms;
} blx_view_declare_opts;

#define BLX_VIEW_DECLARE_OPTS_INIT                                                                 \
	{                                                                                          \
		sizeof(blx_view_declare_opts), NULL, 0, 0                                          \
	}
BLX_API void blx_view_declare_opts_init(blx_view_declare_opts *opts);

/*
 * Declares a view, or changes an existing one. pattern is as in watch.h. by is the field to
 * group by; "a.b" is the field b of the object a; NULL: no grouping. opts may be NULL. Each
 * member builds the view when it applies this write, by one scan of the values that may
 * match.
 *
 * BLX_EINVAL, and the codes of blx_put(). If more than BLX_VIEWS_MAX views exist, some of
 * them cannot be read.
 */
BLX_API int blx_view_declare(blx_client *client, const char *name, const char *pattern,
	const char *by, const blx_view_declare_opts *opts, blx_error *error);

/* Removes a view. BLX_ENOENT: no view has that name. */
BLX_API int blx_view_drop(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);

/*
 * Reads the groups of a view, ordered by name. opts may be NULL. The list has at most
 * BLX_VIEW_ENTRIES_MAX entries and BLX_VIEW_BYTES_MAX bytes. BLX_ENOENT: no view has that
 * name. BLX_EINVAL: opts->flags has BLX_LIST_TREE.
 */
BLX_API int blx_view_groups(blx_client *client, const char *name, const blx_list_opts *opts,
	blx_list **ret_list, blx_error *error);

/* Reads the values of a group in the same way, ordered by path. A group without values is
 * empty, not an error. */
BLX_API int blx_view_values(blx_client *client, const char *name, const char *group,
	const blx_list_opts *opts, blx_list **ret_list, blx_error *error);

/* The asynchronous forms of both reads of a view. They work like blx_list_children_async(). */
BLX_API int blx_view_groups_async(blx_client *client, const char *name, const blx_list_opts *opts,
	blx_list_cb cb, void *data, blx_op **ret_op, blx_error *error);
BLX_API int blx_view_values_async(blx_client *client, const char *name, const char *group,
	const blx_list_opts *opts, blx_list_cb cb, void *data, blx_op **ret_op, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
