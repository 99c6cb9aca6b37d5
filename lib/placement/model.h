/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A model of the nodes and of what runs on them, made for fast search: each text is stored as a
 * number, which is equal for equal texts. Pure.
 */
#ifndef BLX_PLAN_MODEL_H
#define BLX_PLAN_MODEL_H

#include "core/base/buf.h"
#include "core/base/error.h"
#include "placement/words.h"
#include "store/kv/mark.h"
#include "store/kv/tree.h"
#include "store/record/table/structs.h"
#include "store/record/service/data.h"
#include "store/record/service/unit_report.h"
#include "store/record/vm/vm_fit.h"

#include <blixard/placement.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A constraint whose texts are words. It takes a tenth of the memory of a struct blx__constraint.
 */
struct blx__plan_constraint {
	int kind;
	blx__word key;
	int64_t limit;
	size_t values_count;
	blx__word values[BLX__VALUES_MAX];
};

struct blx__plan_use {
	blx__word name;
	blx__word group;
	int64_t cpu;
	int64_t memory;
};

/* The requirements of a use. They are kept apart from the uses, because every request reads all
 * uses, but only what-if and requests with ports read these. */
struct blx__plan_ask {
	blx__word name;                           /* of the use */
	struct blx__plan_constraint *constraints; /* owned */
	size_t constraints_count;
	/* The use is a service that the leader moves when its node is lost. False: the leader
	 * does not move it. */
	bool moves;
	bool awaits_host;     /* it would be one, but stays without a quorum or is in maintenance */
	blx__word driver;     /* of such a service; 0: it is a unit */
	blx__word colocation; /* likewise; 0: none */
	int64_t rank;         /* order.h */
	int64_t cpu;          /* of the service alone */
	int64_t memory;
	struct blx__host_ports ports;
};

struct blx__plan_label {
	blx__word key;
	blx__word value;
};

struct blx__plan_node {
	blx__word name;
	int status;
	int health;
	uint8_t probation; /* enum blx__probation */
	struct blx__vm_support for_vms;
	bool draining;
	bool shutting_down;
	bool lacks_lease;
	bool maintenance;
	bool evicted;
	bool gone;
	bool unmanned;     /* in the store, but its member runs no services */
	bool drivers_only; /* its member runs workloads, but no units */
	bool lost;         /* the leader treats the node as lost */
	bool is_ailing;    /* the leader expects its host to lose its lease */
	bool may_float;    /* false: no use has ports at a floating address */
	int64_t cpu;
	int64_t memory;
	int64_t cpu_used; /* of all uses */
	int64_t memory_used;
	struct blx__plan_label *labels; /* owned; "region", "zone" and "node" among them */
	size_t labels_count;
	blx__word *capabilities; /* owned */
	size_t capabilities_count;
	blx__word *drivers; /* owned; NULL: none */
	size_t drivers_count;
	blx__word *taints; /* owned */
	size_t taints_count;
	struct blx__plan_use *uses; /* owned; sorted by the words of their names */
	size_t uses_count;
	size_t uses_room;
	struct blx__plan_ask *asks; /* owned; of those uses that ask something */
	size_t asks_count;
	uint64_t revision;          /* of its record */
	uint64_t capacity_revision; /* of its value in BLX__CAPACITY_DIR; 0: none */
};

/* A host's report on its units. */
struct blx__plan_units {
	bool is_full;
	bool has_active;                         /* some row says so */
	const struct blx__program_row *programs; /* behind the rows; sorted */
	size_t programs_count;
	size_t count;
	struct blx__unit_row rows[]; /* sorted */
};

/* The number of directories of the store that a model reads. */
#define BLX__MODEL_DIRS 7

/* What blx_place_model_update() remembers, also while the model is cleared. */
struct blx__model_reader {
	const blx_client *client; /* that read the model; only compared */
	bool reads_all;           /* it may not see all changes */
	uint64_t denial;          /* as in struct blx__watch_spec */
	bool is_of_system;        /* its revision is known to be one of the system group */
	uint64_t map_version;     /* of the shards, before all records were read; 0: unknown */
};

struct blx_place_model {
	struct blx__words words;
	struct blx__plan_node *nodes; /* owned; sorted by name */
	size_t nodes_count;
	size_t nodes_room;
	uint64_t revision;
	bool follows; /* it was read from a store, and no node was added or removed by hand */
	bool gives_services;           /* the leader's; also after it was cleared */
	uint64_t shifted;              /* how often a node was moved in the list, in this update */
	struct blx__model_name *names; /* owned; indexed by word */
	size_t names_count;
	struct blx__buf added; /* a struct blx__model_added for each use changed by hand */
	size_t words_kept;     /* by the last sweep */
	struct blx__mark marks[BLX__MODEL_DIRS]; /* for blx__model_follow() */
	struct blx__model_reader reader;
	bool has_units;        /* false: no host has a report */
	size_t active_reports; /* with has_active */
};

