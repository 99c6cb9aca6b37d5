/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The store: a tree of paths and values, replicated to every member.
 *
 * A path is text such as "/app/web/port": components separated by '/'. A component may hold
 * any bytes; '/', '%', '*', NUL, control bytes and a leading '.' are written as %XX. A
 * first component that begins with ':' belongs to the system's own namespace. A path has at
 * most 1 KiB and 32 components, a value at most 1 MiB. Parents need not be created: a
 * directory exists as long as it has anything below it.
 *
 * The revision of the store grows with every transaction that changes something. It never
 * decreases. Each value records the revision of its creation, the revision of its last
 * change, and how often it was written since its creation.
 *
 * A write returns when a majority of the voters has it on disk and it is applied. If a
 * write fails, blx_error.outcome is BLX_OUTCOME_NOT_APPLIED if it was certainly not applied, and
 * BLX_OUTCOME_UNKNOWN otherwise. The library retries a write in such a way that it is applied only
 * once. Without a majority a write fails with BLX_ENOQUORUM: at once if the member knows
 * that it has no leader, at the latest when the timeout expires.
 *
 * A quota limits the store. /:config/quota.bytes limits the bytes of keys and values,
 * /:config/quota.keys the number of keys; both are decimal text. A write that would grow
 * the store beyond its quota fails with BLX_EQUOTA. Reads, deletes, writes that do not grow
 * the store and writes of settings below /:config still succeed. If a transaction writes a
 * setting and other values, the other values still count.
 *
 * All functions are safe from any thread; see client.h for callbacks.
 */
#ifndef BLIXARD_STORE_H
#define BLIXARD_STORE_H

#include <blixard/client.h>
#include <blixard/error.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define BLX_PATH_LEN_MAX   1024
#define BLX_PATH_DEPTH_MAX 32
#define BLX_VALUE_LEN_MAX  (1024 * 1024)
#define BLX_GET_MANY_MAX   1024 /* number of paths in one blx_get_many() */

/* A value as it was read. Immutable and reference-counted; usable from any thread. */
typedef struct blx_value blx_value;

/* Takes another reference, and returns value. Drop it with blx_value_free(). */
BLX_API blx_value *blx_value_ref(blx_value *value);
/* Drops one reference; the last one frees the value. NULL is allowed. */
BLX_API void blx_value_free(blx_value *value);
/* Returns the bytes, without a terminating NUL. Valid while the caller holds a reference. */
BLX_API const void *blx_value_data(const blx_value *value);
/* Returns the number of bytes. */
BLX_API size_t blx_value_len(const blx_value *value);
/* Returns the revision of the last transaction that wrote the value. */
BLX_API uint64_t blx_value_revision(const blx_value *value);
/* Returns the revision of the transaction that created the path. */
BLX_API uint64_t blx_value_create_revision(const blx_value *value);
/* Returns how often the value was written: 1 after its creation, one more after each write. */
BLX_API uint64_t blx_value_version(const blx_value *value);

/* How current a result is. */
typedef struct blx_read_info {
	size_t size;
	uint64_t revision; /* of the store at the time of the read */
	uint64_t age_ms;   /* ms since this replica last had all that a leader called committed;
			    * 0 on the leader; UINT64_MAX: not since the member started. It also
			    * grows while the cluster cannot commit */
} blx_read_info;

#define BLX_READ_INFO_INIT                                                                         \
	{                                                                                          \
		sizeof(blx_read_info), 0, 0                                                        \
	}
BLX_API void blx_read_info_init(blx_read_info *info);

/* What a read is sure to reflect. Any member accepts all three. */
enum blx_consistency {
	/* The replica of the member asked, which may be outdated. Sends no packet to other
	 * members and needs no quorum. After a start, the replica is that of the member's last
	 * snapshot, or empty, until it hears a leader: see blx_read_info.age_ms and
	 * blx_ready_wait(). */
	BLX_READ_LOCAL = 0,
	/* Also every write that has succeeded on this handle. The member waits until its
	 * replica has them; BLX_ETIMEOUT. */
	BLX_READ_OWN_WRITES = 1,
	/* Every write that was acknowledged to any client before the call began (read index,
	 * Raft thesis 6.4). BLX_ENOQUORUM: no majority confirmed the read in time; the call
	 * never returns an outdated value. With BLX_NODE_LEASE_READS (node.h) a leader
	 * answers alone while its lease is valid; node.h lists the assumptions. */
	BLX_READ_LINEARIZABLE = 2
};

