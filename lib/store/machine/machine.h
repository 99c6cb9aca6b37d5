/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The replicated state machine: the tree, the callers' sessions and the cluster's clock.
 * Only log entries change it. The same entries produce the same bytes on every member: no
 * local clock, random number, address or memory shortage affects the result.
 *
 * One thread applies entries. Reading functions are safe from any thread at the same time.
 * They take a short lock, under which the applying thread publishes each transaction. A
 * reader therefore sees only complete transactions.
 */
#ifndef BLX_MACHINE_MACHINE_H
#define BLX_MACHINE_MACHINE_H

#include "core/base/error.h"
#include "core/base/hash.h"
#include "store/kv/tree.h"
#include "store/machine/access/rights.h"
#include "store/machine/command.h"
#include "store/machine/image.h"
#include "store/machine/shard/holdings.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct blx__machine;

/* A session expires when it was not used for this long in cluster time. A later retry fails
 * with BLX_ESESSION instead of being applied twice. */
#define BLX__SESSION_TTL_MS (60 * 60 * 1000)

/* Replies kept per session. Also the maximum number of its commands in flight. */
#define BLX__SESSION_REPLIES_MAX 1024

/* Maximum number of sessions. Beyond it the least recently used session is evicted. */
#define BLX__SESSIONS_MAX 100000

/* Maximum bytes of replies kept per session, not counting replies as short as that of a put.
 * Beyond it the oldest replies are forgotten, and a retry of their commands fails with
 * BLX_ESESSION. */
#define BLX__SESSION_REPLIES_BYTES (64 * 1024)

/* Maximum bytes of the replies of all sessions, including BLX__REPLY_OVERHEAD for each
 * reply. A lower byte quota of the store lowers this limit too, but not below
 * BLX__REPLIES_BYTES_MIN. Beyond the limit the replies of the least recently used session
 * are evicted. */
#define BLX__REPLIES_BYTES_MAX (256 * 1024 * 1024)
#define BLX__REPLIES_BYTES_MIN (1024 * 1024)
#define BLX__REPLY_OVERHEAD    64

/* The body of a longer reply is not kept. A retry then gets only the code and the revision. */
#define BLX__REPLY_KEPT_MAX 4096

int blx__machine_create(const uint8_t cluster_id[16], struct blx__machine **ret_machine);
void blx__machine_destroy(struct blx__machine *machine); /* NULL is allowed */

/* Sets the hash key of the machine's indices. Call it right after blx__machine_create(). The
 * key is not part of the replicated state. */
void blx__machine_set_hash_key(struct blx__machine *machine, const struct blx__hash_key *key);

/* Makes it the machine of another group than the system group. Call it as early. */
void blx__machine_set_group(struct blx__machine *machine, unsigned group);

/* The result of a command. Borrowed until the callback returns. */
struct blx__reply {
	int code;            /* BLX_OK, BLX_ECONFLICT, BLX_ESESSION, BLX_EQUOTA, or a code of
			      * blx__command_check() */
	uint64_t revision;   /* of the store after the command; on BLX_ECONFLICT: of the
			      * conflicting value */
	const uint8_t *body; /* on BLX_OK: the result, see kv/txn.h; empty if it was not kept */
	size_t body_len;
	const char *why; /* borrowed; details beyond blx_strerror(); NULL: none */
	const struct blx__command *command; /* NULL: it is malformed */
};

typedef void (*blx__reply_cb)(void *data, const struct blx__entry_header *header, unsigned position,
	const struct blx__reply *reply);

/*
 * Applies the log entry at the index and calls cb once for each command, in order.
 * BLX_EVERSION: the entry needs a later version; nothing was applied and this member must
 * stop. BLX_ENOMEM: this member must stop too, because its state is unusable. Every member
 * skips malformed entries in the same way, and the function returns 0.
 */
int blx__machine_apply(struct blx__machine *machine, uint64_t index, uint64_t term,
	const void *data, size_t len, blx__reply_cb cb, void *cb_data);