/* Makes the model empty. */
void blx__model_clear(blx_place_model *model);

/* A use of a node's resources, as blx_place_use. */
struct blx__place_use {
	const char *name;
	const char *group; /* NULL: none */
	int64_t cpu;
	int64_t memory;
	const struct blx__constraint *constraints;
	size_t constraints_count;
	struct blx__host_ports ports;
};

/* Add a node or a use to the model, as blx_place_model_add_node() and
 * blx_place_model_add_use(). */
int blx__model_add_node(blx_place_model *model, const char *name, const struct blx__host *host);
int blx__model_add_use(blx_place_model *model, const char *node, const struct blx__place_use *use);

/* Notes that the use of that name is a copy of the deployment. BLX_ENOMEM. */
int blx__model_note_copy(blx_place_model *model, const char *name, const char *deployment);
/* Returns whether the node has a copy of the deployment, other than the use named but. */
bool blx__model_has_copy(const blx_place_model *model, const struct blx__plan_node *node,
	blx__word deployment, blx__word but);

/* As blx_place_model_set_node(). */
int blx__model_change_node(blx_place_model *model, const char *name, const struct blx__host *host);
/* As blx_place_model_remove_use(). False: the node has no such use. */
bool blx__model_remove_use(blx_place_model *model, struct blx__plan_node *node, const char *name);

/* Converts a constraint back to texts. */
void blx__plan_constraint_text(const struct blx__words *words,
	const struct blx__plan_constraint *from, struct blx__constraint *to);

/* Returns the use of that name, or NULL. */
struct blx__plan_use *blx__plan_use_of(const struct blx__plan_node *node, blx__word name);
/* The same, but adds an empty use if the node has none of that name. NULL: out of memory. */
struct blx__plan_use *blx__plan_use_make(struct blx__plan_node *node, blx__word name);

/* Returns the requirements of the use of that name, or NULL. */
struct blx__plan_ask *blx__plan_ask_of(const struct blx__plan_node *node, blx__word name);

/* Returns NULL if there is no such node. */
struct blx__plan_node *blx__model_node(const blx_place_model *model, const char *name);

/* Returns the report of the node's host; NULL: it has none. */
const struct blx__plan_units *blx__model_units(
	const blx_place_model *model, const struct blx__plan_node *node);
/* Returns what that report says about the service; zeros: nothing. */
struct blx__unit_row blx__model_unit_row(
	const blx_place_model *model, const struct blx__plan_node *node, const char *service);

/* Returns what that report says about the program with this SHA-256 or id. Never NULL. */
const struct blx__program_row *blx__model_program_row(
	const blx_place_model *model, const struct blx__plan_node *node, const char *sha256);

/* Returns the nodes to which its data ties the service of that name. name may be NULL. */
struct blx__data_tie blx__model_data_tie(const blx_place_model *model, const char *name);

/* True if the node is lost: nothing can be placed there, and its uses do not count. */
bool blx__plan_is_lost(const struct blx__plan_node *node);

/* Counts the uses of the group on the node, except the use named but. */
size_t blx__plan_group_count(const struct blx__plan_node *node, blx__word group, blx__word but);

/* For each node, this directory has a value that changes whenever something is reserved there. */
#define BLX__CAPACITY_DIR ":capacity"

/* Takes the new value of a key, if it is relevant. Keys may come in any order. revision 0: the key
 * was removed. An invalid record counts as removed. After BLX_ENOMEM the model must be cleared. */
int blx__model_take(blx_place_model *model, const uint8_t *key, size_t key_len, const void *value,
	size_t len, uint64_t revision);

/* An update takes its values between these two calls. The first one discards all changes by hand;
 * if the model is empty afterwards, its revision is 0. */
void blx__model_begin(blx_place_model *model);
void blx__model_end(blx_place_model *model, uint64_t revision);

/* True if adding and removing nodes has cost this update more than reading all records would. */
bool blx__model_is_outrun(const blx_place_model *model);

/* Makes the model that of the tree, and decodes only records that have changed since the last
 * call. The model must not get values in another way. After BLX_ENOMEM it is empty. */
int blx__model_follow(blx_place_model *model, const struct blx__tree *tree, uint64_t revision);

/* The same for a portion of each directory, like blx__mark_grow(). */
int blx__model_grow(
	blx_place_model *model, const struct blx__tree *tree, uint64_t revision, uint64_t more);

/* Builds a model from a tree. Fails with BLX_ENOMEM. */
int blx__model_of(const struct blx__tree *tree, uint64_t revision, blx_place_model **ret_model);

#endif
