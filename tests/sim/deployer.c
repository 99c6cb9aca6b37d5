/* SPDX-License-Identifier: Apache-2.0 */
#include "deployer.h"

#include "address.h"
#include "core/base/mem.h"
#include "meddler.h"
#include "operators.h"
#include "secrets.h"
#include "store/machine/machine.h"
#include "store/record/deployment/copy.h"
#include "store/record/deployment/deployment.h"
#include "store/record/service/ready.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* These count from the first unit of the deployment. */
#define GOOD_UNIT 0
#define BAD_UNIT  3

/* The priorities of the two last templates tell them from all earlier ones. */
#define GOOD_MARK      1
#define BAD_MARK       2

#define HEALTHY_FOR_MS 100

#define ADDRESS        "10.0.0.70/24"
#define OTHER_ADDRESS  "10.0.0.71/24"

static const char key[] = BLX__DEPLOYMENTS_DIR "\0" SIM_DEPLOYMENT;
#define KEY_LEN (sizeof key - 1)

void sim_deployer_begin(struct sim_deployer *deployer, struct sim_cluster *cluster)
{
	const struct sim_plan *plan = cluster->plan;

	*deployer = (struct sim_deployer){
		.cluster = cluster, .first_unit = plan->site ? SIM_COPY_UNITS : 0};
	if (plan->site && plan->seed % 3 == 0) {
		cluster->copies.failing_on[deployer->first_unit + BAD_UNIT] = ~0U;
	} else if (plan->copies) {
		cluster->copies.broken = 1U << (deployer->first_unit + BAD_UNIT);
	}
}

/* ---- the record ----------------------------------------------------------------- */

uint64_t sim_deployment_read(const struct sim_member *member, struct blx__deployment *ret_record)
{
	struct blx__image *image = sim_catalog_pin(member);
	const struct blx__item *item =
		blx__tree_get(blx__image_tree(image), (const uint8_t *)key, KEY_LEN);
	uint64_t revision = item != NULL ? item->mod_revision : 0;

	memset(ret_record, 0, sizeof *ret_record);
	if (item != NULL && blx__deployment_decode(blx__item_value(item), item->value_len,
				    ret_record, NULL) != 0) {
		sim_fail(member->cluster->world, "the record of the deployment is invalid");
		revision = 0;
	}
	blx__image_unref(image);
	return revision;
}

/* The functions below add fields to a definition, or to its changes. */
static void add_template(
	const struct sim_deployer *deployer, json_t *fields, unsigned number, int mark)
{
	const struct sim_plan *plan = deployer->cluster->plan;
	unsigned unit = deployer->first_unit + number;

	(void)json_object_set_new(fields, "unit", json_sprintf("u%u.service", unit));
	(void)json_object_set_new(fields, "stop_timeout", json_integer(100));
	(void)json_object_set_new(fields, "failures_max", json_integer(2));
	(void)json_object_set_new(fields, "priority", json_integer(mark));
	(void)json_object_set_new(fields, "command",
		sim_unit_is_transient(unit) ? json_pack("[o]", json_sprintf("/bin/u%u", unit))
					    : json_array());
	if (plan->has_programs) {
		struct blx__program program = sim_program_of(unit, 0);

		(void)json_object_set_new(fields, "program",
			sim_unit_is_transient(unit) ? json_pack("{s:s}", "sha256", program.sha256)
						    : json_null());
	}
	if (plan->checks) {
		(void)json_object_set_new(fields, "check",
			json_pack("{s:[s], s:i, s:i, s:i, s:i}", "command", "/bin/probe", "every",
				400, "fall", 2, "grace", 1000, "restart_after", 500));
	}
	if (plan->has_vip) {
		(void)json_object_set_new(
			fields, "address", json_string(number == 2 ? OTHER_ADDRESS : ADDRESS));
	}
	if (plan->site && mark == 0) {
		(void)json_object_set_new(
			fields, "secrets", json_pack("{s:s}", "password", SIM_SECRET));
	}
}

