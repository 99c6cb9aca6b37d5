/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The names of release 0.0 that do not clash with today's. Each stands for its replacement.
 * blixard.h includes this header, unless BLX_NO_DEPRECATED is defined: define that to find the
 * places to port. The names that do clash are in libblixard-compat (docs/upgrading.md).
 */
#ifndef BLIXARD_DEPRECATED_NAMES_H
#define BLIXARD_DEPRECATED_NAMES_H

#include <blixard/blixard-client.h>
#include <blixard/node.h>
#include <blixard/serve.h>
#include <blixard/unit.h>

#include <stddef.h>
#include <stdint.h>

/* ---- functions ------------------------------------------------------------------------ */

#define blx_answer_free         blx_free
#define blx_batch_destroy       blx_batch_free
#define blx_cache_close         blx_cache_free
#define blx_client_close        blx_client_free
#define blx_lease_keep          blx_lease_renew
#define blx_lease_release       blx_lease_free
#define blx_lock_release        blx_lock_free
#define blx_migration_id        blx_id_make
#define blx_node_destroy        blx_node_free
#define blx_node_drain          blx_host_drain
#define blx_node_failover       blx_host_failover
#define blx_node_undrain        blx_host_undrain
#define blx_place_model_destroy blx_place_model_free
#define blx_recover             blx_cluster_recover
#define blx_request_answer      blx_incoming_answer
#define blx_request_args        blx_incoming_args
#define blx_request_id          blx_incoming_id
#define blx_request_refuse      blx_incoming_refuse
#define blx_set_allocator       blx_allocator_set
#define blx_txn_destroy         blx_txn_free
#define blx_unit_watch_close    blx_unit_watch_free
#define blx_units_close         blx_units_free
#define blx_value_unref         blx_value_free
#define blx_view_age_ms         blx_list_age_ms
#define blx_view_count          blx_list_count
#define blx_view_free           blx_list_free
#define blx_view_more           blx_list_more
#define blx_view_revision       blx_list_revision
#define blx_view_sum            blx_list_sum
#define blx_view_total          blx_list_total
#define blx_watch_close         blx_watch_free

/* ---- types: macros, so that they also work after "struct" and "enum" ------------------- */

#define blx_function    blx_serve_cb
#define blx_node_status blx_host_status
#define blx_request     blx_incoming
#define blx_view        blx_list

/* ---- constants ------------------------------------------------------------------------ */

#define BLX_CALL_NAME_MAX      BLX_CALL_NAME_SIZE
#define BLX_EQUAL              BLX_COMPARE_EQUAL
#define BLX_FEWER              BLX_COMPARE_FEWER
#define BLX_LEASE_WAIT_FOREVER BLX_FOREVER
#define BLX_MIGRATION_ID_SIZE  BLX_ID_SIZE
#define BLX_MORE               BLX_COMPARE_MORE
#define BLX_NAME_MAX           BLX_NAME_SIZE
#define BLX_NODE_ACTIVE        BLX_HOST_ACTIVE
#define BLX_NODE_DRAINING      BLX_HOST_DRAINING
#define BLX_NODE_FAILED        BLX_HOST_FAILED
#define BLX_NOT_APPLIED        BLX_OUTCOME_NOT_APPLIED
#define BLX_RECORD_NODE        BLX_RECORD_HOST
#define BLX_UNIT_NAME_MAX      BLX_UNIT_NAME_SIZE
#define BLX_UNKNOWN            BLX_OUTCOME_UNKNOWN
#define BLX_WATCH_FOREVER      BLX_FOREVER

/* The limits of records. */
#define BLX_CAPABILITIES_MAX 32
#define BLX_CONSTRAINTS_MAX  32
#define BLX_FIXED_MAX        4
#define BLX_LABELS_MAX       32
#define BLX_NETWORKS_MAX     8
#define BLX_TAINTS_MAX       16
#define BLX_TEXT_MAX         256
#define BLX_VALUES_MAX       8
#define BLX_WORDS_MAX        16

