/* SPDX-License-Identifier: Apache-2.0 */
/* The options of the verbs, for the table in verb.c. Several verbs may share a list. */
#ifndef BLX_CLI_VERB_OPTS_H
#define BLX_CLI_VERB_OPTS_H

#include "opt.h"

extern const struct opt opts_acl[];
extern const struct opt opts_acl_set[];
extern const struct opt opts_adopt[];
extern const struct opt opts_set[];
extern const struct opt opts_svc_rm[];
extern const struct opt opts_release[];
extern const struct opt opts_can_run[];
extern const struct opt opts_cas[];
extern const struct opt opts_declare[];
extern const struct opt opts_define[];
extern const struct opt opts_drain[];
extern const struct opt opts_enroll[];
extern const struct opt opts_events[];
extern const struct opt opts_failover[];
extern const struct opt opts_gate[];
extern const struct opt opts_get[];
extern const struct opt opts_grant[];
extern const struct opt opts_guard[];
extern const struct opt opts_held[];
extern const struct opt opts_init[];
extern const struct opt opts_join[];
extern const struct opt opts_bench[];
extern const struct opt opts_check[];
extern const struct opt opts_key[];
extern const struct opt opts_rebuild[];
extern const struct opt opts_leave[];
extern const struct opt opts_unvote[];
extern const struct opt opts_locate[];
extern const struct opt opts_logs[];
extern const struct opt opts_copy_disks[];
extern const struct opt opts_ls[];
extern const struct opt opts_migrate[];
extern const struct opt opts_owner[];
extern const struct opt opts_place[];
extern const struct opt opts_put[];
extern const struct opt opts_reassign[];
extern const struct opt opts_record[];
extern const struct opt opts_recover[];
extern const struct opt opts_rm[];
extern const struct opt opts_rpc[];
extern const struct opt opts_run[];
extern const struct opt opts_save[];
extern const struct opt opts_region_follow[];
extern const struct opt opts_region_promote[];
extern const struct opt opts_region_replay[];
extern const struct opt opts_region_token[];
extern const struct opt opts_region_wait[];
extern const struct opt opts_runner_create[];
extern const struct opt opts_runner_import[];
extern const struct opt opts_shard_add[];
extern const struct opt opts_shard_rebalance[];
extern const struct opt opts_shard_status[];
extern const struct opt opts_shard_wait[];
extern const struct opt opts_apply[];
extern const struct opt opts_import[];
extern const struct opt opts_shell[];
extern const struct opt opts_sql[];
extern const struct opt opts_start[];
extern const struct opt opts_svc_cas[];
extern const struct opt opts_timeline[];
extern const struct opt opts_token[];
extern const struct opt opts_view[];
extern const struct opt opts_vm_define[];
extern const struct opt opts_vm_import[];
extern const struct opt opts_vm_start[];
extern const struct opt opts_vm_migrate[];
extern const struct opt opts_wait[];
extern const struct opt opts_watch[];
extern const struct opt opts_why[];
extern const struct opt opts_what_if[];

#endif