/* min_healthy -1: the default. */
static void add_update(json_t *fields, int parallel, int min_healthy, int canaries, int deadline_ms)
{
	(void)json_object_set_new(fields, "update",
		json_pack("{s:i, s:o, s:i, s:b, s:i, s:i, s:i}", "parallel", parallel,
			"min_healthy", min_healthy >= 0 ? json_integer(min_healthy) : json_null(),
			"canaries", canaries, "auto_promote", true, "healthy_for", HEALTHY_FOR_MS,
			"deadline", deadline_ms, "shutdown_delay", 20));
}

/* copies 0: one on each node. */
static void add_copies(json_t *fields, unsigned copies)
{
	(void)json_object_set_new(fields, "copies",
		copies > 0 ? json_integer(copies) : json_string(BLX__DEPLOYMENT_EACH_NODE));
}

/* Takes the fields. */
static bool call_with(struct sim_call *call, enum sim_verb verb, json_t *fields)
{
	BLX__CLEANUP_FREE char *text = json_dumps(fields, JSON_COMPACT);

	json_decref(fields);
	return sim_call_with_json(call, verb, SIM_DEPLOYMENT, "%s", text);
}

/* ---- the operators -------------------------------------------------------------- */

static bool define(const struct sim_deployer *deployer, struct sim_call *call)
{
	json_t *fields = json_object();

	add_copies(fields, 3);
	add_update(fields, 1, -1, 0, 5000);
	add_template(deployer, fields, GOOD_UNIT, 0);
	return call_with(call, SIM_DEPLOYMENT_DEFINE, fields);
}

static bool change(const struct sim_deployer *deployer, struct blx__rng *rng, struct sim_call *call)
{
	static const enum sim_verb steering[] = {SIM_ROLLOUT_PAUSE, SIM_ROLLOUT_RESUME,
		SIM_ROLLOUT_RESUME, SIM_ROLLOUT_PROMOTE, SIM_ROLLOUT_RESTART, SIM_ROLLOUT_ROLLBACK};
	int number = (int)blx__rng_below(rng, deployer->cluster->count + 1);
	uint64_t choice = blx__rng_below(rng, 7);
	json_t *fields;

	if (choice < 2) {
		return sim_call_on(call,
			steering[blx__rng_below(rng, sizeof steering / sizeof steering[0])],
			SIM_DEPLOYMENT);
	}
	fields = json_object();
	if (choice == 2) {
		add_copies(fields, (unsigned)number);
	} else if (choice == 3) {
		add_update(fields, 1 + number % 2, number - 1, (int)blx__rng_below(rng, 2), 5000);
	} else {
		add_template(deployer, fields, (unsigned)blx__rng_below(rng, SIM_SERVICES), 0);
	}
	return call_with(call, SIM_DEPLOYMENT_SET, fields);
}

bool sim_deployer_choose(struct sim_deployer *deployer, struct blx__rng *rng,
	const struct sim_member *member, struct sim_call *call)
{
	struct blx__deployment record;
	char node[2] = {(char)('A' + blx__rng_below(rng, deployer->cluster->count)), '\0'};
	uint64_t revision;

	/* Copies need some seconds between two changes to get healthy. */
	if (deployer->ready != 0 && !sim_chance(rng, 100)) {
		return false;
	}
	if (sim_chance(rng, 250)) {
		return sim_change_node(rng, member, node, call);
	}
	revision = sim_deployment_read(member, &record);
	blx__deployment_finish(&record);
	if (revision == 0) {
		return define(deployer, call);
	}
	return (deployer->ready != 0 || sim_chance(rng, 100)) && change(deployer, rng, call);
}

bool sim_deployer_scale(const struct sim_member *member, unsigned copies, struct sim_call *call)
{
	struct blx__deployment record;
	uint64_t revision = sim_deployment_read(member, &record);
	bool is_due = revision != 0 && copies != (record.is_on_each_node ? 0 : record.copies);
	json_t *fields;

	blx__deployment_finish(&record);
	if (!is_due) {
		return false;
	}
	fields = json_object();
	add_copies(fields, copies);
	return call_with(call, SIM_DEPLOYMENT_SET, fields);
}

static int mark_of(const struct blx__version *version)
{
	return (int)json_integer_value(json_object_get(version->template, "priority"));
}

