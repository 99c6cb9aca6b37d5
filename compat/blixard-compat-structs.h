/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The types of release 2efc159 that today's headers lack, or define differently. The latter have
 * the prefix blx_compat_ here, and blixard-compat.h gives them their old names.
 */
#ifndef BLIXARD_COMPAT_STRUCTS_H
#define BLIXARD_COMPAT_STRUCTS_H

#include <blixard/blixard.h>
#include <blixard/deprecated/names.h>

#include <stddef.h>
#include <stdint.h>

/* ---- records -------------------------------------------------------------------------- */

/*
 * blixard/record.h describes the fields. extra is a JSON object with the fields that the struct
 * lacks, or NULL. It is written back with the record, and blx_record_clear() frees it.
 */

#define BLX_COMPAT_RECORD_KINDS 7

typedef struct blx_label {
	char key[BLX_NAME_MAX];
	char value[BLX_NAME_MAX];
} blx_label;

enum blx_constraint_kind {
	BLX_ON_NODE = 1,
	BLX_NOT_ON_NODE = 2,
	BLX_NEEDS = 3,
	BLX_LABEL_IN = 4,
	BLX_LABEL_NOT_IN = 5,
	BLX_APART_FROM = 6,
	BLX_TOGETHER_WITH = 7,
	BLX_MAX_PER_NODE = 8,
	BLX_SPREAD = 9,
	BLX_TOLERATE = 10
};

typedef struct blx_constraint {
	int kind;
	char key[BLX_NAME_MAX];
	size_t values_count;
	char values[BLX_VALUES_MAX][BLX_NAME_MAX];
	int64_t limit;
} blx_constraint;

typedef struct blx_service {
	int state;
	char node[BLX_NAME_MAX];
	int64_t timestamp;
	int wanted;
	char unit[256];
	int shared;
	int64_t cpu;
	int64_t memory;
	int64_t priority;
	char group[BLX_NAME_MAX];
	int64_t epoch;
	size_t constraints_count;
	blx_constraint constraints[BLX_CONSTRAINTS_MAX];
	char manager[24];
	size_t command_count;
	char command[BLX_WORDS_MAX][BLX_TEXT_MAX];
	int64_t stop_timeout;
	int64_t failures_max;
	char prefer[BLX_NAME_MAX];
	int64_t restart;
	char owner[BLX_NAME_MAX];
	char migration[BLX_NAME_MAX];
	int64_t stop_agreed;
	char seen_node[BLX_NAME_MAX];
	int seen;
	int64_t seen_at;
	int64_t restarted;
	int64_t failures;
	int64_t failed_at;
	char detail[BLX_TEXT_MAX];
	char *extra;
} blx_service;

typedef struct blx_node_info {
	int status;
	size_t capabilities_count;
	char capabilities[BLX_CAPABILITIES_MAX][BLX_NAME_MAX];
	int64_t last_heartbeat;
	int health;
	int draining;
	int64_t timestamp;
	int64_t cpu;
	int64_t memory;
	char zone[BLX_NAME_MAX];
	char address[BLX_NAME_MAX];
	size_t labels_count;
	blx_label labels[BLX_LABELS_MAX];
	size_t taints_count;
	char taints[BLX_TAINTS_MAX][BLX_NAME_MAX];
	size_t fixed_count;
	char fixed[BLX_FIXED_MAX][BLX_NAME_MAX];
	int64_t lease;
	int evicted;
	int64_t drain_deadline;
	char *extra;
} blx_node_info;

typedef struct blx_placement {
	char node[BLX_NAME_MAX];
	int64_t timestamp;
	int64_t epoch;
	char migration[BLX_NAME_MAX];
	char *extra;
} blx_placement;

typedef struct blx_reservation {
	char node[BLX_NAME_MAX];
	int64_t cpu;
	int64_t memory;
	int state;
	char holder[BLX_NAME_MAX];
	char group[BLX_NAME_MAX];
	int64_t timestamp;
	char *extra;
} blx_reservation;

typedef struct blx_network {
	char address[BLX_NAME_MAX];
	int64_t vlan;
	char mac[BLX_NAME_MAX];
	char tap[BLX_NAME_MAX];
} blx_network;