/* ---- functions whose replacement has other parameters ---------------------------------- */

#if defined(__GNUC__)
#define BLX__INLINE static __inline__ /* also in C89 */
#else
#define BLX__INLINE static inline
#endif

/* Use blx_free(). */
BLX__INLINE void blx_text_free(char *text)
{
	blx_free(text);
}

/* Use blx_list_children() with BLX_READ_LINEARIZABLE. */
BLX__INLINE int blx_list_children_consistent(blx_client *client, const char *path,
	const blx_list_opts *opts, blx_list **ret_list, blx_error *error)
{
	blx_list_opts list = BLX_LIST_OPTS_INIT;

	if (opts != NULL) {
		list.timeout_ms = opts->timeout_ms;
		list.flags = opts->flags;
		list.limit = opts->limit;
		list.after = opts->after;
	}
	list.consistency = BLX_READ_LINEARIZABLE;
	return blx_list_children(client, path, &list, ret_list, error);
}

enum blx_view_flags { BLX_VIEW_CONSISTENT = 1, BLX_VIEW_NO_VALUES = 2 };

/* Use blx_list_opts. */
typedef struct blx_view_opts {
	size_t size;
	uint32_t flags; /* enum blx_view_flags */
	uint32_t limit;
	const char *after;
	uint32_t timeout_ms;
} blx_view_opts;

#define BLX_VIEW_OPTS_INIT                                                                         \
	{                                                                                          \
		sizeof(blx_view_opts), 0, 0, NULL, 0                                               \
	}

BLX__INLINE void blx_view_opts_init(blx_view_opts *opts)
{
	const blx_view_opts defaults = BLX_VIEW_OPTS_INIT;

	*opts = defaults;
}

BLX__INLINE void blx__view_opts_convert(const blx_view_opts *from, blx_list_opts *to)
{
	blx_list_opts_init(to);
	if (from == NULL) {
		return;
	}
	to->timeout_ms = from->timeout_ms;
	to->limit = from->limit;
	to->after = from->after;
	to->flags = from->flags & ~3U; /* the library refuses unknown flags */
	if ((from->flags & BLX_VIEW_NO_VALUES) != 0) {
		to->flags |= BLX_LIST_NO_VALUES;
	}
	if ((from->flags & BLX_VIEW_CONSISTENT) != 0) {
		to->consistency = BLX_READ_LINEARIZABLE;
	}
}

/* Use blx_view_values(). */
BLX__INLINE int blx_view_group(blx_client *client, const char *name, const char *group,
	const blx_view_opts *opts, blx_view **ret_view, blx_error *error)
{
	blx_list_opts list;

	blx__view_opts_convert(opts, &list);
	return blx_view_values(client, name, group, &list, ret_view, error);
}

/* Use blx_list_entry. */
typedef struct blx_view_entry {
	size_t size;
	const char *name;
	uint64_t count; /* of a group: its values; of a value: 1 */
	const int64_t *sums;
	size_t sums_count;
	const void *value;
	size_t value_len;
	uint64_t revision;
	uint64_t create_revision;
	uint64_t version;
} blx_view_entry;

/* Use blx_list_at(). */
BLX__INLINE int blx_view_at(const blx_view *view, size_t i, blx_view_entry *to)
{
	blx_list_entry from = BLX_LIST_ENTRY_INIT;

	if (to == NULL || to->size < sizeof *to || blx_list_at(view, i, &from) != 0) {
		return BLX_EINVAL;
	}
	to->name = from.name;
	to->count = from.revision != 0 ? 1 : from.count;
	to->sums = from.sums;
	to->sums_count = from.sums_count;
	to->value = from.value;
	to->value_len = from.value_len;
	to->revision = from.revision;
	to->create_revision = from.create_revision;
	to->version = from.version;
	return 0;
}

#undef BLX__INLINE

#endif
