/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The services, nodes and migrations as the leader sees them in one look. The scene has what
 * the planners need, read from one tree, and how long ago each node renewed its lease. Records
 * that have not changed since the last look are not decoded again, and the deciders visit only the
 * entries that are due (queue.h). They get the scene as const, and write only its notes (notes.h).
 * Pure.
 */
#ifndef BLX_PLAN_SCENE_H
#define BLX_PLAN_SCENE_H

#include "core/base/error.h"
#include "core/base/table.h"
#include "workload/leader/decide/health.h"
#include "workload/leader/decide/scene/notes.h"
#include "workload/leader/decide/scene/roll.h"
#include "workload/leader/decide/service/table.h"
#include "workload/leader/decide/waits.h"
#include "placement/model.h"
#include "placement/order.h"
#include "store/kv/tree.h"
#include "store/record/job/job.h"
#include "store/record/table/fields.h"
#include "store/record/service/movable.h"
#include "store/record/cluster/settings.h"
#include "store/record/table/structs.h"
#include "store/record/service/verdict.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The fields by which the scene finds entries, beside their names. */
enum blx__scene_index {
	BLX__SERVICES_BY_OWNER,
	BLX__SERVICES_BY_PARTNER,
	BLX__SERVICES_BY_COLOCATION,
	BLX__SERVICES_BY_UNIT,
	BLX__USES_BY_UNIT,
	BLX__CLAIMS_BY_VM,
	BLX__SCENE_INDEXES
};

/* The parts of a service's record that decisions need. The whole record is read only to change
 * it. */
struct blx__scene_service {
	char name[BLX_NAME_SIZE];
	uint64_t revision;
	/* These four are from service/situation.h, as of the last pass in which it was due. */
	struct blx__rule_set rules; /* that may cover it */
	uint16_t open_columns;      /* has the bit 1 << column for each that decides among them */
	uint8_t upkeep;             /* has the bit 1 << upkeep for each enum blx__upkeep */
	bool is_timeless;           /* only a wake-up can change those three */
	struct blx__service_notes *notes; /* points to the next field */
	struct blx__service_notes own_notes;
	int state;
	int wanted;
	int seen;
	bool shared;
	bool vm;
	bool is_ready; /* service/ready.h */
	bool is_withdrawn;
	struct blx__service_facts facts; /* these four are for the metrics */
	bool has_ports;
	bool has_address;
	bool is_vip; /* deployment/vip.h; its copy_digest is 0 here */
	bool is_displaced;
	bool awaits_host; /* these four as in service/waiver.h */
	bool is_suspended;
	bool node_maintenance;
	uint8_t waiver;
	uint8_t obstacles;    /* service/movable.h */
	bool is_job;          /* job/job.h */
	bool needs_agreement; /* a restart is due, with another stop timeout than the agreed one */
	bool has_outcome_due; /* service/outcome.h */
	bool blocks_reports;  /* rule/foreign_keys.h */
	uint8_t unreachable_ports; /* service/ports.h */
	bool passes_check;         /* service/ready.h */
	int32_t grace_ms;          /* of its check; 0: it has none */
	int64_t priority;
	int64_t stop_agreed;
	int64_t fence_ms;    /* service/fence_time.h; at most stop_agreed */
	uint64_t after_mask; /* a filter for the names in its "after" (decide/stop_order.h) */
	size_t left_count;
	int64_t cpu;
	int64_t memory;
	int64_t failures;
	int64_t failures_before;
	int64_t failures_max;
	int64_t epoch;
	int64_t lease_epoch;
	int reason;
	int64_t gate_token; /* that the nodes must report before it starts; 0: none */
	int64_t data_token; /* likewise, with their data; 0: the record says where it may start */
	int64_t gate_digest_due; /* that the record should get; 0: none */
	bool is_unfenced;        /* adopted, and its host has not reported it under the guard */
	uint64_t use_digest;     /* of service/use.h, like the next two */
	uint32_t use_ports_digest;
	uint32_t unit_hash;
	bool has_unit;          /* it has had a token, and has not ended since */
	uint32_t share_version; /* for which is_foreign was found; 0: none */
	bool is_foreign;        /* another member decides */
	bool has_constraints;
	bool has_data;                      /* a directory (service/data.h) */
	bool has_replicas;                  /* of that directory, on other hosts */
	bool owner_is_barred;               /* by the service's data */
	char program[BLX__PROGRAM_ID_SIZE]; /* service/program.h; empty: none */
	/* decide/namesakes.c */
	bool has_other_hosts;   /* its record has the id of another node than seen_node */
	bool has_replaced_host; /* as of the scene's members_digest in the next field */
	uint64_t checked_members;
	int64_t seen_member; /* 0: the record has no id for seen_node */
	bool has_colocation;
	char node[BLX_NAME_SIZE];
	char owner[BLX_NAME_SIZE];
	char seen_node[BLX_NAME_SIZE];
	char migration[BLX_NAME_SIZE];
	char partner[BLX_NAME_SIZE]; /* the first service that it must be together with, if any */
	int64_t copy_digest;         /* 0: it is no copy (deployment/copy.h) */
	int64_t copy_base;
	int64_t job_definition; /* blx__job_definition(); 0: it is no job */
	int64_t reload_failed;
	int64_t inputs_digest;
	int64_t outdated_inputs; /* its inputs_digest, if its secrets or files have changed; else 0
				  */
	char copy_node[BLX_NAME_SIZE]; /* that it is pinned to */
	char colocation[BLX_NAME_SIZE];
	size_t size;                                  /* of its record */
	const struct blx__scene_placement *placement; /* of its name, like the next; NULL: none */
	const struct blx__scene_use *use;
	struct blx__table_link by_owner;
	struct blx__table_link by_partner;
	struct blx__table_link by_colocation;
	struct blx__table_link by_unit;
	/* The indexes of its owner and its last node when it was last due. They may be outdated. */
	size_t owner_hint;
	size_t last_hint;
};

