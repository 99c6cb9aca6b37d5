/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tells a story of the deciders, a file in plain words. faults[], phrases[] and facts[] have the
 * language.
 * A fact after "then" must be true at once. "within 5 s" gives it time; "for 5 s" demands that it
 * stays true. Time passes only in these two, in "given ... runs on ..." and in "when 5 s pass".
 *
 * In no story may a service run in two places at once, unless it is shared.
 */
#include "story.h"

#include "copies.h"
#include "files.h"
#include "inputs.h"
#include "ports.h"
#include "stops.h"
#include "period.h"
#include "programs.h"
#include "store/record/service/unit_report.h"
#include "unit/workload/host/fleet.h"
#include "store/record/cluster/recover.h"

#include <blixard/error.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* What "given" waits for before it gives up. */
#define SETTLE_NS (30 * CLUSTER_S)

struct story story;

static void step(void)
{
	cluster_step();
	if (cluster_ran_twice() != NULL) {
		script_fail("%s runs in two places", cluster_ran_twice());
	}
	colocation_observe();
}

/* ---- records -------------------------------------------------------------------- */

/* "2026-11-25T15:04:05.678Z", as records have it. */
static json_t *time_json(uint64_t ns)
{
	time_t seconds = (time_t)(ns / CLUSTER_S);
	char text[64];
	struct tm tm;
	size_t len = strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", gmtime_r(&seconds, &tm));

	(void)snprintf(text + len, sizeof text - len, ".%03uZ", (unsigned)(ns / 1000000 % 1000));
	return json_string(text);
}

json_t *record_of(const char *dir, const char *name)
{
	char path[TEXT_SIZE];

	(void)snprintf(path, sizeof path, "/:%s/%s", dir, name);
	return cluster_get(path);
}

/* Steals the record. */
static void put(const char *dir, const char *name, json_t *record)
{
	char *text = json_dumps(record, JSON_COMPACT);
	char path[TEXT_SIZE];

	(void)snprintf(path, sizeof path, "/:%s/%s", dir, name);
	if (!cluster_put(path, text)) {
		script_fail("%s: the store refuses %s", path, text);
	}
	free(text);
	json_decref(record);
}

/* Steals the value. */
static void change(const char *dir, const char *name, const char *field, json_t *value)
{
	json_t *record = record_of(dir, name);

	if (record == NULL) {
		script_fail("there is no %s in %s", name, dir);
	}
	(void)json_object_set_new(record, field, value);
	put(dir, name, record);
}

/* Adds "cpu 500 zone east constraints [...]" to the record. */
static void add_fields(json_t *record, char **words)
{
	for (; words[0] != NULL; words += 2) {
		json_t *value;

		if (words[1] == NULL) {
			script_fail("\"%s\" has no value", words[0]);
		}
		value = words[1][0] == '@' ? programs_field(words[1])
					   : json_loads(words[1], JSON_DECODE_ANY, NULL);
		(void)json_object_set_new(
			record, words[0], value != NULL ? value : json_string(words[1]));
	}
}

/* ---- given and when ------------------------------------------------------------- */

static void add_host(char **args)
{
	json_t *record = json_object();

	add_fields(record, args + 1);
	if (!cluster_add_host(args[0], record)) {
		script_fail("no such host can be added");
	}
	json_decref(record);
}

/* Written by an operator. No host has the name. */
static void make_node(char **args)
{
	json_t *node = json_pack("{s:s, s:s}", "status", "Active", "health", "Healthy");
	json_t *room = json_pack("{s:i, s:i, s:i}", "cpu", 64000, "memory", 64000, "lease", 60000);
	json_object_update_new(node, room);
	put("nodes", args[0], node);
}

/* Reads as a record of any kind. */
static void make_value(char **args)
{
	if (!cluster_put(args[0], "{}")) {
		script_fail("%s: the store refuses it", args[0]);
	}
}

static void make_text(char **args)
{
	if (cluster_write(args[1], args[0]) != 0) {
		script_fail("%s: the store refuses it", args[1]);
	}
}