bool sim_deployer_conclude(
	struct sim_deployer *deployer, const struct sim_member *member, struct sim_call *call)
{
	struct blx__deployment record;
	uint64_t revision = sim_deployment_read(member, &record);
	bool is_paused = json_is_true(json_object_get(record.root, "paused"));
	bool is_first = deployer->good == 0;
	bool is_due = is_first ||
		      (deployer->bad == 0 && revision != 0 &&
			      blx__deployment_target(&record)->version == deployer->good &&
			      blx__deployment_target(&record)->state == BLX__VERSION_COMPLETE);
	json_t *fields;

	blx__deployment_finish(&record);
	if (!is_due) {
		return is_paused && sim_call_on(call, SIM_ROLLOUT_RESUME, SIM_DEPLOYMENT);
	}
	fields = json_object();
	add_copies(fields, 0);
	/* Failures and backoffs may be left from the time of the faults. */
	add_update(fields, 2, is_first ? 0 : -1, 0, 60000);
	add_template(
		deployer, fields, is_first ? GOOD_UNIT : BAD_UNIT, is_first ? GOOD_MARK : BAD_MARK);
	return call_with(call, SIM_DEPLOYMENT_DEFINE, fields);
}

/* ---- the judges ----------------------------------------------------------------- */

static void judge_versions(
	const struct sim_deployer *deployer, const struct blx__deployment *record)
{
	bool has_complete = false;

	for (size_t i = 0; i < record->versions_count; i++) {
		const struct blx__version *version = &record->versions[i];
		const char *unit = json_string_value(json_object_get(version->template, "unit"));
		bool is_bad = (unsigned)sim_unit_number(unit) == deployer->first_unit + BAD_UNIT;

		if (is_bad && version->state == BLX__VERSION_COMPLETE) {
			sim_fail(deployer->cluster->world, "the bad version %d counts as complete",
				(int)version->version);
		}
		if (is_bad && version->state == BLX__VERSION_FAILED && has_complete &&
			i + 1 == record->versions_count) {
			sim_fail(deployer->cluster->world,
				"the bad version %d has failed, and is not reverted",
				(int)version->version);
		}
		has_complete = has_complete || version->state == BLX__VERSION_COMPLETE;
	}
}

static void see_record(struct sim_deployer *deployer, const struct blx__item *item)
{
	struct blx__deployment record;
	const struct blx__version *target;
	int64_t least;

	sim_tell(deployer->cluster->world, NULL, "  app: %.*s", (int)item->value_len,
		(const char *)blx__item_value(item));
	if (blx__deployment_decode(blx__item_value(item), item->value_len, &record, NULL) != 0) {
		return;
	}
	target = blx__deployment_target(&record);
	least = record.update.min_healthy >= 0 ? record.update.min_healthy
					       : record.copies - record.update.parallel;
	/* With a copy on each node, only the leader knows how many there should be. */
	deployer->promise = record.is_on_each_node  ? record.update.min_healthy
			    : least < record.copies ? least
						    : record.copies;
	judge_versions(deployer, &record);
	if (target->cause == BLX__CAUSE_DEFINE && mark_of(target) != 0) {
		*(mark_of(target) == GOOD_MARK ? &deployer->good : &deployer->bad) =
			target->version;
	}
	blx__deployment_finish(&record);
}

/* The leader's clock may be fast. */
static int count_healthy(const struct sim_deployer *deployer)
{
	int count = 0;

	for (unsigned i = 0; i < 64; i++) {
		count += (deployer->ready >> i & 1) != 0 &&
			 deployer->cluster->world->now_ns - deployer->ready_ns[i] >=
				 HEALTHY_FOR_MS * SIM_MS * 3 / 4;
	}
	return count;
}

/* Only a withdrawal that the leader has chosen leaves the copy wanted. The changes of several
 * groups have no order, so with sharded services the stories of tests/plan judge that. */
