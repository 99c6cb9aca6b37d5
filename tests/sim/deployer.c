/* SPDX-License-Identifier: Apache-2.0 */
#include "deployer.h"

#include "core/base/mem.h"
#include "meddler.h"
#include "operators.h"
#include "secrets.h"
#include "store/machine/machine.h"
#include "store/record/deployment/copy.h"
#include "store/record/deployment/deployment.h"
#include "store/record/service/ready.h"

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

static void put_record(json_t *root, uint64_t revision, struct blx__txn *txn)
{
	char *text = blx__deployment_encode(root);
	struct blx__txn_line line = {.kind = BLX__TXN_IF_REVISION,
		.key = (const uint8_t *)key,
		.key_len = KEY_LEN,
		.revision = revision};

	(void)blx__txn_add(txn, &line);
	line.kind = BLX__TXN_PUT;
	line.revision = 0;
	line.value = (const uint8_t *)text;
	line.value_len = strlen(text);
	(void)blx__txn_add(txn, &line);
	blx__free(text);
}

static void add_version(
	const struct sim_deployer *deployer, json_t *root, unsigned number, int mark)
{
	unsigned unit = deployer->first_unit + number;
	json_t *template =
		json_pack("{s:o, s:i, s:i, s:i}", "unit", json_sprintf("u%u.service", unit),
			"stop_timeout", 100, "failures_max", 2, "priority", mark);

	if (sim_unit_is_transient(unit)) {
		(void)json_object_set_new(
			template, "command", json_pack("[o]", json_sprintf("/bin/u%u", unit)));
	}
	if (deployer->cluster->plan->checks) {
		(void)json_object_set_new(template, "check",
			json_pack("{s:[s], s:i, s:i, s:i, s:i}", "command", "/bin/probe", "every",
				400, "fall", 2, "grace", 1000, "restart_after", 500));
	}
	if (deployer->cluster->plan->site && mark == 0) {
		(void)json_object_set_new(
			template, "secrets", json_pack("{s:s}", "password", SIM_SECRET));
	}
	(void)blx__deployment_add_version(root, &(struct blx__version){.template = template});
	json_decref(template);
}

static void set_update(json_t *root, int parallel, int min_healthy, int canaries, int deadline_ms)
{
	(void)json_object_set_new(root, "update",
		json_pack("{s:i, s:i, s:i, s:b, s:i, s:i, s:i}", "parallel", parallel,
			"min_healthy", min_healthy, "canaries", canaries, "auto_promote", true,
			"healthy_for", HEALTHY_FOR_MS, "deadline", deadline_ms, "shutdown_delay",
			20));
}

static json_t *root_create(const struct sim_deployer *deployer)
{
	json_t *root = json_pack("{s:i, s:s}", "copies", 3, "wanted", "Running");

	set_update(root, 1, -1, 0, 5000);
	add_version(deployer, root, GOOD_UNIT, 0);
	return root;
}

/* ---- the operators -------------------------------------------------------------- */

static void change_record(const struct sim_deployer *deployer, struct blx__rng *rng, json_t *root)
{
	int number = (int)blx__rng_below(rng, deployer->cluster->count + 1);

	switch (blx__rng_below(rng, 6)) {
	case 0:
		(void)json_object_set_new(root, "copies",
			number > 0 ? json_integer(number) : json_string(BLX__DEPLOYMENT_EACH_NODE));
		break;
	case 1:
		set_update(root, 1 + number % 2, number - 1, (int)blx__rng_below(rng, 2), 5000);
		break;
	case 2:
		(void)json_object_set_new(root, "paused", json_boolean(number == 0));
		break;
	default:
		add_version(deployer, root, (unsigned)blx__rng_below(rng, SIM_SERVICES), 0);
		break;
	}
}

bool sim_deployer_choose(struct sim_deployer *deployer, struct blx__rng *rng,
	const struct sim_member *member, struct blx__txn *txn)
{
	struct blx__deployment record;
	char node[2] = {(char)('A' + blx__rng_below(rng, deployer->cluster->count)), '\0'};
	uint64_t revision;

	if (!deployer->has_timing) {
		sim_put_timing(rng, deployer->cluster->plan, txn);
		return true;
	}
	/* Copies need some seconds between two changes to get healthy. */
	if (deployer->ready != 0 && !sim_chance(rng, 100)) {
		return false;
	}
	if (sim_chance(rng, 250)) {
		return sim_change_node(rng, member, node, txn);
	}
	revision = sim_deployment_read(member, &record);
	if (revision == 0) {
		record.root = root_create(deployer);
	} else if (deployer->ready != 0 || sim_chance(rng, 100)) {
		change_record(deployer, rng, record.root);
	} else {
		blx__deployment_finish(&record);
		return false;
	}
	put_record(record.root, revision, txn);
	blx__deployment_finish(&record);
	return true;
}

bool sim_deployer_scale(const struct sim_member *member, unsigned copies, struct blx__txn *txn)
{
	struct blx__deployment record;
	uint64_t revision = sim_deployment_read(member, &record);
	bool is_due = revision != 0 && copies != (record.is_on_each_node ? 0 : record.copies);

	if (is_due) {
		(void)json_object_set_new(record.root, "copies",
			copies > 0 ? json_integer(copies) : json_string(BLX__DEPLOYMENT_EACH_NODE));
		put_record(record.root, revision, txn);
	}
	blx__deployment_finish(&record);
	return is_due;
}

static int mark_of(const struct blx__version *version)
{
	return (int)json_integer_value(json_object_get(version->template, "priority"));
}

bool sim_deployer_conclude(
	struct sim_deployer *deployer, const struct sim_member *member, struct blx__txn *txn)
{
	struct blx__deployment record;
	uint64_t revision = sim_deployment_read(member, &record);
	bool is_first = deployer->good == 0;
	bool is_due = is_first ||
		      (deployer->bad == 0 && revision != 0 &&
			      blx__deployment_target(&record)->version == deployer->good &&
			      blx__deployment_target(&record)->state == BLX__VERSION_COMPLETE);

	if (is_due) {
		record.root = revision != 0 ? record.root : root_create(deployer);
		(void)json_object_set_new(
			record.root, "copies", json_string(BLX__DEPLOYMENT_EACH_NODE));
		(void)json_object_del(record.root, "paused");
		/* Failures and backoffs may be left from the time of the faults. */
		set_update(record.root, 2, is_first ? 0 : -1, 0, 60000);
		add_version(deployer, record.root, is_first ? GOOD_UNIT : BAD_UNIT,
			is_first ? GOOD_MARK : BAD_MARK);
		put_record(record.root, revision, txn);
	}
	blx__deployment_finish(&record);
	return is_due;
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
	static const char lease[] = ":config\0host.lease";
	const struct blx__item *item =
		change->new_item != NULL ? change->new_item : change->old_item;
	size_t at = sizeof ":services";
	char name[BLX_NAME_SIZE];

	if (blx__item_begins(item, key, KEY_LEN)) {
		see_record(deployer, item);
	} else if (blx__item_begins(item, copies, sizeof copies - 1)) {
		(void)snprintf(name, sizeof name, "%.*s", (int)(item->key_len - at),
			(const char *)blx__item_key(item) + at);
		see_copy(deployer, name, change->new_item);
	} else if (blx__item_begins(item, lease, sizeof lease - 1)) {
		deployer->has_timing = true;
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
	return is_reverted && runs_everywhere(leader, deployer->first_unit, ret_why, size);
}
