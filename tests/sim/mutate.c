/* SPDX-License-Identifier: Apache-2.0 */
#include "mutate.h"

#include "../plan/oracle.h"
#include "author.h"
#include "cluster/group/impl.h"
#include "workload/host/run/agent_impl.h"
#include "workload/leader/loop/hosts.h"
#include "core/base/crc32c.h"
#include "core/base/mem.h"
#include "checks.h"
#include "sim/world/env.h"
#include "groups.h"
#include "store/machine/session/callers.h"
#include "store/machine/command.h"
#include "store/machine/access/access.h"
#include "store/machine/machine.h"
#include "store/machine/machine_impl.h"
#include "store/machine/rules.h"
#include "cluster/raft/guard.h"
#include "cluster/member/impl.h"
#include "cluster/group/reads.h"
#include "workload/leader/decide/deciders.h"
#include "cluster/raft/libraft.h"
#include "regions.h"
#include "scenarios.h"
#include "cluster/wal/wal.h"
#include "store/watch/leases.h"
#include "store/watch/stream.h"
#include "store/watch/views.h"

#include <stdlib.h>
#include <string.h>

struct sim_mutations sim_mutations;

static struct sim_cluster *tapped;
static unsigned taps_trailing;
static bool is_first;
static bool is_applying;

static const char *const names[] = {"none", "stale-read", "early-ack", "lying-disk", "apply-twice",
	"forget-vote", "skip-entry", "long-lease", "old-age", "skip-event", "fast-lease",
	"stale-view", "no-guard", "short-fence", "stale-report", "keep-always", "no-rules",
	"keep-strays", "keep-departed", "take-node", "forget-lease", "forget-left", "early-format",
	"forget-rights", "late-rights", "any-key", "deaf", "early-start", "early-free", "any-hash",
	"open-gate", "stale-copy", "unsent", "hide-reboot", "forget-target", "lose-kvm",
	"lost-decision", "early-unlock", "blind-read", "late-abort", "stale-map", "no-freeze",
	"lost-sessions", "no-resolver", "one-phase", "any-leader", "stream-gap", "old-epoch",
	"half-deal", "blind-diff", "early-fence", "short-lease", "hasty-pilot", "any-epoch",
	"no-lapse", "no-doubt", "no-uses", "no-kernel-kill", "late-start", "clock-handover",
	"old-silence", "no-boottime", "no-wait", "dead-home", "home-last", "silent-fork",
	"no-receipts", "torn-start", "any-clock", "no-checkpoint", "old-checkpoint", "loud-stop",
	"stale-backup", "short-fold", "early-halt", "hasty-primary", "any-claim", "no-minimum",
	"no-revert", "alone", "no-waiver", "drop-waiver", "self-waiver", "early-return",
	"stale-note", "no-condition", "no-restart", "no-move", "hasty-arrival", "no-order",
	"lasting-address", "no-limit", "no-sweep", "no-renewal", "no-origin", "no-share",
	"plain-secret", "hasty-version", "no-maintenance", "no-stay", "fenced-lease",
	"failed-fence", "idle-lease", "heard-host", "any-carrier", "sticky-address", "untold-lag",
	"no-wake", "no-failover", "reboot-guest", "late-handover", "ageless", "no-common-host",
	"eager-join", "no-kept-list", "empty-data", "old-data", "no-commit", "no-reset",
	"sent-data", "hasty-restore", "one-boot", "blind-clone", "no-step-down", "slow-return",
	"absolute-speed", "hasty-election", "unseen-stall", "loyal-handle", "no-probation"};

bool sim_mutations_parse(const char *text)
{
	size_t i;

	sim_mutations.text = text;
	oracle_is_off = true;
	if (strncmp(text, "story:", 6) == 0) {
		sim_mutations.which = SIM_MUTATE_STORY;
		return sim_mutations_have_story(text + 6);
	}
	if (strncmp(text, "cure:", 5) == 0) {
		sim_mutations.which = SIM_MUTATE_CURE;
		sim_mutations.cures = UINT64_C(1) << strtoul(text + 5, NULL, 10);
		return true;
	}
	for (i = 0; i < sizeof names / sizeof names[0]; i++) {
		if (strcmp(text, names[i]) == 0) {
			sim_mutations.which = (enum sim_mutation)i;
			return true;
		}
	}
	return false;
}