/* The options of all reads begin with these fields. */
typedef struct blx_read_opts {
	size_t size;
	uint32_t timeout_ms;   /* default BLX_TIMEOUT_DEFAULT_MS */
	int consistency;       /* enum blx_consistency */
	uint64_t min_revision; /* wait until the replica has reached this revision; BLX_ETIMEOUT */
	/*
	 * 0: any age. Otherwise the answer reflects every write that was acknowledged to any
	 * client up to max_age_ms before the call began. If the leader has confirmed the
	 * replica within that time, by this host's monotonic clock, the replica answers
	 * alone. Otherwise the read is linearizable, and its confirmation serves later reads
	 * too. BLX_EINVAL with BLX_READ_LINEARIZABLE.
	 */
	uint32_t max_age_ms;
} blx_read_opts;

#define BLX_READ_OPTS_INIT                                                                         \
	{                                                                                          \
		sizeof(blx_read_opts), 0, 0, 0, 0                                                  \
	}
BLX_API void blx_read_opts_init(blx_read_opts *opts);

/*
 * Reads a value. opts may be NULL: a local read. ret_info (may be NULL) returns the age of
 * the answer, even if the path does not exist. A local read in the member's own process
 * takes a short lock; it neither enters the loop nor copies the value.
 *
 * BLX_OK: release *ret_value with blx_value_free(). BLX_ENOENT: the path does not exist.
 * BLX_ENOVALUE: the path has children but no value.
 */
BLX_API int blx_get(blx_client *client, const char *path, const blx_read_opts *opts,
	blx_value **ret_value, blx_read_info *ret_info, blx_error *error);

/* Short for blx_get() with BLX_READ_LINEARIZABLE, whatever opts->consistency is. Use it if an
 * outdated value would do harm. */
BLX_API int blx_get_consistent(blx_client *client, const char *path, const blx_read_opts *opts,
	blx_value **ret_value, blx_read_info *ret_info, blx_error *error);

/* value is borrowed until return, and NULL unless code is BLX_OK. To keep it, take a reference
 * with blx_value_ref(). error is never NULL. */
typedef void (*blx_read_cb)(
	int code, const blx_error *error, blx_value *value, const blx_read_info *info, void *data);

/* The asynchronous form of blx_get(). Returns 0, or a negative code; cb then never fires.
 * ret_op may be NULL. */
BLX_API int blx_get_async(blx_client *client, const char *path, const blx_read_opts *opts,
	blx_read_cb cb, void *data, blx_op **ret_op, blx_error *error);

/*
 * Reads nothing, but waits as a read with these options would. Local reads at the same member are
 * then at least that current, through any handle. Needs no right.
 *
 * With shards it waits for all groups. BLX_READ_OWN_WRITES at a socket waits only for those that
 * the handle has written to, if it has written since it last connected.
 */
BLX_API int blx_barrier(blx_client *client, const blx_read_opts *opts, blx_error *error);

/*
 * A list of entries at one revision: a part of a directory, several values, or a part of a
 * view (view.h). Immutable; safe from any thread. Free it with blx_list_free().
 *
 * A list whose keys may be in several groups of shards is merged from them, and shows each group at
 * one revision: see blx_list_revisions_count(). It may show a part of a transaction over groups
 * that commits during the read.
 */
typedef struct blx_list blx_list;

/* The options of all reads of lists. */
typedef struct blx_list_opts {
	size_t size;
	uint32_t timeout_ms; /* this and the next three as in blx_read_opts */
	int consistency;
	uint64_t min_revision;
	uint32_t max_age_ms;
	uint32_t flags;    /* enum blx_list_flags */
	uint32_t limit;    /* maximum number of entries; 0: no limit */
	const char *after; /* start after the entry of this name; NULL: at the first */
} blx_list_opts;

enum blx_list_flags {
	BLX_LIST_NO_VALUES = 1, /* names and revisions only */
	/* For blx_list_children(): list everything below the path, not only its children.
	 * Names are paths relative to the directory. */
	BLX_LIST_TREE = 2
};

#define BLX_LIST_OPTS_INIT                                                                         \
	{                                                                                          \
		sizeof(blx_list_opts), 0, 0, 0, 0, 0, 0, NULL                                      \
	}
BLX_API void blx_list_opts_init(blx_list_opts *opts);

/* An entry. Its pointers are borrowed from the list. */
typedef struct blx_list_entry {
	size_t size;
	/* A child: its name, escaped as in a path. A value of blx_get_many() or of a view: its
	 * path. A group of a view: its name. */
	const char *name;
	const void *value; /* NULL: no value at this path, or values were not requested */
	size_t value_len;
	uint64_t revision; /* 0: no value at this path */
	uint64_t create_revision;
	uint64_t version;
	int has_value;    /* 1: the path itself has a value */
	int has_children; /* not set in views, nor with BLX_LIST_TREE */
	/* Only of groups: the number of values, and the sums in the order in which the view
	 * declares them. For other entries sums is NULL. */
	uint64_t count;
	const int64_t *sums;
	size_t sums_count;
} blx_list_entry;