static void refuse_text(char **args)
{
	if (cluster_write(args[1], args[0]) != BLX_EINVAL) {
		script_fail("%s: the store does not refuse it as invalid", args[1]);
	}
	story.checks++;
}

static void delete_path(char **args)
{
	if (cluster_write(args[0], NULL) != 0) {
		script_fail("the store keeps %s", args[0]);
	}
}

static void define(const char *name, json_t *record, char **fields)
{
	add_fields(record, fields);
	put("services", name, record);
}

static void settle_on(char **args)
{
	uint64_t until = cluster_now_ns() + SETTLE_NS;

	while (!runs_on(args)) {
		step();
		if (cluster_now_ns() > until) {
			script_fail("%s does not start on %s", args[0], args[1]);
		}
	}
}

static void run_on(char **args)
{
	define(args[0],
		json_pack("{s:s, s:s, s:s}", "state", "Stopped", "wanted", "Running", "prefer",
			args[1]),
		args + 2);
	settle_on(args);
}

static void start_vm(const char *name, const char *node, char **fields)
{
	json_t *vm = json_pack(
		"{s:s, s:s, s:i}", "wanted", "Running", "prefer", node, "stop_timeout", 2000);

	add_fields(vm, fields);
	put("vms", name, vm);
}

static void run_vm_on(char **args)
{
	start_vm(args[0], args[1], args + 2);
	settle_on(args);
}

static void want_vm(char **args)
{
	start_vm(args[0], "", args + 1);
}

static void stop_vm(char **args)
{
	change("vms", args[0], "wanted", json_string("Stopped"));
}

static void restart_vm(char **args)
{
	json_t *vm = record_of("vms", args[0]);

	change("vms", args[0], "restart",
		json_integer(json_integer_value(json_object_get(vm, "restart")) + 1));
	json_decref(vm);
}

static void redefine_vm(char **args)
{
	json_t *vm = record_of("vms", args[0]);

	add_fields(vm, args + 1);
	put("vms", args[0], vm);
}

static void remove_vm(char **args)
{
	char path[TEXT_SIZE];

	(void)snprintf(path, sizeof path, "/:vms/%s", args[0]);
	delete_path((char *[]){path});
}

static void make_pool(char **args)
{
	put("pools", args[0],
		json_pack("{s:s, s:s, s:s}", "kind", args[1], "first", args[2], "last", args[3]));
}

static void want(char **args)
{
	define(args[0], json_pack("{s:s, s:s}", "state", "Stopped", "wanted", "Running"), args + 1);
}

static void set_setting(char **args)
{
	char path[TEXT_SIZE];

	(void)snprintf(path, sizeof path, "/:config/%s", args[0]);
	if (!cluster_put(path, args[1])) {
		script_fail("the store refuses the setting");
	}
}

static void recover(char **args)
{
	(void)args;
	(void)cluster_put("/:config/recovered.fence", "true");
}

static void confirm_former_hosts(char **args)
{
	(void)args;
	(void)cluster_put("/:config/recovered.fence", BLX__RESTORE_CONFIRMED_TEXT);
}

static void recover_service(char **args)
{
	change("services", args[0], "owner", json_string(""));
	change("services", args[0], "seen", json_string("Unknown"));
}

static void begin_maintenance(char **args)
{
	change("nodes", args[0], "maintenance", json_true());
}

static void end_maintenance(char **args)
{
	change("nodes", args[0], "maintenance", json_false());
}

static void restart_member(char **args)
{
	cluster_restart(args[0]);
}

static void restart_unsaved(char **args)
{
	cluster_restart_unsaved(args[0]);
}

static void empty_note(char **args)
{
	cluster_empty_note(args[0], args[1]);
}

static void start_by_hand(char **args)
{
	cluster_start_by_hand(args[0], args[1]);
}

static void force(char **args)
{
	struct blx__service *service = calloc(1, sizeof *service);

	change("services", args[0], "gate_digest",
		json_integer(blx__gate_digest(args[0], service)));
	free(service);
}

