/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Walks all operations, channels, system directories, and the fields of the records that take less
 * than "svc", so that none comes without a decision. Before you add a line, ask whether it lets a
 * client choose the code or the inputs that a host runs, delete data, or change how a host is
 * powered off. If so, it needs "svc" (machine/access/access_effects.h) or "admin".
 *
 * tests/tidy/system_dirs.py finds the directories in the source. test_run_fields.c walks the fields
 * of services and VMs, and test_access_effects.c tries the effects.
 */
#include "cluster/serve/channel_kinds.h"
#include "store/machine/access/access.h"
#include "store/record/table/fields.h"
#include "store/request/op.h"
#include "support/test.h"
#include "support/txns.h"

#include <blixard/record.h>
#include <stdio.h>
#include <string.h>

/* Returns whether the name is among the words. */
static bool has_word(const char *words, const char *name)
{
	size_t len = strlen(name);

	for (const char *at = words; (at = strstr(at, name)) != NULL; at += len) {
		if ((at == words || at[-1] == ' ') && (at[len] == ' ' || at[len] == '\0')) {
			return true;
		}
	}
	return false;
}

Test(all_rights, each_operation_has_a_decision)
{
	static const char *const decided[] = {
		[BLX__NEEDS_ADMIN] = "promote demote remove transfer snapshot-make snapshot-piece "
				     "update rotate-key region-order region-diff",
		/* They only tell something, or only members ask for them. A join takes a token. */
		[BLX__NEEDS_NOTHING] = "barrier read-index status join image-piece health "
				       "host-lease-renew region cut-pin cut-piece lane intent",
		/* release takes "svc", and call reaches only the functions of a member's program.
		 * lease-renew keeps what is there. The others read. */
		[BLX__NEEDS_KEY] = "get lease-renew view can-run allow-list release call metrics "
				   "shards locate preflight service-wait",
		/* The tests below have the writes and the channels. The others read. */
		[BLX__NEEDS_ROWS] = "write list watch sql channel",
		[BLX__NEEDS_PAIR] = "region-feed region-fence region-greet",
	};

	for (unsigned op = 0; op <= UINT8_MAX; op++) {
		const struct blx__op_row *row = blx__op_row((uint8_t)op);

		cr_assert(row == NULL || (row->needs < sizeof decided / sizeof decided[0] &&
						 has_word(decided[row->needs], row->name)),
			"decide on the right for the operation %u", op);
	}
}

Test(all_rights, each_channel_has_a_decision)
{
	static const uint8_t decided[UINT8_MAX + 1] = {
		[BLX__CHANNEL_SERVICE_LOGS] = BLX__RIGHT_SVC,
		[BLX__CHANNEL_DATA] = BLX__RIGHT_SVC,
		[BLX__CHANNEL_EXEC] = BLX__RIGHT_SVC,
		[BLX__CHANNEL_PROGRAM_WRITE] = BLX__RIGHT_SVC,
		[BLX__CHANNEL_PROGRAM_READ] = BLX__RIGHT_ADMIN,
		/* These reach only into a guest, and its disks. */
		[BLX__CHANNEL_VM_LOGS] = BLX__RIGHT_VM,
		[BLX__CHANNEL_CONSOLE] = BLX__RIGHT_VM,
		[BLX__CHANNEL_BALLOON] = BLX__RIGHT_VM,
		[BLX__CHANNEL_DISK_READ] = BLX__RIGHT_VM,
		[BLX__CHANNEL_DISK_WRITE] = BLX__RIGHT_VM,
		/* It only describes a guest. */
		[BLX__CHANNEL_INSPECT] = BLX__RIGHT_READ,
	};

	for (unsigned kind = 0; kind <= UINT8_MAX; kind++) {
		const struct blx__channel_row *row = blx__channel_row((uint8_t)kind);

		cr_assert(row == NULL || row->right == decided[kind],
			"decide on the right for the channel %u", kind);
	}
}

Test(all_rights, each_system_directory_has_a_decision)
{
	static const struct {
		enum blx__right right;
		const char *dirs;
	} decided[] = {
		{BLX__RIGHT_SVC, ":deployments :jobs"},
		/* and "svc" for the changes that have such an effect */
		{BLX__RIGHT_WRITE, ":files :secrets :leases :migrations :services"},
		{BLX__RIGHT_NODE, ":nodes"},
		/* A check of a VM takes "svc". All else stays inside of its guest. */
		{BLX__RIGHT_VM, ":vms :pools"},
		/* They say where a service runs, or what has happened. */
		{BLX__RIGHT_WRITE, ":placement :reservations :migrated"},
		/* No host acts on them. */
		{BLX__RIGHT_WRITE, ":elections :locks :tenants :triggers :views"},
		{BLX__RIGHT_ADMIN,
			":acl :ancestry :blixard :capacity :claims :clients :config :drbd :fork "
			":inputs :pairs :secret-key :shards :timeline :tokens :units :uses :waits "
			":zones"},
		/* But the keys of entries take the rights at these: tests/cli/releases.py. */
		{BLX__RIGHT_ADMIN, ":releases"},
		/* Rules name them, and they have no values. */
		{BLX__RIGHT_ADMIN, ":calls :colocations :metrics"},
	};

	for (size_t i = 0; i < sizeof decided / sizeof decided[0]; i++) {
		for (const char *dir = decided[i].dirs; dir != NULL; dir = strchr(dir + 1, ':')) {
			char path[64];
			struct blx__key key;

			(void)snprintf(path, sizeof path, "/%.*s/x", (int)strcspn(dir, " "), dir);
			key = key_at(path);
			cr_assert_eq(blx__access_to_write(key.bytes, key.len), decided[i].right,
				"%s", path);
		}
	}
}

static void assert_fields_are_decided(int kind, const char *with_svc, const char *without)
{
	const struct blx__record *record = blx__record_of(kind);

	for (size_t i = 0; i < record->count; i++) {
		const char *name = record->fields[i].name;

		cr_assert(has_word(with_svc, name) != has_word(without, name),
			"decide on the right for the field %s of %s", name, record->what);
	}
}

Test(all_rights, each_field_of_a_node_has_a_decision)
{
	assert_fields_are_decided(BLX_RECORD_HOST, "fence_agent fence_options fence_secret fencing",
		"status capabilities last_heartbeat health draining timestamp cpu memory zone "
		"address "
		"labels taints fixed lease evicted member gone drain_deadline maintenance "
		"lease_epoch "
		"fenced_stop shutting_down drivers drivers_only lease_fault copy_data "
		"lagging_group "
		"unconfirmed lease_boot drain_result drain_cause former_units_off "
		"probation probation_cause lease_lapses kvm hypervisors processor");
}

/* Without replace_disks, a copy overwrites only what an earlier copy has left. */
Test(all_rights, each_field_of_a_migration_has_a_decision)
{
	assert_fields_are_decided(BLX_RECORD_MIGRATION, "replace_disks",
		"service from to state started_at state_at timeout reason abort answer_reason "
		"answer "
		"error_reason error ended_at result services mode copy_disks bandwidth downtime "
		"copy_timeout source_key booted sizes copied total sent target_key address "
		"received "
		"cold copy_error source_process target_process continued rebooted precopied "
		"start_failed");
}