#define BLX_LIST_ENTRY_INIT                                                                        \
	{                                                                                          \
		sizeof(blx_list_entry), NULL, NULL, 0, 0, 0, 0, 0, 0, 0, NULL, 0                   \
	}
BLX_API void blx_list_entry_init(blx_list_entry *entry);

/*
 * Lists the children of a directory, ordered by name. path may end in '/'. A directory that
 * does not exist gives an empty list. To read in pages, set limit, and set after to the
 * last name of the previous page. Each page shows one revision, which blx_list_revision()
 * returns. Free the list with blx_list_free().
 */
BLX_API int blx_list_children(blx_client *client, const char *path, const blx_list_opts *opts,
	blx_list **ret_list, blx_error *error);

/*
 * Reads several values, at one revision of each raft group. The list has an entry for each path,
 * in the same order, with the path as its name; has_value tells whether the path has a value.
 * opts may be NULL. BLX_ETOOBIG: more than BLX_GET_MANY_MAX paths.
 */
BLX_API int blx_get_many(blx_client *client, const char *const *paths, size_t count,
	const blx_read_opts *opts, blx_list **ret_list, blx_error *error);

/* The callback owns list and must free it. list is NULL unless code is BLX_OK. error is never
 * NULL. */
typedef void (*blx_list_cb)(int code, const blx_error *error, blx_list *list, void *data);

/* The asynchronous forms of blx_list_children() and blx_get_many(). They return 0, or a negative
 * code; cb then never fires. ret_op may be NULL. */
BLX_API int blx_list_children_async(blx_client *client, const char *path, const blx_list_opts *opts,
	blx_list_cb cb, void *data, blx_op **ret_op, blx_error *error);
BLX_API int blx_get_many_async(blx_client *client, const char *const *paths, size_t count,
	const blx_read_opts *opts, blx_list_cb cb, void *data, blx_op **ret_op, blx_error *error);

/* Returns the number of entries. */
BLX_API size_t blx_list_count(const blx_list *list);
/* Returns entry number i. The caller must set ret_entry->size. BLX_EINVAL: i is out of range. */
BLX_API int blx_list_at(const blx_list *list, size_t i, blx_list_entry *ret_entry);
BLX_API int blx_list_more(const blx_list *list); /* Returns 1 if another page follows, else 0. */
/* Returns the revision that was read. If the list is merged: that of group 0, or 0 without it. */
BLX_API uint64_t blx_list_revision(const blx_list *list);
/* Returns the number of groups that the list is merged from. 0: it is of one revision. */
BLX_API size_t blx_list_revisions_count(const blx_list *list);
/* Returns one of these groups, in ascending order, and its revision. BLX_EINVAL: i is out of
 * range. */
BLX_API int blx_list_revision_at(
	const blx_list *list, size_t i, size_t *ret_group, uint64_t *ret_revision);
BLX_API uint64_t blx_list_age_ms(const blx_list *list); /* Returns age_ms of blx_read_info. */
/* Returns the number of all groups of a view, or of all values of its group. Other lists: 0. */
BLX_API uint64_t blx_list_total(const blx_list *list);
/* Returns the sum of field number i over all values of a view's group. Other lists: 0. */
BLX_API int64_t blx_list_sum(const blx_list *list, size_t i);
BLX_API void blx_list_free(blx_list *list); /* Frees the list. NULL is allowed. */

typedef struct blx_write_opts {
	size_t size;
	uint32_t timeout_ms; /* default BLX_TIMEOUT_DEFAULT_MS */
	uint32_t flags;      /* enum blx_write_flags */
	/*
	 * For the blocking forms of put-if-absent and compare-and-swap; may be NULL. If
	 * the call fails with BLX_EEXIST or BLX_ECONFLICT, *ret_current is the value found by the
	 * comparison, at revision error->revision. The caller owns that reference. *ret_current is
	 * NULL if the path had no value, and after any other result. If the first answer was
	 * lost, a value of more than 4 KiB is not repeated: *ret_current is then NULL as well, and
	 * error->revision is 0. Other calls fail with BLX_EINVAL if ret_current is set; a
	 * transaction can read the value in its else-branch instead (txn.h).
	 */
	blx_value **ret_current;
	/*
	 * The next two are for put, put-if-absent and compare-and-swap. Other calls fail
	 * with BLX_EINVAL, and so does a call with both. A later write without them changes
	 * only the value: it stays bound to its lease, or keeps its remaining time. To make
	 * it permanent again, write it with blx_txn_put_while() and no conditions.
	 *
	 * lease_id: remove the value when this lease ends (lease.h). BLX_ENOENT: the lease
	 * has ended already, and nothing was written.
	 */
	uint64_t lease_id;
	/*
	 * Remove the value this long after the write: BLX_LEASE_TTL_MIN_MS to
	 * BLX_LEASE_TTL_MAX_MS. Each write with a ttl_ms starts the time again. The value is
	 * never removed early, because the leader counts the time as it does for leases. It
	 * may be removed an eighth of the time late, and later after an election. The value
	 * gets a lease of its own, which counts for the quota and ends with the value.
	 */
	uint32_t ttl_ms;
	/* With BLX_WRITE_TRACE: BLX_REQUEST_SIZE bytes for the id of the write; may be NULL. The
	 * id is stored before the write is sent, so also if the write then fails. */
	char *ret_request;
} blx_write_opts;

