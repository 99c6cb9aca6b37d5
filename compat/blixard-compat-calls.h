/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The functions of libblixard-compat. Each has the parameters and the meaning that it had in
 * release 2efc159, without "compat_" in its name; docs/upgrading.md lists the exceptions.
 */
#ifndef BLIXARD_COMPAT_CALLS_H
#define BLIXARD_COMPAT_CALLS_H

#include "blixard-compat-structs.h"

#ifdef __cplusplus
extern "C" {
#endif

/* ---- the library -------------------------------------------------------------------- */

void blx_compat_log_set(blx_log_cb cb, int level_max, void *data);
int blx_compat_set_allocator(const blx_allocator *allocator);

/* ---- the store ---------------------------------------------------------------------- */

void blx_compat_read_opts_init(blx_compat_read_opts *opts);
void blx_compat_list_opts_init(blx_compat_list_opts *opts);
void blx_compat_sql_opts_init(blx_compat_sql_opts *opts);
int blx_compat_get(blx_client *client, const char *path, const blx_compat_read_opts *opts,
	blx_value **ret_value, blx_read_info *ret_info, blx_error *error);
int blx_compat_get_consistent(blx_client *client, const char *path,
	const blx_compat_read_opts *opts, blx_value **ret_value, blx_read_info *ret_info,
	blx_error *error);
int blx_compat_get_async(blx_client *client, const char *path, const blx_compat_read_opts *opts,
	blx_read_cb cb, void *data);
int blx_compat_elected(blx_client *client, const char *name, const blx_compat_read_opts *opts,
	blx_value **ret_value, blx_error *error);
int blx_compat_list_children(blx_client *client, const char *path, const blx_compat_list_opts *opts,
	blx_list **ret_list, blx_error *error);
int blx_compat_list_children_consistent(blx_client *client, const char *path,
	const blx_compat_list_opts *opts, blx_list **ret_list, blx_error *error);
int blx_compat_put_async(blx_client *client, const char *path, const void *value, size_t len,
	const blx_write_opts *opts, blx_write_cb cb, void *data);
int blx_compat_put_if_absent_async(blx_client *client, const char *path, const void *value,
	size_t len, const blx_write_opts *opts, blx_write_cb cb, void *data);
int blx_compat_cas_async(blx_client *client, const char *path, const void *expect,
	size_t expect_len, const void *value, size_t len, const blx_write_opts *opts,
	blx_write_cb cb, void *data);
int blx_compat_cas_revision_async(blx_client *client, const char *path, uint64_t expect_revision,
	const void *value, size_t len, const blx_write_opts *opts, blx_write_cb cb, void *data);
int blx_compat_delete_async(blx_client *client, const char *path, const blx_write_opts *opts,
	blx_write_cb cb, void *data);
int blx_compat_txn_commit_async(blx_client *client, const blx_txn *txn, const blx_write_opts *opts,
	blx_txn_cb cb, void *data);
void blx_compat_cache_stats_get(blx_cache *cache, blx_cache_stats *ret_stats);
int blx_compat_config_get(blx_client *client, int consistent, uint32_t timeout_ms,
	blx_config *ret_config, blx_error *error);
int blx_compat_view_groups(blx_client *client, const char *name, const blx_view_opts *opts,
	blx_view **ret_view, blx_error *error);
int blx_compat_sql_query(blx_client *client, const char *sql, const blx_compat_sql_opts *opts,
	blx_sql **ret_sql, blx_error *error);

/* ---- members ------------------------------------------------------------------------ */

void blx_compat_init_opts_init(blx_compat_init_opts *opts);
void blx_compat_join_opts_init(blx_compat_join_opts *opts);
void blx_compat_recover_opts_init(blx_compat_recover_opts *opts);
void blx_compat_node_opts_init(blx_compat_node_opts *opts);
int blx_compat_cluster_init(const blx_compat_init_opts *opts, blx_error *error);
int blx_compat_cluster_join(const blx_compat_join_opts *opts, blx_error *error);
int blx_compat_recover(const blx_compat_recover_opts *opts, char **ret_plan, blx_error *error);
int blx_compat_node_create(const blx_compat_node_opts *opts, blx_node **ret_node, blx_error *error);
int blx_compat_node_stop(blx_node *node, uint32_t timeout_ms, blx_error *error);
void blx_compat_node_destroy(blx_node *node);

/* ---- records ------------------------------------------------------------------------ */

void blx_record_init(int kind, void *record);
void blx_record_clear(int kind, void *record);
int blx_record_decode(int kind, const void *text, size_t len, void *record, blx_error *error);
int blx_record_encode(int kind, const void *record, char **ret_text, blx_error *error);
int blx_record_value(int kind, const char *field, const char *text);
int blx_compat_record_kind_of(const char *path, const char **ret_name);
const char *blx_compat_record_text(int kind, const char *field, int value);
int blx_compat_record_get(blx_client *client, int kind, const char *name, int consistent,
	uint32_t timeout_ms, void *record, uint64_t *ret_revision, blx_error *error);
int blx_compat_record_put(blx_client *client, int kind, const char *name, const void *record,
	uint32_t timeout_ms, uint64_t *ret_revision, blx_error *error);
int blx_compat_record_cas(blx_client *client, int kind, const char *name, const void *expect,
	const char *fields, const void *record, uint32_t timeout_ms, uint64_t *ret_revision,
	blx_error *error);

/* ---- placement ---------------------------------------------------------------------- */

int blx_compat_place_model_read(blx_client *client, int consistent, uint32_t timeout_ms,
	blx_place_model **ret_model, blx_error *error);
int blx_compat_place_model_add_node(
	blx_place_model *model, const char *name, const blx_node_info *info);
int blx_compat_place_model_add_use(
	blx_place_model *model, const char *node, const blx_compat_place_use *use);
int blx_compat_place(const blx_place_model *model, const blx_compat_place_request *request,
	blx_place_plan **ret_plan, blx_error *error);
int blx_compat_reserve(blx_client *client, const blx_compat_place_request *request,
	uint64_t lease_id, uint32_t timeout_ms, char ret_node[BLX_NAME_MAX], blx_error *error);

/* ---- services and units ------------------------------------------------------------- */

void blx_compat_service_opts_init(blx_compat_service_opts *opts);
int blx_compat_service_define(blx_client *client, const char *name, const blx_service *service,
	uint32_t timeout_ms, blx_error *error);
int blx_compat_service_adopt(blx_client *client, const char *name, const blx_service *service,
	const char *node, uint32_t timeout_ms, blx_error *error);
int blx_compat_service_start(blx_client *client, const char *name,
	const blx_compat_service_opts *opts, blx_error *error);
int blx_compat_service_stop(blx_client *client, const char *name,
	const blx_compat_service_opts *opts, blx_error *error);
int blx_compat_service_restart(blx_client *client, const char *name,
	const blx_compat_service_opts *opts, blx_error *error);
int blx_compat_service_migrate(blx_client *client, const char *name, const char *to,
	const blx_compat_service_opts *opts, char ret_id[BLX_MIGRATION_ID_SIZE], blx_error *error);
int blx_compat_migration_wait(
	blx_client *client, const char *id, const blx_compat_service_opts *opts, blx_error *error);
int blx_compat_service_reassign(blx_client *client, const char *name, const char *from,
	const blx_compat_service_opts *opts, blx_error *error);
void blx_compat_units_opts_init(blx_compat_units_opts *opts);
int blx_compat_units_open(
	const blx_compat_units_opts *opts, blx_units **ret_units, blx_error *error);
int blx_unit_call(blx_units *units, int verb, const char *unit, uint32_t timeout_ms,
	blx_compat_unit_cb cb, void *data, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