static void define_stopped(char **args)
{
	define(args[0], json_pack("{s:s, s:s}", "state", "Stopped", "wanted", "Stopped"), args + 1);
}

static void shut_down(char **args)
{
	cluster_shut_down(args[0]);
	change("nodes", args[0], "shutting_down", json_true());
}

static void boot(char **args)
{
	cluster_boot(args[0]);
	change("nodes", args[0], "shutting_down", json_false());
}

static void rejoin(char **args)
{
	cluster_rejoin(args[0], false);
}

static void rejoin_with_id(char **args)
{
	cluster_rejoin(args[0], true);
}

static void save(char **args)
{
	cluster_save();
}

static void restore(char **args)
{
	cluster_restore();
}

static void crash_on(char **args)
{
	cluster_crash_on(args[0], args[1]);
}

static void ask(char **args)
{
	cluster_ask(args[0], args[1]);
}

static void crash(char **args)
{
	cluster_crash(args[0]);
}

static void start(char **args)
{
	change("services", args[0], "wanted", json_string("Running"));
}

static void stop(char **args)
{
	change("services", args[0], "wanted", json_string("Stopped"));
}

/* Sets one field, under the rules for clients. */
static void set_field(char **args)
{
	json_t *record = record_of("services", args[1]);
	char path[TEXT_SIZE];
	char *text;

	add_fields(record, (char *[]){args[0], args[2], NULL});
	text = json_dumps(record, JSON_COMPACT);
	(void)snprintf(path, sizeof path, "/:services/%s", args[1]);
	make_text((char *[]){text, path});
	free(text);
	json_decref(record);
}

static void write_record(char **args)
{
	json_t *record = record_of("services", args[0]);

	define(args[0], record, args + 1);
}

static void write_node(char **args)
{
	json_t *record = record_of("nodes", args[0]);

	add_fields(record, args + 1);
	put("nodes", args[0], record);
}

/* The stories have no members, which would write the record. */
static void report_kvm(const char *host, bool is_usable)
{
	vmm_set_kvm(host, is_usable);
	change("nodes", host, "hypervisors", json_pack("[s]", "qemu 7.2.22"));
	change("nodes", host, "kvm", json_string(is_usable ? "Usable" : "Unusable"));
}

static void give_kvm(char **args)
{
	report_kvm(args[0], true);
}

static void take_kvm(char **args)
{
	report_kvm(args[0], false);
}

static void take_kvm_unreported(char **args)
{
	vmm_set_kvm(args[0], false);
}

static void report_hypervisor(char **args)
{
	change("nodes", args[0], "hypervisors",
		json_pack("[o]", json_sprintf("%s %s", args[1], args[2])));
}

static void set_node_address(char **args)
{
	change("nodes", args[0], "address", json_string(args[1]));
}

static void migrate(char **args)
{
	json_t *service = record_of("services", args[0]);
	char id[16];

	(void)snprintf(id, sizeof id, "m%u", ++story.migrations);
	put("migrations", id,
		json_pack("{s:s, s:O, s:s, s:s, s:o, s:o, s:i}", "service", args[0], "from",
			json_object_get(service, "node"), "to", args[1], "state", "Preparing",
			"started_at", time_json(cluster_now_ns()), "state_at",
			time_json(cluster_now_ns()), "timeout", 10000));
	json_decref(service);
}

static void migrate_by_slow_clock(char **args)
{
	char id[16];

	migrate(args);
	(void)snprintf(id, sizeof id, "m%u", story.migrations);
	change("migrations", id, "state_at", json_string("1970-01-01T00:00:01.000Z"));
}

static void migrate_with_disks(char **args)
{
	char id[16];

	migrate(args);
	(void)snprintf(id, sizeof id, "m%u", story.migrations);
	change("migrations", id, "copy_disks", json_true());
}