void sim_taps_set(struct sim_cluster *cluster, unsigned trailing)
{
	tapped = cluster;
	taps_trailing = trailing;
}

struct sim_cluster *sim_taps_cluster(void)
{
	return tapped;
}

bool sim_taps_applying_first(void)
{
	return is_applying && is_first;
}

bool sim_taps_applying(void)
{
	return is_applying;
}

/* ---- what is applied ---- */

/* Returns those of the running member's cluster. */
static struct sim_checks *taps(void)
{
	return sim_cluster_checks(tapped, sim_env_current()->host.number);
}

int __real_blx__machine_apply(struct blx__machine *machine, uint64_t index, uint64_t term,
	const void *data, size_t len, blx__reply_cb cb, void *cb_data);
int __wrap_blx__machine_apply(struct blx__machine *machine, uint64_t index, uint64_t term,
	const void *data, size_t len, blx__reply_cb cb, void *cb_data);
int __real_blx__machine_restore(struct blx__machine *machine, const struct blx__image *image);
int __wrap_blx__machine_restore(struct blx__machine *machine, const struct blx__image *image);

/* Stands between the machine and who wants its replies. */
struct tap {
	blx__reply_cb cb;
	void *data;
	struct blx__machine *machine;
	struct blx__entry entry;
	bool first;
	uint64_t index;
	struct sim_author author;
};

static void on_reply(void *data, const struct blx__entry_header *header, unsigned position,
	const struct blx__reply *reply)
{
	struct tap *tap = data;
	bool is_author = sim_author_take(&tap->author, reply);
	struct blx__command command;
	const uint8_t *bytes;
	size_t len;

	if (tap->first && tapped->groups != NULL) {
		sim_groups_see(tapped->groups, tap->machine, reply);
	}
	if (tap->first && tapped->regions != NULL) {
		sim_regions_see(tapped->regions, tap->machine, reply);
	}
	if (tap->first && tap->machine->group == BLX__SYSTEM_GROUP &&
		blx__entry_next(&tap->entry, &bytes, &len) &&
		blx__command_decode(bytes, len, &command) == 0 && command.session != 0 &&
		is_author) {
		sim_checks_done(taps(), &(struct sim_done){.session = command.session,
						.seq = command.seq,
						.index = tap->index,
						.revision = reply->revision});
	}
	tap->cb(tap->data, header, position, reply);
}

static void tell_applied(
	struct blx__machine *machine, uint64_t index, uint64_t term, uint64_t digest)
{
	struct sim_env *env = sim_env_current();
	struct blx__machine_stats stats;

	blx__machine_stats_get(machine, &stats);
	sim_checks_applied(taps(), &(struct sim_apply){.group = machine->group,
					   .member = env->host.number,
					   .name = env->host.name,
					   .index = index,
					   .term = term,
					   .digest = digest,
					   .state = stats.hash,
					   .revision = stats.revision});
}

/* Are the views what a look at everything gives? */
static void check_views(struct blx__node *node)
{
	struct blx__image *image;

	if (blx__views_count(node->system.refresh.views) == 0) {
		return;
	}
	image = blx__machine_pin(blx__group_machine(node->group));
	if (image != NULL &&
		!blx__views_are_right(node->system.refresh.views, blx__image_tree(image))) {
		sim_fail(tapped->world, "%s: a view is not what is there",
			sim_env_current()->host.name);
	}
	blx__image_unref(image);
}

/* A follower loses its way once in some hundred entries. */
static bool skips(uint64_t index)
{
	return sim_mutations.which == SIM_MUTATE_SKIP_ENTRY && index % 151 == 150 &&
	       sim_env_current()->host.number == 1;
}