/* The fence agent of a node (decide/power.h). */
struct blx__scene_power {
	uint64_t digest; /* of the agent and its options; 0: it has none */
	uint8_t state;   /* these as in struct blx__fencing */
	uint8_t order;
	bool is_claimed;
	bool is_off;
	bool lacks_units; /* so it runs no agents of others */
	int64_t id;
	int64_t term;
	int64_t at;
};

struct blx__scene_node {
	char name[BLX_NAME_SIZE];
	uint64_t revision;
	int health;
	bool draining;
	bool copies_data;     /* in that drain */
	uint8_t drain_result; /* enum blx__result */
	bool shutting_down;
	bool maintenance;
	bool evicted;
	bool former_units_off;
	bool gone;
	uint8_t condition;             /* enum blx__node_condition */
	bool claimed;                  /* its member has written the record */
	struct blx__node_notes *notes; /* points to the next field */
	struct blx__node_notes own_notes;
	/* These three are of this look, if the scene has a service. */
	bool is_lost;
	bool is_steady; /* nothing about it makes its services due */
	size_t index;   /* in the list */
	int64_t lease_epoch;
	int64_t lease_ms; /* 0: unknown; the longest lease counts */
	int64_t drain_deadline;
	int64_t fenced_stop;
	struct blx__health_facts facts;
	struct blx__scene_power power;
};

struct blx__scene_migration {
	char id[BLX_NAME_SIZE];
	uint64_t revision;
	struct blx__migration record; /* extra is NULL */
};

/* Returns how many ns ago the node last renewed its lease. */
typedef int64_t (*blx__kept_ago)(const char *node, void *data);

/* Returns whether there is a member of that name. */
typedef bool (*blx__has_member)(const char *node, void *data);

/* Returns whether the disk of the member with that id is slow or hangs. */
typedef bool (*blx__has_slow_disk)(uint64_t member, void *data);