/* The source is the node with the data, so the service may be stopped. */
static void migrate_with_data(char **args, bool replaces)
{
	json_t *service = record_of("services", args[0]);
	char id[16];

	(void)snprintf(id, sizeof id, "m%u", ++story.migrations);
	put("migrations", id,
		json_pack("{s:s, s:O, s:s, s:s, s:o, s:o, s:b, s:b}", "service", args[0], "from",
			json_array_get(json_object_get(service, "data_nodes"), 0), "to", args[1],
			"state", "Preparing", "started_at", time_json(cluster_now_ns()), "state_at",
			time_json(cluster_now_ns()), "copy_disks", true, "replace_disks",
			replaces));
	json_decref(service);
}

static void copy_data(char **args)
{
	migrate_with_data(args, false);
}

static void replace_data(char **args)
{
	migrate_with_data(args, true);
}

static void abort_migration(char **args)
{
	char id[16];

	(void)args;
	(void)snprintf(id, sizeof id, "m%u", story.migrations);
	change("migrations", id, "abort", json_true());
}

static void cut(char **args)
{
	cluster_cut(args[0], true);
}

static void mend(char **args)
{
	cluster_cut(args[0], false);
}

static void break_hold(char **args)
{
	cluster_break_hold(args[0], true);
}

static void mend_hold(char **args)
{
	cluster_break_hold(args[0], false);
}

static void lose_link(char **args)
{
	cluster_set_link(args[0], false);
}

static void get_link(char **args)
{
	cluster_set_link(args[0], true);
}

static void lose_carrier(char **args)
{
	cluster_set_carrier(args[0], false);
}

static void get_carrier(char **args)
{
	cluster_set_carrier(args[0], true);
}

static void remove_program(char **args)
{
	cluster_remove_program(args[0], args[1]);
}

static void install_programs(char **args)
{
	cluster_remove_program(args[0], "");
}

static void remove_host(char **args)
{
	cluster_remove(args[0]);
}

static void drain(char **args)
{
	change("nodes", args[0], "draining", json_true());
	change("nodes", args[0], "status", json_string("Draining"));
}

static void change_list(char **args)
{
	cluster_change_list(args[0]);
}

static void allow_drain_copies(char **args)
{
	change("nodes", args[0], "copy_data", json_true());
}

static void drain_within(char **args)
{
	uint64_t deadline = cluster_now_ns() + strtoull(args[1], NULL, 10) * CLUSTER_S;

	change("nodes", args[0], "drain_deadline", time_json(deadline));
	drain(args);
}

static void undrain(char **args)
{
	change("nodes", args[0], "draining", json_false());
	change("nodes", args[0], "status", json_string("Active"));
}

static void give_up(char **args)
{
	change("nodes", args[0], "evicted", json_true());
}

static void elect(char **args)
{
	(void)args;
	cluster_elect();
}

static void shard(char **args)
{
	cluster_shard(true);
}

static void unshard(char **args)
{
	cluster_shard(false);
}

static void lag_beside(char **args)
{
	cluster_lag_beside(args[0], args[1]);
}

static void lag(char **args)
{
	cluster_lag(args[0], true);
}

static void catch_up(char **args)
{
	cluster_lag(args[0], false);
}

static void blind(char **args)
{
	cluster_blind(true);
}

static void unblind(char **args)
{
	cluster_blind(false);
}

static void keep(char **args)
{
	cluster_keep();
}

static void restart_behind(char **args)
{
	cluster_restart_behind(args[0]);
}

static void lead_behind(char **args)
{
	cluster_lead_behind(true);
}

static void lead_again(char **args)
{
	cluster_lead_behind(false);
}

static void demote(char **args)
{
	(void)args;
	cluster_demote();
}

static void promote(char **args)
{
	cluster_promote(args[0] != NULL);
}

static void switch_over(char **args)
{
	cluster_hand_over(args[0], false);
}

static void force_over(char **args)
{
	cluster_hand_over(args[0], true);
}

static void release(char **args)
{
	(void)args;
	cluster_release();
}

static void deploy(char **args)
{
	json_t *fields = json_object();

	add_fields(fields, args + 1);
	copies_judge();
	if (!copies_set(args[0], fields)) {
		script_fail("the store refuses the deployment");
	}
	json_decref(fields);
}

static void promote_canaries(char **args)
{
	copies_promote(args[0]);
}