int __wrap_blx__machine_apply(struct blx__machine *machine, uint64_t index, uint64_t term,
	const void *data, size_t len, blx__reply_cb cb, void *cb_data)
{
	struct tap tap = {.cb = cb, .data = cb_data, .machine = machine, .index = index};
	bool is_system = machine->group == BLX__SYSTEM_GROUP;
	struct blx__node *node;
	uint64_t before;
	int rv;

	if (sim_env_current() == NULL || cb_data == NULL) { /* a recovery, and no member */
		return __real_blx__machine_apply(machine, index, term, data, len, cb, cb_data);
	}
	node = blx__node_of(blx__replica_of(cb_data)->shards);
	tap.first = sim_checks_is_first(taps(), machine->group, index) &&
		    blx__entry_read(data, len, &tap.entry) == 0;
	before = blx__machine_revision(machine);
	tap.author = sim_author_of(machine);
	if (skips(index)) {
		blx__machine_skip(machine, index, term);
		rv = 0;
	} else {
		is_applying = true;
		is_first = tap.first;
		rv = __real_blx__machine_apply(machine, index, term, data, len, on_reply, &tap);
		is_applying = false;
	}
	if (rv == 0 && tapped->plan->groups == 0 && tapped->regions == NULL &&
		sim_checks_is_first(taps(), machine->group, index)) {
		sim_checks_changed(taps(), node->system.watches.history, before + 1,
			blx__machine_revision(machine));
	}
	if (rv == 0 && tap.first && tapped->groups != NULL) {
		sim_truth_see(tapped->groups, machine); /* conditions end values between commands */
	}
	/* With shards, the tree also has keys that do not count. */
	if (rv == 0 && is_system && index % 16 == 0 && machine->holdings.count == 0) {
		check_views(node);
	}
	if (rv == 0) {
		tell_applied(
			machine, index, term, ((uint64_t)blx__crc32c(0, data, len) << 32) | len);
	}
	return rv;
}

int __wrap_blx__machine_restore(struct blx__machine *machine, const struct blx__image *image)
{
	struct sim_env *env = sim_env_current();
	int rv = __real_blx__machine_restore(machine, image);
	struct blx__machine_stats stats;

	if (rv == 0 && env != NULL) {
		blx__machine_stats_get(machine, &stats);
		sim_checks_restored(
			taps(), machine->group, env->host.name, stats.index, stats.hash);
	}
	return rv;
}

/* ---- planted ---- */

void __real_blx__reads_add(struct blx__reads *reads, struct blx__request *request);
void __wrap_blx__reads_add(struct blx__reads *reads, struct blx__request *request);

void __wrap_blx__reads_add(struct blx__reads *reads, struct blx__request *request)
{
	if (sim_mutations.which == SIM_MUTATE_STALE_READ && request->op != BLX__OP_READ_INDEX) {
		request->index = 0;
		blx__request_move(request, BLX__REQUEST_APPLYING, &request->desk->applying);
		blx__group_wake_applying(reads->group);
		return;
	}
	__real_blx__reads_add(reads, request);
}

uint64_t __real_blx__read_lease_ns(uint32_t promise_ms);
uint64_t __wrap_blx__read_lease_ns(uint32_t promise_ms);

/* A leader whose clock is far outside of what its lease allows for. */
uint64_t __wrap_blx__read_lease_ns(uint32_t promise_ms)
{
	return __real_blx__read_lease_ns(promise_ms) *
	       (sim_mutations.which == SIM_MUTATE_LONG_LEASE ? 20 : 1);
}

bool __real_blx__reads_current_within(struct blx__reads *reads, uint64_t max_age_ms);
bool __wrap_blx__reads_current_within(struct blx__reads *reads, uint64_t max_age_ms);

bool __wrap_blx__reads_current_within(struct blx__reads *reads, uint64_t max_age_ms)
{
	return __real_blx__reads_current_within(
		reads, max_age_ms * (sim_mutations.which == SIM_MUTATE_OLD_AGE ? 4 : 1));
}

int __real_blx__watch_fill(const struct blx__history *history, const struct blx__watch_look *look,
	struct blx__watch_at *at, struct blx__buf *events, uint32_t *ret_count, uint64_t *work);