/* Advances the index past an entry without commands (barrier, configuration). */
void blx__machine_skip(struct blx__machine *machine, uint64_t index, uint64_t term);

/* A change of one item. All pointers are borrowed. */
struct blx__machine_change {
	struct blx__item *old_item; /* NULL: the item is new */
	struct blx__item *new_item; /* NULL: the item was removed */
	const uint8_t *cause;       /* the key whose change made the conditions of old_item fail;
				     * NULL: the transaction itself changed it */
	size_t cause_len;
	const struct blx__subject *subject; /* who asked for the transaction */
	/* Changes of one machine with the same number have the same subject. 0: not known. */
	uint64_t subject_run;
	const struct blx__command *command; /* that has it */
	int64_t time_ms;                    /* cluster time of its log entry */
	/* The item is copied from another group, or purged. The group does not hold its key, so
	 * for readers nothing changes. A new item has the revisions that it had there. */
	bool is_move;
};

enum blx__mark_kind { BLX__MARK_PREPARE = 1, BLX__MARK_DECIDE = 2, BLX__MARK_FINISH = 3 };

/* A step of a transaction over several groups (shard/commit.h). An abort has no mark. */
struct blx__machine_mark {
	uint8_t kind;
	bool has_revision; /* it has made the changes of that revision */
	uint8_t home;
	uint8_t parts;     /* DECIDE: the number of prepared parts */
	uint64_t revision; /* of the group afterwards */
	uint64_t ticket;   /* of its command (machine/shard/ledger.h) */
	uint64_t id;       /* of the attempt */
	uint64_t since;    /* FINISH: the ticket of its PREPARE */
};

/*
 * Receives the changes that transactions make. The functions run on the applying thread
 * under the machine's lock. They must be short and must not call the machine. Their effects
 * are not part of the replicated state.
 */
struct blx__machine_observer {
	/* Reports one change of the transaction with this revision. Return false to skip the
	 * remaining changes of this transaction. */
	bool (*changed)(void *data, uint64_t revision, const struct blx__machine_change *change);
	/* Reports that the transaction is complete, with the resulting tree, borrowed. Revisions
	 * are consecutive, except that they jump ahead when slots arrive. */
	void (*committed)(void *data, uint64_t revision, const struct blx__tree *tree);
	/* Reports that the state was replaced by one of this revision. The changes in between
	 * are not reported. */
	void (*replaced)(void *data, uint64_t revision, const struct blx__tree *tree);
	/* Reports that the state is about to become that of the image. May be NULL. */
	void (*replacing)(void *data, const struct blx__image *image);
	/* Reports, in the place of changes, that slots have arrived or left. other is the revision
	 * of the other group: of the source at its last change to them, or of the target at their
	 * arrival. May be NULL. */
	void (*moved)(
		void *data, uint64_t revision, const struct blx__slot_move *move, uint64_t other);
	/* Reports such a step, after its changes if it has any. May be NULL. */
	void (*marked)(void *data, const struct blx__machine_mark *mark);
	void *data;
	bool only_system; /* changed() is not needed for keys outside "/:..." */
};

#define BLX__OBSERVERS_MAX 8

/* Adds an observer, at most BLX__OBSERVERS_MAX; NULL removes all. The struct is copied.
 * replaced() is called immediately. Applying thread only. */
void blx__machine_observe(
	struct blx__machine *machine, const struct blx__machine_observer *observer);

/* Calls cb with the current tree, borrowed, under the machine's lock. Applying thread only. */
void blx__machine_look(struct blx__machine *machine,
	void (*cb)(void *data, const struct blx__tree *tree), void *data);

/* The parts of the state. Borrowed until the next entry is applied. Applying thread only. */
struct blx__machine_inside {
	const struct blx__image_meta *meta;
	const struct blx__tree *tree;
	const struct blx__tree *kept; /* the items that have conditions */
	const struct blx__tree *ledger;
	const struct blx__holdings *holdings;
};
struct blx__machine_inside blx__machine_inside(const struct blx__machine *machine);