static void forbid_deletion(char **args)
{
	if (cluster_write(args[0], NULL) != BLX_EPERM) {
		script_fail("%s: no rule forbids its deletion", args[0]);
	}
	story.checks++;
}

static void forbid_text(char **args)
{
	int code = cluster_write(args[1], args[0]);

	if (code != BLX_EPERM && code != BLX_ECONFLICT) {
		script_fail("%s: no rule forbids it", args[1]);
	}
	story.checks++;
}

static void restart_leaders(char **args)
{
	(void)args;
	fleet_restart_leaders();
}

static void pass(char **args)
{
	uint64_t until = cluster_now_ns() + strtoull(args[0], NULL, 10) * CLUSTER_S;

	while (cluster_now_ns() < until) {
		step();
	}
}

/* ---- the language --------------------------------------------------------------- */

/* The arguments are a service and a host. */
static const struct {
	const char *pattern;
	enum cluster_fault fault;
} faults[] = {
	{"given * does not start on *", CLUSTER_STARTS_NOT},
	{"given * does not stop on *", CLUSTER_STOPS_NOT},
	{"given the stop of * hangs on *", CLUSTER_STOP_HANGS},
	{"when no call for * reaches systemd on *", CLUSTER_BUS_IS_AWAY},
	{"given * is not installed on *", CLUSTER_IS_NOT_INSTALLED},
	{"given * has a new runner on *", CLUSTER_HAS_NEW_RUNNER},
	{"given * has a fixed MAC on *", CLUSTER_HAS_FIXED_MAC},
	{"given * moves only cold from *", CLUSTER_MOVES_COLD},
	{"given * cannot be prepared on *", CLUSTER_PREPARE_FAILS},
	{"given * is prepared slowly on *", CLUSTER_PREPARE_HANGS},
	{"given the calls for * wait on *", CLUSTER_CALLS_WAIT},
	{"given * is forbidden on *", CLUSTER_IS_FORBIDDEN},
	{"given the gate of * is not loaded on *", CLUSTER_RELOADS_NOT},
	{"when no status of * arrives on *", CLUSTER_BUS_STALLS},
	{"given * comes up slowly on *", CLUSTER_IS_OVERLOADED},
	{"when * fails its check on *", CLUSTER_FAILS_CHECK},
	{"given the hypervisor of * is silent on *", CLUSTER_HIDES_STATUS},
	{"given the hypervisor of * confirms no copy on *", CLUSTER_HIDES_COPY},
	{"given a firewall keeps copies of * from *", CLUSTER_DROPS_COPIES},
	{"given copies of * fail on *", CLUSTER_BREAKS_COPIES},
	{"when the disk of * is full on *", CLUSTER_DISK_IS_FULL},
	{"when the guest of * halts on *", CLUSTER_HALTS},
	{"when * hangs on *", CLUSTER_HANGS},
	{"when the check of * is forbidden on *", CLUSTER_FORBIDS_CHECK},
	{"when a start of * is forbidden on *", CLUSTER_FORBIDS_START},
	{"when * is repaired on *", CLUSTER_SOUND},
};