int __wrap_blx__watch_fill(const struct blx__history *history, const struct blx__watch_look *look,
	struct blx__watch_at *at, struct blx__buf *events, uint32_t *ret_count, uint64_t *work);

int __wrap_blx__watch_fill(const struct blx__history *history, const struct blx__watch_look *look,
	struct blx__watch_at *at, struct blx__buf *events, uint32_t *ret_count, uint64_t *work)
{
	if (sim_mutations.which == SIM_MUTATE_SKIP_EVENT && at->revision % 40 == 39 &&
		at->skip == 0 && at->revision <= blx__history_last(history)) {
		at->revision++;
	}
	return __real_blx__watch_fill(history, look, at, events, ret_count, work);
}

int __real_blx__view_change(struct blx__view *view, const struct blx__view_value *old_value,
	const struct blx__view_value *new_value);
int __wrap_blx__view_change(struct blx__view *view, const struct blx__view_value *old_value,
	const struct blx__view_value *new_value);

int __wrap_blx__view_change(struct blx__view *view, const struct blx__view_value *old_value,
	const struct blx__view_value *new_value)
{
	if (sim_mutations.which == SIM_MUTATE_STALE_VIEW && new_value->item == NULL &&
		old_value->item->mod_revision % 4 == 3) {
		return 0;
	}
	return __real_blx__view_change(view, old_value, new_value);
}

void __real_blx__leases_pass(struct blx__leases *leases, uint64_t ns);
void __wrap_blx__leases_pass(struct blx__leases *leases, uint64_t ns);

/* The leader's clock is far faster than it may be. */
void __wrap_blx__leases_pass(struct blx__leases *leases, uint64_t ns)
{
	bool is_fast = sim_mutations.which == SIM_MUTATE_FAST_LEASE ||
		       (sim_mutations.which == SIM_MUTATE_SHORT_LEASE && tapped->regions != NULL &&
			       sim_regions_here(tapped->regions)->region.claim.epoch > 0);

	__real_blx__leases_pass(leases, ns * (is_fast ? 2 : 1));
}

int __real_blx__callers_record(struct blx__callers *callers, uint32_t slot,
	const struct blx__command *command, const struct blx__reply *reply);
int __wrap_blx__callers_record(struct blx__callers *callers, uint32_t slot,
	const struct blx__command *command, const struct blx__reply *reply);

int __wrap_blx__callers_record(struct blx__callers *callers, uint32_t slot,
	const struct blx__command *command, const struct blx__reply *reply)
{
	if (sim_mutations.which == SIM_MUTATE_TWICE) {
		return 0;
	}
	return __real_blx__callers_record(callers, slot, command, reply);
}

void __real_blx__wal_append(struct blx__wal *wal, struct blx__wal_req *req, unsigned group,
	const struct blx__wal_entry *entries, size_t n);
void __wrap_blx__wal_append(struct blx__wal *wal, struct blx__wal_req *req, unsigned group,
	const struct blx__wal_entry *entries, size_t n);

/* An append that is told to be over at once, and goes on. */
struct early {
	struct blx__wal_req req;
	struct blx__post post;
	struct blx__wal_req *outer;
	struct blx__wal_entry *entries;
	size_t count;
};

static void early_free(struct blx__wal_req *req, int status)
{
	struct early *early = req->data;
	size_t i;

	for (i = 0; i < early->count; i++) {
		blx__free((void *)early->entries[i].data);
	}
	blx__free(early->entries);
	early->entries = NULL;
	if (early->outer == NULL) {
		blx__free(early);
	}
}

static void early_tell(struct blx__post *post)
{
	struct early *early = post->data;
	struct blx__wal_req *outer = early->outer;

	early->outer = NULL;
	if (early->entries == NULL) {
		blx__free(early);
	}
	outer->cb(outer, 0);
}