/* The functions from here on are safe from any thread, unless their comment says otherwise. */

/* The caller owns the reference in *ret_item. BLX_ENOENT: no such key. BLX_ENOVALUE: the key
 * has no value but children. BLX__EMOVED: another group holds it, or may hold these. *ret_revision,
 * the revision of the store, is always set. */
int blx__machine_get(struct blx__machine *machine, const uint8_t *key, size_t key_len,
	struct blx__item **ret_item, uint64_t *ret_revision);

/* As blx__holdings_have_tree(). */
bool blx__machine_has_tree(
	struct blx__machine *machine, const uint8_t *key, size_t key_len, bool is_stale_ok);

uint64_t blx__machine_revision(struct blx__machine *machine);

/* Returns whether access rules are enabled. */
bool blx__machine_has_rules(struct blx__machine *machine);

/* What a subject may do by the present access rules, which stay valid until the end. */
struct blx__permit {
	struct blx__rights *rights; /* owned reference; NULL: the rules are not enabled */
	struct blx__pass pass;
};

void blx__permit_begin(struct blx__machine *machine, const struct blx__subject *subject,
	struct blx__permit *ret_permit);
void blx__permit_end(struct blx__permit *permit);

/* Returns whether the subject has the right "admin" on the whole tree. */
bool blx__machine_is_admin(struct blx__machine *machine, const struct blx__subject *subject);

/* As blx__rights_log_lost(). */
struct blx__rights_look;
uint64_t blx__machine_rights_lost(
	struct blx__machine *machine, const struct blx__rights_look *look);

/* Returns BLX_EPERM if a value that lives only while the key exists may not be written with this
 * pass. Such a value is a lock, for example, and the key that of its lease. Looks at the first
 * BLX__MACHINE_BOUND_MAX values. */
#define BLX__MACHINE_BOUND_MAX 1000
int blx__machine_may_renew(struct blx__machine *machine, const struct blx__pass *pass,
	const struct blx__subject *subject, const uint8_t *key, size_t key_len, blx_error *error);

/* Checks early, as the leader does, whether the subject may have the command applied: 0, or
 * BLX_EPERM, or BLX_EBUSY if it begins too many sessions (machine/session/openings.h). Adds to the
 * effort what the same check takes when it is applied. system: the machine of the system group,
 * which has the rules; it may be the same. */
int blx__machine_may(struct blx__machine *machine, struct blx__machine *system,
	const struct blx__subject *subject, const struct blx__command *command,
	struct blx__effort *effort, blx_error *error);

/* Returns the setting /:config/version. */
uint32_t blx__machine_version(struct blx__machine *machine);

/* Returns whether conditions are still to be checked. Each log entry with a transaction,
 * even an empty one, continues the checks for about BLX__MACHINE_SETTLE_NS. */
#define BLX__MACHINE_SETTLE_NS 2000000
bool blx__machine_behind(struct blx__machine *machine);
int64_t blx__machine_time_ms(struct blx__machine *machine);

/* Returns an image of the current state; NULL if out of memory. The caller owns the
 * reference. */
struct blx__image *blx__machine_pin(struct blx__machine *machine);

/* Replaces the state by that of the image. The caller still owns the image. Frees the old
 * state at once, unless it is pinned. Applying thread only. BLX_ENOMEM; BLX_ECLUSTER: the
 * image is of another cluster. */
int blx__machine_restore(struct blx__machine *machine, const struct blx__image *image);

struct blx__machine_stats {
	uint64_t index;
	uint64_t revision;
	uint64_t keys;
	uint64_t bytes;
	uint64_t sessions;
	uint64_t kept;        /* keys that live while conditions hold */
	uint64_t quota_bytes; /* 0: no limit */
	uint64_t quota_keys;
	uint64_t hash; /* as blx__image_hash() */
};
void blx__machine_stats_get(struct blx__machine *machine, struct blx__machine_stats *ret_stats);

#endif