/* A migration that has ended. */
struct blx__scene_migrated {
	char id[BLX_NAME_SIZE];
	uint64_t revision;
	char service[BLX_NAME_SIZE];
	char to[BLX_NAME_SIZE];
	int64_t ended_at;
	bool failed; /* and the leader had planned it */
	bool copy_failed;
	bool was_cold; /* it could not keep the guest of a VM running, or has not */
};

/* The placement record, from which clients read where a service is. */
struct blx__scene_placement {
	char name[BLX_NAME_SIZE];
	uint64_t revision;
	int64_t epoch;
	char node[BLX_NAME_SIZE];
	char migration[BLX_NAME_SIZE];
};

struct blx__scene_vm {
	char name[BLX_NAME_SIZE];
	uint64_t revision;
	bool is_managed;
	bool is_running;
	bool has_values; /* addresses, or a CID */
	char home[BLX_NAME_SIZE];
	struct blx__agreement_notes *notes; /* points to the next field */
	struct blx__agreement_notes own_notes;
};

struct blx__scene_reservation {
	char name[BLX_NAME_SIZE];
	uint64_t revision;
	bool is_of_vm; /* vm/reservations.c keeps it */
	bool is_bound;
	int64_t cpu;
	int64_t memory;
	char node[BLX_NAME_SIZE];
};

/* The decider decodes the record itself. */
struct blx__scene_deployment {
	char name[BLX_NAME_SIZE];
	uint64_t revision;
	struct blx__deployment_notes *notes; /* points to the next field */
	struct blx__deployment_notes own_notes;
};

/* job/job.h */
struct blx__scene_job {
	char name[BLX_NAME_SIZE];
	uint64_t revision;
	bool is_busy; /* it has a run that has not ended, or is not scheduled yet */
	/* blx__job_supersedable() of each failed run that no success follows. */
	size_t failures_count;
	int64_t failures[BLX__JOB_RUNS_MAX];
	int64_t next_at; /* its next due time; 0: none */
	int64_t succeeded_at;
};

/* service/use.h */
struct blx__scene_use {
	char name[BLX_NAME_SIZE];
	uint64_t revision;
	uint64_t digest;
	uint32_t ports_digest;
	uint32_t unit_hash;
	char host[BLX_NAME_SIZE];
	struct blx__table_link by_unit;
};

/* vm/claims.h */
struct blx__scene_claim {
	char name[BLX_NAME_SIZE];
	uint64_t revision;
	bool has_condition;
	char vm[BLX_NAME_SIZE];
	struct blx__agreement_notes *notes; /* points to the next field */
	struct blx__agreement_notes own_notes;
	struct blx__table_link by_vm;
};

/*
 * What this member decides while services are sharded. The tree then joins replicas of several
 * groups, each of any age. Zeroed: the member leads the one group that has everything.
 */
struct blx__scene_share {
	bool is_sharded;
	bool is_remote;   /* another member leads the system group, and hears the hosts */
	bool has_gaps;    /* the tree may lack the services of some group altogether */
	uint32_t version; /* not 0; changes whenever holds() may answer differently */
	/* Returns whether this member leads the group with the records of that name. *ret_revision:
	 * no change of them has a greater one so far, and each later one will. */
	bool (*holds)(const char *name, uint64_t *ret_revision, void *data);
	void *data;
};

enum blx__recovery_stage {
	BLX__RECOVERY_CLOSED, /* no host of a former cluster runs anything */
	BLX__RECOVERY_LEASES, /* one may run exclusive services, until its lease has ended */
	BLX__RECOVERY_HOSTS   /* one may run anything, and has yet to report */
};

/* As of this pass. Only decide/recovery.c interprets it. */
struct blx__scene_recovery {
	uint64_t revision; /* of the last recovery; 0: none, or hosts cannot report */
	enum blx__recovery_stage stage;
	bool is_restore;   /* it is open, and its source was a backup */
	bool is_confirmed; /* it is open, and an operator has said that all former hosts are off */
};