void __wrap_blx__wal_append(struct blx__wal *wal, struct blx__wal_req *req, unsigned group,
	const struct blx__wal_entry *entries, size_t n)
{
	struct early *early;
	size_t i;

	/* A start then has only its snapshot, as before version 3. With the replay of the log, a
	 * record is too rarely old enough to show this fault. */
	if (sim_mutations.which == SIM_MUTATE_NO_DOUBT) {
		((struct blx__wal_entry *)(uintptr_t)entries)[n - 1].commit = 0;
	}
	if (sim_mutations.which != SIM_MUTATE_EARLY_ACK) {
		__real_blx__wal_append(wal, req, group, entries, n);
		return;
	}
	early = blx__calloc(1, sizeof *early);
	early->outer = req;
	early->count = n;
	early->entries = blx__memdup(entries, n * sizeof entries[0]);
	for (i = 0; i < n; i++) {
		early->entries[i].data = blx__memdup(entries[i].data, entries[i].len);
	}
	early->req.cb = early_free;
	early->req.data = early;
	blx__post_init(&early->post, early_tell, early);
	blx__env_post(&sim_env_current()->env, &early->post);
	__real_blx__wal_append(wal, &early->req, group, early->entries, n);
}

void __real_blx__wal_set_hard_state(struct blx__wal *wal, struct blx__wal_req *req, unsigned group,
	uint64_t term, uint64_t vote);
void __wrap_blx__wal_set_hard_state(struct blx__wal *wal, struct blx__wal_req *req, unsigned group,
	uint64_t term, uint64_t vote);

void __wrap_blx__wal_set_hard_state(struct blx__wal *wal, struct blx__wal_req *req, unsigned group,
	uint64_t term, uint64_t vote)
{
	if (sim_mutations.which == SIM_MUTATE_FORGET_VOTE) {
		vote = 0;
	}
	__real_blx__wal_set_hard_state(wal, req, group, term, vote);
}

int __real_blx__guard_create(const struct blx__guard_opts *opts, struct blx__guard **ret_guard);
int __wrap_blx__guard_create(const struct blx__guard_opts *opts, struct blx__guard **ret_guard);

int __wrap_blx__guard_create(const struct blx__guard_opts *opts, struct blx__guard **ret_guard)
{
	struct blx__guard_opts changed = *opts;

	changed.without |= sim_mutations.cures;
	return __real_blx__guard_create(&changed, ret_guard);
}

/* ---- what is too large for short runs ---- */

void __real_raft_set_snapshot_trailing(struct raft *r, unsigned n);
void __wrap_raft_set_snapshot_trailing(struct raft *r, unsigned n);

/* The library keeps thousands of entries behind a snapshot; no run here has so many, and
 * no member would ever need a snapshot from another. */
void __wrap_raft_set_snapshot_trailing(struct raft *r, unsigned n)
{
	/* In a shared log, an idle group that keeps more than it wants to would keep old segments.
	 */
	bool is_own = taps_trailing == 0 || (tapped->plan->groups > 0 && n < taps_trailing);

	__real_raft_set_snapshot_trailing(r, is_own ? n : taps_trailing);
}

#define LEAN_BYTES 300

uint64_t __real_blx__disk_memory(const struct blx__disk *disk);
uint64_t __wrap_blx__disk_memory(const struct blx__disk *disk);

/* Runs with several groups never write enough to read an entry from the disk again. */
uint64_t __wrap_blx__disk_memory(const struct blx__disk *disk)
{
	return tapped->plan->lean ? LEAN_BYTES : __real_blx__disk_memory(disk);
}

/* ---- who runs what -------------------------------------------------------------- */

int64_t __real_blx__fence_ns(int64_t lease_ms, int64_t stop_ms, int64_t margin_ns);
int64_t __wrap_blx__fence_ns(int64_t lease_ms, int64_t stop_ms, int64_t margin_ns);
void __real_blx__service_revoke(struct blx__service *service);
void __wrap_blx__service_revoke(struct blx__service *service);
bool __real_blx__hosts_take(struct blx__hosts *hosts, const char *name);
bool __wrap_blx__hosts_take(struct blx__hosts *hosts, const char *name);
void __real_blx__hosts_taken(struct blx__hosts *hosts, const char *name, int code);
void __wrap_blx__hosts_taken(struct blx__hosts *hosts, const char *name, int code);

