/* SPDX-License-Identifier: Apache-2.0 */
#include "targets.h"

const struct fuzz_target *const fuzz_targets[] = {&fuzz_agentd, &fuzz_allow, &fuzz_applyfile,
	&fuzz_calendar, &fuzz_checkpoint, &fuzz_clifile, &fuzz_command, &fuzz_conn, &fuzz_handover,
	&fuzz_hello, &fuzz_json, &fuzz_keys, &fuzz_ledger, &fuzz_manifest, &fuzz_package,
	&fuzz_path, &fuzz_record, &fuzz_region, &fuzz_related, &fuzz_reports, &fuzz_request,
	&fuzz_rights, &fuzz_rule, &fuzz_runner, &fuzz_setting, &fuzz_shard, &fuzz_snapshot,
	&fuzz_sql, &fuzz_stamp, &fuzz_template, &fuzz_text, &fuzz_token, &fuzz_txnfile, &fuzz_value,
	&fuzz_wal, &fuzz_watermark, &fuzz_wire, NULL};
