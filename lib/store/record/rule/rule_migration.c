/* SPDX-License-Identifier: Apache-2.0 */
/* What a client may write of a migration. */
#include "store/record/rule/rule_impl.h"

#include "store/record/service/unit_report.h"
#include "store/record/table/same.h"

/* Only members move a migration through its states. A client may request its abort, and may
 * remove it while it is still Preparing. */
int blx__rule_check_migration(const struct change *change, const struct blx__migration *before,
	const struct blx__migration *after)
{
	static const char *const of_members[] = {"state", "answer_reason", "answer", "error_reason",
		"error", "ended_at", "source_key", "booted", "sizes", "copied", "total", "sent",
		"target_key", "address", "received", "cold", "copy_error", NULL};
	static const char *const added[] = {
		"source_process", "target_process", "continued", "rebooted", "start_failed", NULL};
	static const char *const fixed[] = {"service", "from", "to", "mode", "copy_disks", NULL};
	static const struct blx__migration none;
	const struct blx__record *of = blx__record_of(BLX_RECORD_MIGRATION);
	const struct blx__migration *was = before != NULL ? before : &none;
	bool keeps_rules_of_version_4;

	if (after == NULL) {
		return before == NULL || before->state == BLX_MIGRATION_PREPARING
			       ? 0
			       : blx__rule_refuse(change, BLX_EPERM,
					 "the migration is in progress: abort it (migrate abort)");
	}
	keeps_rules_of_version_4 =
		blx__record_same_in(of, was, after, added) &&
		(before == NULL || before->replace_disks == after->replace_disks);
	if (blx__record_same_in(of, was, after, of_members) &&
		(keeps_rules_of_version_4 || change->scope == WITHIN ||
			!blx__unit_reports_are_allowed(change->tree)) &&
		(before == NULL || blx__record_same_in(of, was, after, fixed))) {
		return 0;
	}
	return blx__rule_refuse(
		change, BLX_EPERM, "a new migration is Preparing, and members lead it from there");
}