typedef struct blx_vm {
	int state;
	char host_node[BLX_NAME_MAX];
	char config_hash[128];
	int64_t cpu;
	int64_t memory;
	int64_t timestamp;
	char group[BLX_NAME_MAX];
	size_t networks_count;
	blx_network networks[BLX_NETWORKS_MAX];
	size_t constraints_count;
	blx_constraint constraints[BLX_CONSTRAINTS_MAX];
	char *extra;
} blx_vm;

typedef struct blx_migration {
	char service[BLX_NAME_MAX];
	char from[BLX_NAME_MAX];
	char to[BLX_NAME_MAX];
	int state;
	int64_t started_at;
	int64_t state_at;
	int64_t timeout;
	char reason[BLX_NAME_MAX];
	int abort;
	char answer[BLX_TEXT_MAX];
	char error[BLX_TEXT_MAX];
	int64_t ended_at;
	char *extra;
} blx_migration;

/* ---- options -------------------------------------------------------------------------- */

enum blx_read_flags { BLX_READ_CONSISTENT = 1 }; /* for blx_get_async() */
enum blx_sql_flags { BLX_SQL_CONSISTENT = 1 };

typedef void (*blx_compat_service_progress_cb)(
	const char *name, const blx_service *service, const blx_migration *migration, void *data);
typedef void (*blx_compat_unit_cb)(const char *unit, const blx_error *error, void *data);

typedef struct blx_compat_read_opts {
	size_t size;
	uint32_t timeout_ms;
	uint32_t flags;
	uint64_t min_revision;
	uint32_t max_age_ms;
} blx_compat_read_opts;

typedef struct blx_compat_list_opts {
	size_t size;
	uint32_t timeout_ms;
	uint32_t flags;
	uint32_t limit;
	const char *after;
} blx_compat_list_opts;

typedef struct blx_compat_sql_opts {
	size_t size;
	uint32_t flags;
	const char *const *params;
	size_t params_count;
	uint32_t timeout_ms;
} blx_compat_sql_opts;

typedef struct blx_compat_member {
	const char *name;
	const char *address;
} blx_compat_member;

typedef struct blx_compat_init_opts {
	size_t size;
	const char *data_dir;
	const char *name;
	const char *cluster;
	const blx_compat_member *members;
	size_t members_count;
} blx_compat_init_opts;

typedef struct blx_compat_join_opts {
	size_t size;
	const char *data_dir;
	const char *name;
	const char *address;
	const char *via;
	uint32_t timeout_ms;
} blx_compat_join_opts;

typedef struct blx_compat_node_opts {
	size_t size;
	const char *data_dir;
	const char *socket_path;
	const char *listen;
	uint32_t flags;
	uint32_t election_timeout_ms;
	uint32_t heartbeat_ms;
	uint64_t snapshot_bytes;
	uint64_t snapshot_entries;
	uint64_t segment_bytes;
	void (*on_change)(blx_node *node, void *data);
	void *data;
	const char *run_dir;
	const char *unit_dir;
	const char *allow_units;
	const char *manager;
	const char *bus_address;
	const char *guard_command;
} blx_compat_node_opts;

typedef struct blx_compat_recover_opts {
	size_t size;
	const char *from;
	const char *data_dir;
	const char *name;
	const char *cluster;
	const blx_compat_member *members;
	size_t members_count;
	int confirmed;
} blx_compat_recover_opts;

typedef struct blx_compat_place_use {
	size_t size;
	const char *name;
	const char *group;
	int64_t cpu;
	int64_t memory;
	const blx_constraint *constraints;
	size_t constraints_count;
} blx_compat_place_use;

typedef struct blx_compat_place_request {
	size_t size;
	const char *name;
	const char *group;
	int64_t cpu;
	int64_t memory;
	int strategy;
	const blx_constraint *constraints;
	size_t constraints_count;
} blx_compat_place_request;

typedef struct blx_compat_service_opts {
	size_t size;
	uint32_t timeout_ms;
	int wait;
	const char *node;
	blx_compat_service_progress_cb progress;
	void *data;
} blx_compat_service_opts;

typedef struct blx_compat_units_opts {
	size_t size;
	const char *manager;
	const char *address;
	const char *allow_file;
} blx_compat_units_opts;

#endif