enum blx__scene_roll {
	BLX__SCENE_SERVICES,
	BLX__SCENE_PLACEMENTS,
	BLX__SCENE_NODES,
	BLX__SCENE_MIGRATIONS,
	BLX__SCENE_MIGRATED,
	BLX__SCENE_VMS,
	BLX__SCENE_USES,
	BLX__SCENE_CLAIMS,
	BLX__SCENE_DEPLOYMENTS,
	BLX__SCENE_JOBS,
	BLX__SCENE_RESERVATIONS,
	BLX__SCENE_ROLLS
};

struct blx__scene {
	struct blx__waits *waits;       /* borrowed from the creator of the scene */
	struct blx__scene_notes *notes; /* points to the next field */
	struct blx__scene_notes own_notes;
	/* of this look, borrowed until the next */
	const struct blx__tree *tree;
	blx__kept_ago kept_ago;
	void *data;
	blx__has_member has_member;       /* set by the creator of the scene; may be NULL */
	struct blx__scene_share share;    /* likewise, before each look */
	blx__has_slow_disk has_slow_disk; /* likewise; may be NULL */
	uint64_t revision;                /* of the system group */
	int64_t time_ns;
	struct blx__roll rolls[BLX__SCENE_ROLLS];
	struct blx__table indexes[BLX__SCENE_INDEXES];
	uint64_t settled_under;   /* the share and the cluster version of the last look */
	uint64_t members_digest;  /* of the names and members of all nodes; 0: none has a member */
	uint64_t settled_members; /* that of the last look */
	int64_t jobs_due_at;      /* no settled job is due before this time */
	/* the lists of the rolls, borrowed */
	const struct blx__scene_service *const *services; /* sorted by name */
	size_t services_count;
	const struct blx__scene_node *const *nodes;
	size_t nodes_count;
	const struct blx__scene_migration *const *migrations;
	size_t migrations_count;
	const struct blx__scene_vm *const *vms;
	size_t vms_count;
	const struct blx__scene_use *const *uses;
	size_t uses_count;
	const struct blx__scene_claim *const *claims;
	size_t claims_count;
	const struct blx__scene_job *const *jobs;
	size_t jobs_count;
	const struct blx__scene_deployment *const *deployments;
	size_t deployments_count;
	size_t copies_count;                               /* among the services, with VIPs */
	const struct blx__scene_migrated *const *migrated; /* oldest first */
	size_t migrated_count;
	struct blx__rule_index rule_index;
	struct blx__scene_recovery recovery;
	int64_t margin_ns;
	bool has_agents;  /* some node has a fence agent */
	bool has_leavers; /* some node has an open drain, or is gone */
	struct blx__health_limits limits;
	size_t drain_parallel;
	bool has_unit_reports; /* the cluster version allows them */
	bool has_waivers;      /* likewise */
	bool has_colocations;  /* likewise */
	bool has_use_ports;    /* likewise */
	bool has_host_members; /* likewise */
	bool has_outcomes;     /* likewise */
};

void blx__scene_init(struct blx__scene *scene, struct blx__waits *waits);
void blx__scene_finish(struct blx__scene *scene);

/* Reads the tree, which must outlive all decisions made from it. After BLX_ENOMEM the scene
 * must not be used for decisions. */
int blx__scene_look(struct blx__scene *scene, const struct blx__tree *tree, uint64_t revision,
	int64_t time_ns, blx__kept_ago kept_ago, void *data);

/* The most records of one directory that blx__scene_prepare() adds in a call. */
#define BLX__SCENE_PORTION 1024

/* Reads a portion of the services and VMs ahead of a look. Returns true if a look has little left
 * to decode. Until that look, the scene must not be used for decisions. */
bool blx__scene_prepare(struct blx__scene *scene, const struct blx__tree *tree, uint64_t revision);