static void see_copy(struct sim_deployer *deployer, const char *name, const struct blx__item *item)
{
	struct blx__service *copy = calloc(1, sizeof *copy);
	uint64_t bit = UINT64_C(1) << blx__copy_number(name) % 64;
	bool was_ready = (deployer->ready & bit) != 0;

	if (item != NULL) {
		(void)blx__record_decode(blx__record_of(BLX_RECORD_SERVICE), blx__item_value(item),
			item->value_len, copy, NULL);
	}
	deployer->ready =
		blx__service_is_ready(copy) ? deployer->ready | bit : deployer->ready & ~bit;
	if (!was_ready) {
		deployer->ready_ns[blx__copy_number(name) % 64] = deployer->cluster->world->now_ns;
	}
	if (was_ready && copy->withdrawn && copy->wanted == BLX_SERVICE_RUNNING &&
		!deployer->cluster->plan->has_sharded_services &&
		count_healthy(deployer) < deployer->promise) {
		sim_fail(deployer->cluster->world,
			"the withdrawal of %s leaves %d healthy copies, fewer than the minimum of "
			"%d",
			name, count_healthy(deployer), (int)deployer->promise);
	}
	free(copy);
}

void sim_deployer_see(struct sim_deployer *deployer, const struct blx__change *change)
{
	static const char copies[] = ":services\0app.";
	const struct blx__item *item =
		change->new_item != NULL ? change->new_item : change->old_item;
	size_t at = sizeof ":services";
	char name[BLX_NAME_SIZE];

	if (blx__item_begins(item, key, KEY_LEN)) {
		see_record(deployer, item);
	} else if (blx__item_begins(item, copies, sizeof copies - 1) &&
		   isdigit(blx__item_key(item)[sizeof copies - 1])) {
		(void)snprintf(name, sizeof name, "%.*s", (int)(item->key_len - at),
			(const char *)blx__item_key(item) + at);
		see_copy(deployer, name, change->new_item);
	}
}

static bool runs_everywhere(
	const struct sim_member *leader, unsigned first, char *ret_why, size_t size)
{
	for (unsigned i = 0; i < leader->cluster->count; i++) {
		const struct sim_member *host = &leader->cluster->members[i];

		for (unsigned unit = 0;
			sim_host_can_run(host, leader, first) && unit < SIM_SERVICES; unit++) {
			if (host->manager.list[first + unit].has_process != (unit == GOOD_UNIT)) {
				(void)snprintf(ret_why, size, "u%u %s on %s", first + unit,
					unit == GOOD_UNIT ? "does not run" : "still runs",
					host->name);
				return false;
			}
		}
	}
	return true;
}

static bool has_address(const struct sim_member *leader, unsigned first, char *ret_why, size_t size)
{
	bool is_due = false;

	for (unsigned i = 0; leader->cluster->plan->has_vip && i < leader->cluster->count; i++) {
		const struct sim_member *host = &leader->cluster->members[i];

		if (host->manager.list[first + GOOD_UNIT].has_process &&
			strcmp(sim_address_of(&host->manager.list[SIM_VIP_UNIT]), ADDRESS) == 0) {
			return true;
		}
		is_due = is_due || (sim_host_can_run(host, leader, first) &&
					   sim_host_can_run(host, leader, SIM_VIP_UNIT));
	}
	(void)snprintf(ret_why, size, "no host with a copy has the address of the deployment");
	return !is_due;
}

bool sim_deployer_done(
	struct sim_deployer *deployer, const struct sim_member *leader, char *ret_why, size_t size)
{
	struct blx__deployment record;
	bool is_reverted = false;

	if (sim_deployment_read(leader, &record) != 0 && deployer->bad != 0) {
		const struct blx__version *target = blx__deployment_target(&record);

		is_reverted = target->version == deployer->bad + 1 &&
			      target->from == deployer->good &&
			      target->state == BLX__VERSION_COMPLETE;
	}
	(void)snprintf(ret_why, size, "%s: %.150s",
		deployer->bad != 0 ? "the bad version is not reverted"
				   : "the good version is not complete",
		record.detail);
	blx__deployment_finish(&record);
	return is_reverted && runs_everywhere(leader, deployer->first_unit, ret_why, size) &&
	       has_address(leader, deployer->first_unit, ret_why, size);
}
