/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The interface of release 2efc159: today's headers, with the names that clash bound to the types
 * and functions of libblixard-compat. A program gets this header whichever header of that release
 * it includes, if it is compiled with "pkg-config --cflags libblixard-compat".
 */
#ifndef BLIXARD_COMPAT_H
#define BLIXARD_COMPAT_H

#define BLX__COMPAT_READS_TODAY
#include "blixard-compat-calls.h"
#undef BLX__COMPAT_READS_TODAY

/* ---- types ---------------------------------------------------------------------------- */

#define blx_init_opts           blx_compat_init_opts
#define blx_join_opts           blx_compat_join_opts
#define blx_list_opts           blx_compat_list_opts
#define blx_member              blx_compat_member
#define blx_node_opts           blx_compat_node_opts
#define blx_place_request       blx_compat_place_request
#define blx_place_use           blx_compat_place_use
#define blx_read_opts           blx_compat_read_opts
#define blx_recover_opts        blx_compat_recover_opts
#define blx_service_opts        blx_compat_service_opts
#define blx_service_progress_cb blx_compat_service_progress_cb
#define blx_sql_opts            blx_compat_sql_opts
#define blx_unit_cb             blx_compat_unit_cb
#define blx_units_opts          blx_compat_units_opts

/* ---- functions ------------------------------------------------------------------------ */

#undef blx_node_destroy
#undef blx_node_opts_init
#undef blx_recover
#undef blx_service_opts_init
#undef blx_set_allocator

#define blx_cache_stats_get          blx_compat_cache_stats_get
#define blx_cas_async                blx_compat_cas_async
#define blx_cas_revision_async       blx_compat_cas_revision_async
#define blx_cluster_init             blx_compat_cluster_init
#define blx_cluster_join             blx_compat_cluster_join
#define blx_config_get               blx_compat_config_get
#define blx_delete_async             blx_compat_delete_async
#define blx_elected                  blx_compat_elected
#define blx_get                      blx_compat_get
#define blx_get_async                blx_compat_get_async
#define blx_get_consistent           blx_compat_get_consistent
#define blx_init_opts_init           blx_compat_init_opts_init
#define blx_join_opts_init           blx_compat_join_opts_init
#define blx_list_children            blx_compat_list_children
#define blx_list_children_consistent blx_compat_list_children_consistent
#define blx_list_opts_init           blx_compat_list_opts_init
#define blx_log_set                  blx_compat_log_set
#define blx_migration_wait           blx_compat_migration_wait
#define blx_node_create              blx_compat_node_create
#define blx_node_destroy             blx_compat_node_destroy
#define blx_node_opts_init           blx_compat_node_opts_init
#define blx_node_stop                blx_compat_node_stop
#define blx_place                    blx_compat_place
#define blx_place_model_add_node     blx_compat_place_model_add_node
#define blx_place_model_add_use      blx_compat_place_model_add_use
#define blx_place_model_read         blx_compat_place_model_read
#define blx_put_async                blx_compat_put_async
#define blx_put_if_absent_async      blx_compat_put_if_absent_async
#define blx_read_opts_init           blx_compat_read_opts_init
#define blx_record_cas               blx_compat_record_cas
#define blx_record_get               blx_compat_record_get
#define blx_record_kind_of           blx_compat_record_kind_of
#define blx_record_put               blx_compat_record_put
#define blx_record_text              blx_compat_record_text
#define blx_recover                  blx_compat_recover
#define blx_recover_opts_init        blx_compat_recover_opts_init
#define blx_reserve                  blx_compat_reserve
#define blx_service_adopt            blx_compat_service_adopt
#define blx_service_define           blx_compat_service_define
#define blx_service_migrate          blx_compat_service_migrate
#define blx_service_opts_init        blx_compat_service_opts_init
#define blx_service_reassign         blx_compat_service_reassign
#define blx_service_restart          blx_compat_service_restart
#define blx_service_start            blx_compat_service_start
#define blx_service_stop             blx_compat_service_stop
#define blx_set_allocator            blx_compat_set_allocator
#define blx_sql_opts_init            blx_compat_sql_opts_init
#define blx_sql_query                blx_compat_sql_query
#define blx_txn_commit_async         blx_compat_txn_commit_async
#define blx_units_open               blx_compat_units_open
#define blx_units_opts_init          blx_compat_units_opts_init
#define blx_view_groups              blx_compat_view_groups

/* libblixard-compat must learn of the allocator, by either name. */
#define blx_allocator_set blx_compat_set_allocator

/* ---- constants ------------------------------------------------------------------------ */

#undef BLX_RECORD_KINDS
#define BLX_RECORD_KINDS BLX_COMPAT_RECORD_KINDS

#undef BLX_READ_OPTS_INIT
#undef BLX_LIST_OPTS_INIT
#undef BLX_SQL_OPTS_INIT
#undef BLX_INIT_OPTS_INIT
#undef BLX_JOIN_OPTS_INIT
#undef BLX_NODE_OPTS_INIT
#undef BLX_RECOVER_OPTS_INIT
#undef BLX_PLACE_REQUEST_INIT
#undef BLX_SERVICE_OPTS_INIT
#undef BLX_UNITS_OPTS_INIT

/* clang-format off */
#define BLX_READ_OPTS_INIT {sizeof(blx_read_opts), 0, 0, 0, 0}
#define BLX_LIST_OPTS_INIT {sizeof(blx_list_opts), 0, 0, 0, NULL}
#define BLX_SQL_OPTS_INIT {sizeof(blx_sql_opts), 0, NULL, 0, 0}
#define BLX_INIT_OPTS_INIT {sizeof(blx_init_opts), NULL, NULL, NULL, NULL, 0}
#define BLX_JOIN_OPTS_INIT {sizeof(blx_join_opts), NULL, NULL, NULL, NULL, 0}
#define BLX_NODE_OPTS_INIT \
	{sizeof(blx_node_opts), NULL, NULL, NULL, 0, 0, 0, 0, 0, 0, \
		NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL}
#define BLX_RECOVER_OPTS_INIT {sizeof(blx_recover_opts), NULL, NULL, NULL, NULL, NULL, 0, 0}
#define BLX_PLACE_REQUEST_INIT {sizeof(blx_place_request), NULL, NULL, 0, 0, 0, NULL, 0}
#define BLX_SERVICE_OPTS_INIT {sizeof(blx_service_opts), 0, 0, NULL, NULL, NULL}
#define BLX_UNITS_OPTS_INIT {sizeof(blx_units_opts), NULL, NULL, NULL}
/* clang-format on */

#endif