/* Returns the due entry with that number, in the order of their names. NULL: there are fewer. */
static inline const void *blx__scene_due(
	const struct blx__scene *scene, enum blx__scene_roll roll, size_t i)
{
	return i < scene->rolls[roll].due_count ? scene->rolls[roll].due[i] : NULL;
}

/* Sets the variable `entry` to each due entry of a roll, for as long as the condition holds. */
#define BLX__FOREACH_DUE(entry, scene, roll, condition)                                            \
	for (size_t due_at = 0;                                                                    \
		(condition) && ((entry) = blx__scene_due(scene, roll, due_at)) != NULL; due_at++)

/* Returns for how long a service's wait has lasted, which began with its present record. */
static inline int64_t blx__scene_waited_ns(const struct blx__scene *scene, enum blx__wait_kind kind,
	const struct blx__scene_service *service)
{
	return blx__waits_elapsed(scene->waits, kind, service->name, service->revision);
}

/* Returns NULL if there is no such service. */
const struct blx__scene_service *blx__scene_service_of(
	const struct blx__scene *scene, const char *name);
/* Returns the notes of a service for a change. The next look resets them. */
struct blx__service_notes *blx__scene_note_service(
	const struct blx__scene *scene, const struct blx__scene_service *service);
/* Marks the service as changed by a move of this look. The next look shows the result. */
void blx__scene_moved(const struct blx__scene *scene, const char *name);
const struct blx__scene_node *blx__scene_node_of(const struct blx__scene *scene, const char *name);
/* Returns NULL unless the cluster runs a VM of that name. */
const struct blx__scene_vm *blx__scene_vm_of(const struct blx__scene *scene, const char *name);
/* service must be an entry of the scene. */
const struct blx__scene_node *blx__scene_owner_of(
	const struct blx__scene *scene, const struct blx__scene_service *service);
/* The same for the node that has the service, or had it last. */
const struct blx__scene_node *blx__scene_last_node_of(
	const struct blx__scene *scene, const struct blx__scene_service *service);
bool blx__scene_has_migration(const struct blx__scene *scene, const char *id);

/* Reads the whole record into ret_record, which must have the size of its struct. *ret_revision
 * 0: there is no record, and ret_record is zeroed. The caller frees extra. Fails with
 * BLX_ENOMEM or BLX_EINVAL. */
int blx__scene_read(const struct blx__scene *scene, int kind, const char *name, void *ret_record,
	uint64_t *ret_revision);

/* The same for any table. */
int blx__scene_read_as(const struct blx__scene *scene, const struct blx__record *of,
	const char *name, void *ret_record, uint64_t *ret_revision);

/* Sets the entry's owner_hint and last_hint. */
void blx__scene_find_nodes(const struct blx__scene *scene, struct blx__scene_service *service);

/* Sets the entry's has_replaced_host. */
void blx__scene_check_hosts(const struct blx__scene *scene, struct blx__scene_service *service);

/* Returns whether this member decides for the service or VM of that name. */
bool blx__scene_holds(const struct blx__scene *scene, const char *name);
/* Returns the revision that a new fencing token of that name must exceed. */
uint64_t blx__scene_revision_of(const struct blx__scene *scene, const char *name);

/* Returns the nodes and what is on them, which is one of the notes. NULL: out of memory. */
blx_place_model *blx__scene_model(const struct blx__scene *scene);

/* ---- when a service can be given away --------------------------------------------------- */

/* The longest host lease. An unknown lease counts as this long. */
#define BLX__LEASE_MAX_MS BLX__SETTING_LEASE_MAX_MS

/*
 * Returns how long after its last renewal a host certainly runs no exclusive service any more.
 * Its lease has then expired, and every service that it had to stop has stopped or was killed.
 * A stop takes up to twice the agreed time: once for the service's own stop command, and once
 * for the signal. This holds for clocks within 10 % of true time, because 1.1 / 0.9 is less
 * than 5/4.
 */
int64_t blx__fence_ns(int64_t lease_ms, int64_t stop_ms, int64_t margin_ns);