enum blx_write_flags {
	BLX_DELETE_TREE = 1, /* for blx_delete(): also delete everything below the path */
	/* For put, put-if-absent, compare-and-swap and delete: the members log each step of the
	 * write as an event "trace". Needs the right "admin". */
	BLX_WRITE_TRACE = 2
};

#define BLX_WRITE_OPTS_INIT                                                                        \
	{                                                                                          \
		sizeof(blx_write_opts), 0, 0, NULL, 0, 0, NULL                                     \
	}
BLX_API void blx_write_opts_init(blx_write_opts *opts);

/* Sets a value, whether or not the path has one. Here and below, ret_revision may be NULL. */
BLX_API int blx_put(blx_client *client, const char *path, const void *value, size_t len,
	const blx_write_opts *opts, uint64_t *ret_revision, blx_error *error);

/* Sets the value if the path has none. BLX_EEXIST: it has one, of revision error->revision. */
BLX_API int blx_put_if_absent(blx_client *client, const char *path, const void *value, size_t len,
	const blx_write_opts *opts, uint64_t *ret_revision, blx_error *error);

/* Sets the value if the current value equals expect. BLX_ECONFLICT: it differs or is
 * absent; error->revision is the revision of the current value, or 0. A value that was
 * overwritten with the same bytes still matches. So after a read, use blx_cas_revision(). */
BLX_API int blx_cas(blx_client *client, const char *path, const void *expect, size_t expect_len,
	const void *value, size_t len, const blx_write_opts *opts, uint64_t *ret_revision,
	blx_error *error);

/* Sets the value if its last change was at expect_revision. 0: if the path has no value. Use it to
 * write back what you have read, and blx_txn_commit() for more than one path. */
BLX_API int blx_cas_revision(blx_client *client, const char *path, uint64_t expect_revision,
	const void *value, size_t len, const blx_write_opts *opts, uint64_t *ret_revision,
	blx_error *error);

/* Removes the value at the path. Everything below it stays, unless BLX_DELETE_TREE is set.
 * BLX_ENOENT: nothing to remove. Use blx_delete_in_parts() only for a tree that this refuses. */
BLX_API int blx_delete(blx_client *client, const char *path, const blx_write_opts *opts,
	uint64_t *ret_revision, blx_error *error);

/* code and error are those of the blocking form. error is never NULL. */
typedef void (*blx_write_cb)(int code, const blx_error *error, uint64_t revision, void *data);

/* The asynchronous forms of the writes. They copy their arguments. They return 0, or a negative
 * code; cb then never fires. ret_op may be NULL. BLX_EINVAL, BLX_ETOOBIG, BLX_ENOMEM. BLX_EBUSY:
 * too many writes in progress; wait until one ends. */
BLX_API int blx_put_async(blx_client *client, const char *path, const void *value, size_t len,
	const blx_write_opts *opts, blx_write_cb cb, void *data, blx_op **ret_op, blx_error *error);
BLX_API int blx_put_if_absent_async(blx_client *client, const char *path, const void *value,
	size_t len, const blx_write_opts *opts, blx_write_cb cb, void *data, blx_op **ret_op,
	blx_error *error);
BLX_API int blx_cas_async(blx_client *client, const char *path, const void *expect,
	size_t expect_len, const void *value, size_t len, const blx_write_opts *opts,
	blx_write_cb cb, void *data, blx_op **ret_op, blx_error *error);
BLX_API int blx_cas_revision_async(blx_client *client, const char *path, uint64_t expect_revision,
	const void *value, size_t len, const blx_write_opts *opts, blx_write_cb cb, void *data,
	blx_op **ret_op, blx_error *error);
BLX_API int blx_delete_async(blx_client *client, const char *path, const blx_write_opts *opts,
	blx_write_cb cb, void *data, blx_op **ret_op, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