int64_t __wrap_blx__fence_ns(int64_t lease_ms, int64_t stop_ms, int64_t margin_ns)
{
	if (lease_ms == BLX__LEASE_MAX_MS) {
		lease_ms = 1000 * (int64_t)sim_scenario_lease_max_s(tapped->plan);
	}
	return sim_mutations.which == SIM_MUTATE_SHORT_FENCE
		       ? lease_ms * 1000000
		       : __real_blx__fence_ns(lease_ms, stop_ms, margin_ns);
}

void __wrap_blx__service_revoke(struct blx__service *service)
{
	int seen = service->seen;

	__real_blx__service_revoke(service);
	if (sim_mutations.which == SIM_MUTATE_STALE_REPORT) {
		service->seen = seen;
	}
}

bool __wrap_blx__hosts_take(struct blx__hosts *hosts, const char *name)
{
	return sim_mutations.which == SIM_MUTATE_KEEP_ALWAYS || __real_blx__hosts_take(hosts, name);
}

void __wrap_blx__hosts_taken(struct blx__hosts *hosts, const char *name, int code)
{
	if (sim_mutations.which != SIM_MUTATE_KEEP_ALWAYS) {
		__real_blx__hosts_taken(hosts, name, code);
	}
}

/* ---- what clients may do, and what is left ---- */

int __real_blx__rules_admit(const struct blx__rules_txn *txn, blx_error *error);
int __wrap_blx__rules_admit(const struct blx__rules_txn *txn, blx_error *error);
void __real_blx__agent_find_strays(struct blx__agent *agent, const struct blx__tree *tree);
void __wrap_blx__agent_find_strays(struct blx__agent *agent, const struct blx__tree *tree);

int __wrap_blx__rules_admit(const struct blx__rules_txn *txn, blx_error *error)
{
	return sim_mutations.which == SIM_MUTATE_NO_RULES ? 0 : __real_blx__rules_admit(txn, error);
}

int __real_blx__access_check(const struct blx__pass *pass, const struct blx__subject *subject,
	const void *txn, size_t len, blx_error *error);
int __wrap_blx__access_check(const struct blx__pass *pass, const struct blx__subject *subject,
	const void *txn, size_t len, blx_error *error);
int __real_blx__machine_admit(const struct blx__machine *machine, const struct blx__pass *pass,
	const struct blx__subject *subject, const struct blx__command *command, size_t *ret_bound,
	blx_error *error);
int __wrap_blx__machine_admit(const struct blx__machine *machine, const struct blx__pass *pass,
	const struct blx__subject *subject, const struct blx__command *command, size_t *ret_bound,
	blx_error *error);

int __wrap_blx__access_check(const struct blx__pass *pass, const struct blx__subject *subject,
	const void *txn, size_t len, blx_error *error)
{
	return sim_mutations.which == SIM_MUTATE_FORGET_RIGHTS
		       ? 0
		       : __real_blx__access_check(pass, subject, txn, len, error);
}

/* The leader's early check is in the file of the function itself, so it does not come here. */
int __wrap_blx__machine_admit(const struct blx__machine *machine, const struct blx__pass *pass,
	const struct blx__subject *subject, const struct blx__command *command, size_t *ret_bound,
	blx_error *error)
{
	return sim_mutations.which == SIM_MUTATE_LATE_RIGHTS
		       ? 0
		       : __real_blx__machine_admit(
				 machine, pass, subject, command, ret_bound, error);
}

void __wrap_blx__agent_find_strays(struct blx__agent *agent, const struct blx__tree *tree)
{
	if (sim_mutations.which != SIM_MUTATE_KEEP_STRAYS) {
		__real_blx__agent_find_strays(agent, tree);
	}
}

void __real_blx__plan_departed(const struct blx__scene *scene, struct blx__moves *moves);
void __wrap_blx__plan_departed(const struct blx__scene *scene, struct blx__moves *moves);