/* The same for the service on that node; NULL: the node has no record. */
int64_t blx__scene_fence_ns(const struct blx__scene *scene,
	const struct blx__scene_service *service, const struct blx__scene_node *node);

/* True if the service can no longer run on the node, because the time of blx__fence_ns() has
 * passed. For a shared service there is no need to wait, and for one that stays no time is enough.
 */
bool blx__scene_is_fenced(
	const struct blx__scene *scene, const struct blx__scene_service *service, const char *node);

/* True if the node's record says that the service is dead there, and cannot start again
 * (decide/lapse.c). */
bool blx__scene_has_lapsed(
	const struct blx__scene_service *service, const struct blx__scene_node *node);

/* True if the service runs nowhere, and will not run until a node gets it. */
bool blx__scene_is_clear(const struct blx__scene *scene, const struct blx__scene_service *service);

/* True if the service's host has reported that it no longer runs. */
static inline bool blx__scene_has_ended(const struct blx__scene_service *service)
{
	return service->seen == BLX_SERVICE_STOPPED || service->seen == BLX_SERVICE_FAILED;
}

/* True if the node is drained, or its record lacks the end of its last drain. */
static inline bool blx__scene_has_open_drain(const struct blx__scene_node *node)
{
	return node->draining || node->drain_result == BLX__RESULT_PENDING ||
	       node->drain_result == BLX__RESULT_FAILED;
}

/* True for a copy and for a VIP. The deployment may have been removed. */
static inline bool blx__scene_has_deployment(const struct blx__scene_service *service)
{
	return service->copy_digest != 0 || service->is_vip;
}

static inline bool blx__scene_is_colocated(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	return scene->has_colocations && service->has_colocation;
}

/* True if the stored use (service/use.h) agrees with the service's record. */
static inline bool blx__scene_use_is_right(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	const struct blx__scene_use *use = service->use;

	return (use != NULL ? use->digest : 0) ==
		       (scene->share.is_sharded ? service->use_digest : 0) &&
	       (use == NULL || !scene->has_use_ports ||
		       use->ports_digest == service->use_ports_digest);
}

static inline bool blx__scene_may_move(
	const struct blx__scene_service *service, enum blx__move_kind kind)
{
	return (service->obstacles & kind) == 0;
}

/* True if the record says whether the service should run. */
static inline bool blx__scene_is_managed(const struct blx__scene_service *service)
{
	return service->wanted == BLX_SERVICE_RUNNING || service->wanted == BLX_SERVICE_STOPPED;
}

/* True if the leader no longer relies on the node: its health is Failed, an operator has
 * evicted it, it is no longer a member, or it has not renewed its lease for too long. Nothing
 * else that its member does matters. */
bool blx__scene_is_lost(const struct blx__scene *scene, const char *node);
/* The same for the entry of a node; NULL: it has none. */
bool blx__scene_node_is_lost(const struct blx__scene *scene, const struct blx__scene_node *node);

/* True if the node has failed only by its lease, and the leader still hears its member. Shared
 * services there may still answer. NULL is allowed. */
bool blx__scene_node_only_lacks_lease(
	const struct blx__scene *scene, const struct blx__scene_node *node);

/* True if the node is lost, or its host shuts down. */
bool blx__scene_is_leaving(const struct blx__scene *scene, const char *node);

/* True if there is a member of that name, and no member has written the node's record. */
bool blx__scene_awaits_member(const struct blx__scene *scene, const char *node);

/* True if a service may be given to the node: it is not leaving, and its record says which member
 * it belongs to. Otherwise a later member of the same name could take the record, and the service
 * with it, while the first one's host still runs it. */
bool blx__scene_can_get(const struct blx__scene *scene, const char *node);

/* True if the host is likely to lose its lease, although its record may still be Healthy: its disk
 * is slow or hangs, or it has missed a renewal. To take a service back would cost a whole fence. */
bool blx__scene_is_ailing(const struct blx__scene *scene, const struct blx__scene_node *node);

#endif