static const struct script_command phrases[] = {
	/* fields of the record, such as cpu 500 */
	{"given host * ...", add_host},
	{"given a node record * without a host", make_node},
	{"given an empty object at *", make_value},
	{"when a client puts * at *", make_text},
	{"when the directory * on * is *", data_dir_change},
	{"when the directory * on * gets a * as * on *", data_dir_copy},
	{"when the storage of * is *", data_storage_set},
	{"when a client puts the template * as ...", inputs_put_template},
	{"when the replica of * is outdated", inputs_outdate},
	{"when the replica of * is current", inputs_confirm},
	{"when a client puts * bytes at *", inputs_put_bytes},
	{"when a client puts version * of the secret * as *", inputs_put_secret},
	{"when the hosts lose the key that has sealed *", files_delete_key},
	{"when the system records on * lag", inputs_lag},
	{"when the system records on * catch up", inputs_catch_up},
	{"given the cluster has version *", inputs_set_cluster_version},
	{"when a client is refused * at *", refuse_text},
	{"when a client may not put * at *", forbid_text},
	{"when a client sets * of * to *", set_field},
	{"when a client deletes *", delete_path},
	{"when a client may not delete *", forbid_deletion},
	{"given the pool * has * * to *", make_pool},
	{"given the VM * runs on * ...", run_vm_on},
	{"given the VM * is to run ...", want_vm},
	{"given * runs on * ...", run_on},
	{"given * is to run ...", want},
	{"given these are never apart: ...", colocation_watch},
	{"given the setting * is *", set_setting},
	{"given the cluster was recovered", recover},
	{"given the unit of * was started by hand on *", start_by_hand},
	{"given an earlier release has started * on *", empty_note},
	{"given * is defined ...", define_stopped},
	{"when an operator forces the start of *", force},
	{"when the member of * restarts", restart_member},
	{"when the member of * restarts without its saved sources", restart_unsaved},
	{"when a recovery clears the owner of *", recover_service},
	{"when the record of * says ...", write_record},
	{"when the node record of * says ...", write_node},
	{"when the member of * has the address *", set_node_address},
	{"when an upgrade begins on *", upgrade_begin},
	{"when the upgrade on * ends", upgrade_end},
	{"when the agentd of * is *", agentd_set_age},
	{"when * is stopped by hand on *", stop_by_hand},
	{"when * is ended with the result * on *", fail_with_result},
	{"when the program of * is replaced on *", upgrade_replace},
	{"when * crashes", crash},
	{"when * crashes on *", crash_on},
	{"when an operator starts *", start},
	{"when an operator stops *", stop},
	{"when an operator asks whether * can run on *", ask},
	{"when an operator migrates * to *", migrate},
	{"when an operator migrates * with its disks to *", migrate_with_disks},
	{"when an operator stops the VM *", stop_vm},
	{"when an operator restarts the VM *", restart_vm},
	{"when an operator defines the VM * with ...", redefine_vm},
	{"when an operator removes the VM *", remove_vm},
	{"when an operator whose clock is slow migrates * to *", migrate_by_slow_clock},
	{"when an operator migrates * with its data to *", copy_data},
	{"when an operator replaces the data of * on *", replace_data},
	{"given hosts assign * ports", ports_narrow},
	{"when other programs have the ports ...", ports_occupy},
	{"when the list of * changes", change_list},
	{"when the drain of * copies data", allow_drain_copies},
	{"when an operator aborts the migration", abort_migration},
	{"when an operator defines the job * with ...", job_define},
	{"when an operator runs the job *", job_run},
	{"when an operator runs the job * with ...", job_run},
	{"when an operator stops the active run of *", job_stop_active},
	{"when an operator stops the queued run of *", job_stop_queued},
	{"when the process of * exits with *", job_exit},
	{"when no member leads for * s", job_lose_leader},
	{"when an operator deploys * with ...", deploy},
	{"when an operator fills the template of * to * bytes", inputs_fill_template},
	{"when an operator rolls * back to *", inputs_roll_back},
	{"when an operator promotes *", promote_canaries},
	{"when all leaders restart", restart_leaders},
	{"when an operator drains *", drain},
	{"when an operator drains * within * s", drain_within},
	{"when an operator undrains *", undrain},
	{"when an operator gives * up", give_up},
	{"when the maintenance of * begins", begin_maintenance},
	{"when the maintenance of * ends", end_maintenance},
	{"when host * has KVM", give_kvm},
	{"when host * has no KVM", take_kvm},
	{"when host * has no KVM, and has not reported that", take_kvm_unreported},
	{"when host * reports the hypervisor * *", report_hypervisor},
	{"given the runner of * may emulate", vmm_allow_emulation},
	{"when host * is cut off", cut},
	{"when host * is back", mend},
	{"when host * loses its carrier", lose_carrier},
	{"when host * gets its carrier", get_carrier},
	{"when host * loses its link", lose_link},
	{"when host * gets its link", get_link},
	{"when host * lacks the program *", remove_program},
	{"when host * gets all programs", install_programs},
	{"when downloads of * on * *", programs_set_download}, /* stall, fail or work */
	{"when host * loses the delivered program *", programs_lose},
	{"when host * cannot write its hold", break_hold},
	{"when host * can write its hold", mend_hold},
	{"when host * is removed from the cluster", remove_host},
	{"when host * joins again", rejoin},
	{"when host * joins again with its old id", rejoin_with_id},
	{"when a backup is saved", save},
	{"when the cluster is restored", restore},
	{"when an operator confirms that the former hosts are off", confirm_former_hosts},
	{"when host * shuts down", shut_down},
	{"when host * boots", boot},
	{"when another member leads", elect},
	{"given services are sharded", shard},
	{"when services are no longer sharded", unshard},
	{"when the replicas on * lag", lag},
	{"when the replicas on * lag except that of *", lag_beside},
	{"when the replicas on * catch up", catch_up},
	{"when the leaders lose sight of each other", blind},
	{"when the leaders see each other again", unblind},
	{"when the records of this moment are kept", keep},
	{"when the member of * restarts with the kept records", restart_behind},
	{"when members with the kept system records lead the services", lead_behind},
	{"when members with all records lead the services", lead_again},
	{"when the cluster is demoted", demote},
	{"when the cluster is promoted", promote},
	{"when the cluster is promoted by *", promote}, /* force */
	/* The first cluster is "feed". The new one needs its hosts. */
	{"when cluster * takes over", switch_over},
	{"when cluster * takes over by force", force_over},
	{"when the old primary reports that it is halted", release},
	{"when * s pass", pass},
	{0},
};