void __wrap_blx__plan_departed(const struct blx__scene *scene, struct blx__moves *moves)
{
	if (sim_mutations.which != SIM_MUTATE_KEEP_DEPARTED) {
		__real_blx__plan_departed(scene, moves);
	}
}

/* ---- whose a node is ---- */

int __real_blx__node_may_claim(const struct blx__tree *tree, const char *node,
	const struct blx__host *record, uint64_t member, bool *ret_may);
int __wrap_blx__node_may_claim(const struct blx__tree *tree, const char *node,
	const struct blx__host *record, uint64_t member, bool *ret_may);
int __real_blx__node_may_run(const struct blx__tree *tree, const char *node, bool *ret_may);
int __wrap_blx__node_may_run(const struct blx__tree *tree, const char *node, bool *ret_may);

/* It calls blx__node_may_run() inside its own file, where the linker redirects nothing. */
int __wrap_blx__node_may_claim(const struct blx__tree *tree, const char *node,
	const struct blx__host *record, uint64_t member, bool *ret_may)
{
	int rv = __real_blx__node_may_claim(tree, node, record, member, ret_may);

	if (sim_mutations.which == SIM_MUTATE_TAKE_NODE ||
		(sim_mutations.which == SIM_MUTATE_FORGET_LEASE && record->member == 0)) {
		*ret_may = true;
	}
	return rv;
}

int __wrap_blx__node_may_run(const struct blx__tree *tree, const char *node, bool *ret_may)
{
	int rv = __real_blx__node_may_run(tree, node, ret_may);

	if (sim_mutations.which == SIM_MUTATE_FORGET_LEASE) {
		*ret_may = false;
	}
	return rv;
}

void __real_blx__service_give(struct blx__service *service, const char *node, uint64_t revision);
void __wrap_blx__service_give(struct blx__service *service, const char *node, uint64_t revision);
void __real_blx__service_leave(struct blx__service *service, const char *to);
void __wrap_blx__service_leave(struct blx__service *service, const char *to);

static void forget_left(struct blx__service *service)
{
	if (sim_mutations.which == SIM_MUTATE_FORGET_LEFT) {
		memset(service->left, 0, sizeof service->left);
		service->left_count = 0;
	}
}

void __wrap_blx__service_give(struct blx__service *service, const char *node, uint64_t revision)
{
	__real_blx__service_give(service, node, revision);
	forget_left(service);
}

void __wrap_blx__service_leave(struct blx__service *service, const char *to)
{
	__real_blx__service_leave(service, to);
	forget_left(service);
}

/* ---- whose a key is ---- */

bool __real_blx__peers_trust(const struct blx__peers *peers, const struct blx__far_end *far_end);
bool __wrap_blx__peers_trust(const struct blx__peers *peers, const struct blx__far_end *far_end);
bool __real_blx__peer_is_proved(const struct blx__peers *peers, uint64_t id, const char *name,
	const struct blx__far_end *far_end);
bool __wrap_blx__peer_is_proved(const struct blx__peers *peers, uint64_t id, const char *name,
	const struct blx__far_end *far_end);

bool __wrap_blx__peers_trust(const struct blx__peers *peers, const struct blx__far_end *far_end)
{
	return sim_mutations.which == SIM_MUTATE_ANY_KEY || __real_blx__peers_trust(peers, far_end);
}

bool __wrap_blx__peer_is_proved(const struct blx__peers *peers, uint64_t id, const char *name,
	const struct blx__far_end *far_end)
{
	return sim_mutations.which == SIM_MUTATE_ANY_KEY ||
	       __real_blx__peer_is_proved(peers, id, name, far_end);
}

uint64_t __real_blx__conn_heard_ns(const struct blx__conn *conn);
uint64_t __wrap_blx__conn_heard_ns(const struct blx__conn *conn);

uint64_t __wrap_blx__conn_heard_ns(const struct blx__conn *conn)
{
	return sim_mutations.which == SIM_MUTATE_DEAF ? 0 : __real_blx__conn_heard_ns(conn);
}