static void act(char **words)
{
	char *args[SCRIPT_WORDS_SIZE];
	size_t i;

	for (i = 0; i < sizeof faults / sizeof faults[0]; i++) {
		if (script_matches(faults[i].pattern, words, args)) {
			cluster_set_fault(args[0], args[1], faults[i].fault);
			return;
		}
	}
	script_dispatch(phrases, words);
}

static void check(char **words, size_t count)
{
	char *args[SCRIPT_WORDS_SIZE];
	struct period period = period_cut(words, count);
	uint64_t until = cluster_now_ns() + period.ns;
	size_t i = 0;

	story.revision = blx__machine_revision(fleet.feed.machine);
	while (i < facts_count && !script_matches(facts[i].words, words, args)) {
		i++;
	}
	if (i == facts_count) {
		script_fail("there is no such fact");
	}
	while (facts[i].is_so(args) == period.is_whole && cluster_now_ns() < until) {
		step();
	}
	if (!facts[i].is_so(args) && args[0] == NULL) {
		script_fail("it is not so");
	}
	if (!facts[i].is_so(args)) {
		json_t *record = record_of("services", args[0]);
		char *text = record != NULL ? json_dumps(record, JSON_COMPACT) : NULL;

		char copies[TEXT_SIZE];

		copies_running(args[0], copies, sizeof copies);
		fprintf(stderr, "It runs as: %s\n", copies);
		record = cluster_migrated(args[0]);
		script_fail("it is not so. The service: %s. Its last migration: %s",
			text != NULL ? text : "none",
			record != NULL ? json_dumps(record, JSON_COMPACT) : "none");
	}
	story.checks++;
}

static void run_line(char **words, size_t count)
{
	if (strcmp(words[0], "then") == 0 && count > 1) {
		check(words + 1, count - 1);
	} else {
		act(words);
	}
}

int main(int argc, char **argv)
{
	bool is_sharded = argc == 3 && strcmp(argv[2], "--sharded") == 0;

	if (argc != 2 + is_sharded) {
		fprintf(stderr, "usage: %s FILE.story [--sharded]\n", argv[0]);
		return 2;
	}
	cluster_init();
	cluster_shard(is_sharded);
	script_run(argv[1], run_line);
	cluster_finish();
	if (story.checks == 0) {
		script_fail("nothing is checked");
	}
	printf("%u checks\n", story.checks);
	return 0;
}
