/* SPDX-License-Identifier: Apache-2.0 */
#include "world.h"

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/time.h"
#include "judge.h"
#include "store/kv/path.h"
#include "store/record/deployment/deployment.h"
#include "workload/leader/decide/copies/copies.h"
#include "workload/leader/decide/deciders.h"

#include <blixard/deployment.h>
#include <jansson.h>

#define NOW_NS    (3600 * BLX__NS_PER_S)
#define TEXT_SIZE 2048

const struct config *config;

static const char *const programs[] = {"", "/v1", "/v2", "/v3", "/crash", "/hang", NULL};
static const char *const states[] = {"Pending", "Complete", "Failed", "Superseded", NULL};
static const char *const waits[] = {"Nothing", "Capacity", "Minimum", "Promotion", "Program", NULL};
static const char *const hosts[] = {"a", "b", "c", NULL};

/* One scene follows all worlds, so no two changes have the same revision. */
static struct blx__scene scene;
static struct blx__waits leader_waits;
static uint64_t revision;

/* ---- the store ------------------------------------------------------------------ */

static void put(struct world *world, const char *dir, const char *name, const char *text)
{
	struct blx__item *item;
	struct blx__key key;

	POST(blx__key_child("a record", dir, name, &key, NULL) == 0);
	item = blx__item_create(key.bytes, key.len, text, strlen(text));
	POST(item != NULL);
	item->create_revision = 1;
	item->mod_revision = ++revision;
	POST(blx__tree_put(&world->tree, item) == 0);
}

static void commit(struct world *world, const struct blx__txn *txn)
{
	struct blx__txn_outcome outcome;
	struct blx__buf result = {0};
	struct blx__buf bytes = {0};

	blx__txn_encode(txn, &bytes);
	POST(blx__txn_apply(&world->tree, bytes.data, bytes.len, ++revision, &outcome, &result) ==
		0);
	POST(outcome.code == 0); /* the transactions of a pass do not defeat each other */
	blx__buf_finish(&result);
	blx__buf_finish(&bytes);
}

static json_t *parse(const struct blx__item *item)
{
	return json_loadb((const char *)blx__item_value(item), item->value_len, 0, NULL);
}

static const char *name_of_copy(int i)
{
	static const char *const names[NUMBERS_MAX] = {"app.1", "app.2", "app.3", "app.4", "app.5",
		"app.6", "app.7", "app.8", "app.9", "app.10", "app.11", "app.12"};

	return names[i];
}

static const struct blx__item *item_of_copy(const struct world *world, int i)
{
	return blx__tree_child(world->tree, ":services", name_of_copy(i));
}

/* ---- the public calls ----------------------------------------------------------- */

/* Their client is a world, and their value an item. */
int __wrap_blx_get_consistent(blx_client *client, const char *path, const blx_read_opts *opts,
	blx_value **ret_value, void *ret_read, blx_error *error);
int __wrap_blx_put_if_absent(blx_client *client, const char *path, const void *value, size_t len,
	const blx_write_opts *opts, uint64_t *ret_revision, blx_error *error);
int __wrap_blx_cas_revision(blx_client *client, const char *path, uint64_t expect_revision,
	const void *value, size_t len, const blx_write_opts *opts, uint64_t *ret_revision,
	blx_error *error);
const void *__wrap_blx_value_data(const struct blx__item *item);
size_t __wrap_blx_value_len(const struct blx__item *item);
uint64_t __wrap_blx_value_revision(const struct blx__item *item);
void __wrap_blx_value_free(blx_value *value);

int __wrap_blx_get_consistent(blx_client *client, const char *path, const blx_read_opts *opts,
	blx_value **ret_value, void *ret_read, blx_error *error)
{
	const struct world *world = (const void *)client;

	PRE(strcmp(path, "/:deployments/app") == 0);

	*ret_value = (void *)(uintptr_t)blx__tree_child(world->tree, ":deployments", "app");
	return *ret_value != NULL ? 0 : blx__error_set(error, BLX_ENOENT, "no record");
}

int __wrap_blx_put_if_absent(blx_client *client, const char *path, const void *value, size_t len,
	const blx_write_opts *opts, uint64_t *ret_revision, blx_error *error)
{
	return __wrap_blx_cas_revision(client, path, 0, value, len, opts, ret_revision, error);
}

/* Nothing comes between the read and the write. */
int __wrap_blx_cas_revision(blx_client *client, const char *path, uint64_t expect_revision,
	const void *value, size_t len, const blx_write_opts *opts, uint64_t *ret_revision,
	blx_error *error)
{
	PRE(strcmp(path, "/:deployments/app") == 0 && strlen(value) == len);

	put((void *)client, ":deployments", "app", value);
	return 0;
}

const void *__wrap_blx_value_data(const struct blx__item *item)
{
	return blx__item_value(item);
}

size_t __wrap_blx_value_len(const struct blx__item *item)
{
	return item->value_len;
}

uint64_t __wrap_blx_value_revision(const struct blx__item *item)
{
	return item->mod_revision;
}

void __wrap_blx_value_free(blx_value *value)
{
}

/* ---- from records to the view --------------------------------------------------- */

/* An absent value is the first name. */
static uint8_t index_of(const char *const *names, const json_t *value)
{
	uint8_t i = 0;

	while (value != NULL && strcmp(names[i], json_string_value(value)) != 0) {
		i++;
		POST(names[i] != NULL);
	}
	return i;
}

static bool says(const json_t *record, const char *field, const char *text)
{
	const char *value = json_string_value(json_object_get(record, field));

	return value != NULL && strcmp(value, text) == 0;
}

static uint8_t program_of(const json_t *service)
{
	return index_of(programs, json_array_get(json_object_get(service, "command"), 0));
}

static uint8_t notes_of(const json_t *version)
{
	unsigned notes = 0;

	for (int i = 0; i < HOSTS; i++) {
		notes |= json_object_get(json_object_get(version, "failed_on"), hosts[i]) ? 1U << i
											  : 0;
	}
	return (uint8_t)notes;
}

static void read_version(struct view *view, const json_t *version)
{
	view->target = program_of(json_object_get(version, "template"));
	view->target_state = index_of(states, json_object_get(version, "state"));
	view->is_promoted = json_is_true(json_object_get(version, "promoted"));
	view->is_revert = says(version, "cause", "Revert");
	view->target_notes = notes_of(version);
	if (view->target_state == COMPLETE) {
		view->earlier = view->complete != view->target ? view->complete : view->earlier;
		view->complete = view->target;
		view->complete_notes = view->target_notes;
		view->is_promoted = false; /* these two no longer matter */
		view->is_revert = false;
	}
}

static void read_record(struct world *world, const struct blx__item *item)
{
	struct view *view = &world->view;
	json_t *record = parse(item);
	const json_t *versions = json_object_get(record, "versions");
	int64_t last = 0;

	view->size = (uint8_t)json_integer_value(json_object_get(record, "copies"));
	view->is_stopped = says(record, "wanted", "Stopped");
	view->is_paused = json_is_true(json_object_get(record, "paused"));
	view->waits_for = index_of(waits, json_object_get(record, "waits_for"));
	view->complete = NO_PROGRAM;
	view->earlier = NO_PROGRAM;
	for (size_t i = 0; i < json_array_size(versions); i++) {
		read_version(view, json_array_get(versions, i));
		last = json_integer_value(json_object_get(json_array_get(versions, i), "version"));
	}
	if (last != world->version) {
		view->target_failed_on = 0;
	}
	world->version = last;
	json_decref(record);
}

/* The last constraint of a copy pins it to its host. */
static void read_copy(struct copy *copy, const struct blx__item *item)
{
	json_t *record = parse(item);
	const json_t *constraints = json_object_get(record, "constraints");
	const json_t *pin = json_array_get(constraints, json_array_size(constraints) - 1);

	copy->run = copy->run != NO_COPY ? copy->run : CREATED;
	copy->host = index_of(hosts, json_array_get(json_object_get(pin, "values"), 0));
	copy->program = program_of(record);
	copy->age = FRESH;
	copy->is_withdrawn = json_is_true(json_object_get(record, "withdrawn"));
	copy->is_to_stop = says(record, "wanted", "Stopped");
	json_decref(record);
}

/* Reads what was written after that revision. */
static void read_changes(struct world *world, uint64_t since)
{
	const struct blx__item *item = blx__tree_child(world->tree, ":deployments", "app");

	if (item->mod_revision > since) {
		read_record(world, item);
	}
	for (int i = 0; i < NUMBERS_MAX; i++) {
		item = item_of_copy(world, i);
		if (item == NULL) {
			world->view.copies[i] = (struct copy){0};
		} else if (item->mod_revision > since) {
			read_copy(&world->view.copies[i], item);
		}
	}
	POST(world->view.copies[NUMBERS_MAX - 1].run == NO_COPY);
}

/* ---- the hosts ------------------------------------------------------------------ */

static void put_node(struct world *world, int host)
{
	bool is_lost = (world->view.lost >> host & 1) != 0;
	char text[TEXT_SIZE];

	(void)snprintf(text, sizeof text,
		"{\"status\":\"%s\",\"health\":\"%s\",\"draining\":%s,\"cpu\":1000,"
		"\"memory\":1000,\"lease\":5000,\"member\":%d}",
		is_lost ? "Failed" : "Active", is_lost ? "Failed" : "Healthy",
		world->view.drained >> host & 1 ? "true" : "false", host + 1);
	put(world, ":nodes", hosts[host], text);
}

/* Takes the fields. */
static void patch_copy(struct world *world, int i, json_t *fields)
{
	json_t *record = parse(item_of_copy(world, i));
	char text[TEXT_SIZE] = "";

	POST(json_object_update_new(record, fields) == 0);
	POST(json_dumpb(record, text, sizeof text, JSON_COMPACT) < sizeof text);
	json_decref(record);
	put(world, ":services", name_of_copy(i), text);
	world->view.copies[i].age = FRESH;
}

static enum run next_run(const struct view *view, const struct copy *copy)
{
	if (copy->run == NO_COPY || (view->lost >> copy->host & 1) != 0) {
		return copy->run;
	}
	if (copy->is_to_stop) {
		return STOPPED;
	}
	if (copy->program == CRASHES || (view->bad >> copy->host & 1) != 0) {
		return copy->run == HAS_FAILED || copy->run == KEEPS_FAILING ? KEEPS_FAILING
									     : HAS_FAILED;
	}
	return copy->program == HANGS || copy->run == CREATED ? STARTING : READY;
}

static void step_hosts(struct world *world)
{
	static const char *const seen[] = {[STARTING] = "Starting",
		[READY] = "Running",
		[HAS_FAILED] = "Failed",
		[KEEPS_FAILING] = "Failed",
		[STOPPED] = "Stopped"};
	static const int failures[STOPPED + 1] = {[HAS_FAILED] = 1, [KEEPS_FAILING] = 3};
	struct view *view = &world->view;

	for (int i = 0; i < NUMBERS_MAX; i++) {
		struct copy *copy = &view->copies[i];
		enum run run = next_run(view, copy);
		const char *node = run == STOPPED ? "" : hosts[copy->host];

		if (run != copy->run) {
			copy->run = (uint8_t)run;
			patch_copy(world, i,
				json_pack("{s:s, s:s, s:s, s:s, s:s, s:i, s:i}", "state", seen[run],
					"seen", seen[run], "node", node, "owner", node, "seen_node",
					hosts[copy->host], "epoch", 1, "failures", failures[run]));
		}
		if (run == KEEPS_FAILING) {
			view->ever_failed_on[copy->program] |= (uint8_t)(1U << copy->host);
		}
	}
}

/* Each host has passed a new version before the leader looks. Stories tell the other cases. */
static void report_preflights(struct world *world)
{
	static struct blx__deployment record;
	const struct blx__item *item = blx__tree_child(world->tree, ":deployments", "app");
	char text[TEXT_SIZE];

	if (world->checked == world->version || config->is_mixed) {
		return;
	}
	world->checked = world->version;
	POST(blx__deployment_decode(blx__item_value(item), item->value_len, &record, NULL) == 0);
	(void)snprintf(text, sizeof text, "{\"units\":[{\"service\":\"app/next\",\"gate\":%lld}]}",
		(long long)blx__deployment_target(&record)->digest);
	blx__deployment_finish(&record);
	for (int i = 0; i < HOSTS; i++) {
		put(world, ":units", hosts[i], text);
	}
}

/* ---- the leader ----------------------------------------------------------------- */

static int64_t kept_ago(const char *node, void *data)
{
	return 0;
}

static void begin_rollout_wait(int64_t elapsed_ns)
{
	const char *name = scene.deployments[0]->name;
	struct blx__deployment record;
	struct blx__leader_wait *wait;
	struct blx__key key;
	const struct blx__item *item;

	POST(blx__key_child("a deployment", BLX__DEPLOYMENTS_DIR, name, &key, NULL) == 0);
	item = blx__tree_get(scene.tree, key.bytes, key.len);
	POST(blx__deployment_decode(blx__item_value(item), item->value_len, &record, NULL) == 0);
	wait = blx__waits_begin(
		&leader_waits, BLX__WAIT_ROLLOUT, name, blx__rollout_cause_of(&record), elapsed_ns);
	POST(wait != NULL);
	wait->progress = UINT64_MAX;
	blx__deployment_finish(&record);
}

/* Gives the scene the times that this world's leader remembers. */
static void look(const struct world *world, bool is_overdue)
{
	static const int64_t ages_s[] = {[FRESH] = 0, [RIPE] = 60, [OVERDUE] = 600};

	leader_waits.now_ns = NOW_NS;
	POST(blx__scene_look(&scene, world->tree, ++revision, NOW_NS, kept_ago, NULL) == 0);
	scene.deployments[0]->notes->rest_ns = 0;
	begin_rollout_wait(is_overdue ? NOW_NS : 0);
	for (int i = 0; i < NUMBERS_MAX; i++) {
		if (world->view.copies[i].run != NO_COPY) {
			const struct blx__scene_service *copy =
				blx__scene_service_of(&scene, name_of_copy(i));

			POST(blx__waits_begin(&leader_waits, BLX__WAIT_COPY, copy->name,
				     copy->revision,
				     ages_s[world->view.copies[i].age] * BLX__NS_PER_S) != NULL);
		}
	}
}

/* Returns the number of transactions that the decider has proposed. */
static size_t decide(struct world *world, enum pass pass)
{
	static struct blx__moves moves;
	struct view *view = &world->view;
	struct view before;
	size_t count;
	uint64_t since;

	for (struct copy *copy = view->copies; copy < view->copies + NUMBERS_MAX; copy++) {
		if (copy->run == KEEPS_FAILING && copy->program == view->target) {
			view->target_failed_on |= (uint8_t)(1U << copy->host);
		}
	}
	before = *view;
	report_preflights(world);
	look(world, pass == AFTER_DEADLINE);
	blx__plan_deployments(&scene, blx__drain_will_leave, &moves);
	count = moves.count;
	since = revision;
	for (size_t i = 0; i < count && (i == 0 || pass != CUT_SHORT); i++) {
		commit(world, &moves.list[i].txn);
	}
	blx__moves_finish(&moves);
	for (struct copy *copy = view->copies; copy < view->copies + NUMBERS_MAX; copy++) {
		copy->age = copy->run != NO_COPY && copy->age == FRESH ? RIPE : copy->age;
	}
	read_changes(world, since);
	judge_pass(&before, view, pass);
	return count;
}

static void fork_world(const struct world *world, struct world *ret_next)
{
	*ret_next = *world;
	(void)blx__tree_ref(ret_next->tree);
}

void world_step(const struct world *world, struct world *ret_next)
{
	struct view *view = &ret_next->view;
	size_t moves;

	fork_world(world, ret_next);
	moves = decide(ret_next, WHOLE);
	step_hosts(ret_next);
	if (memcmp(view, &world->view, sizeof *view) != 0) {
		return;
	}
	for (struct copy *copy = view->copies; copy < view->copies + NUMBERS_MAX; copy++) {
		copy->age = copy->run != NO_COPY && copy->run != READY ? OVERDUE : copy->age;
	}
	moves += decide(ret_next, AFTER_DEADLINE);
	if (memcmp(view, &world->view, sizeof *view) == 0) {
		judge_settled(view, moves);
	}
}

/* ---- events --------------------------------------------------------------------- */

static int set(struct world *world, const char *changes)
{
	return blx_deployment_set((void *)world, "app", changes, 1000, NULL, NULL, NULL);
}

static int set_program(struct world *world, enum program program)
{
	char text[TEXT_SIZE];

	(void)snprintf(text, sizeof text, "{\"command\":[\"%s\"]}", programs[program]);
	return set(world, text);
}

static int scale(struct world *world, int size)
{
	char text[TEXT_SIZE];

	(void)snprintf(text, sizeof text, "{\"copies\":%d}", size);
	return size >= 1 && size <= HOSTS + 1 ? set(world, text) : BLX_ECONFLICT;
}

static int operate(struct world *world, enum event event)
{
	const struct view *view = &world->view;
	blx_client *client = (void *)world;

	switch (event) {
	case DEFINE_GOOD:
		return set_program(world, view->target == V2 ? V3 : V2);
	case DEFINE_CRASHING:
		return set_program(world, CRASHES);
	case DEFINE_HANGING:
		return set_program(world, HANGS);
	case SCALE_UP:
		return scale(world, view->size == EACH_NODE ? HOSTS + 1 : view->size + 1);
	case SCALE_DOWN:
		return scale(world, view->size == EACH_NODE ? HOSTS - 1 : view->size - 1);
	case PAUSE:
		return view->is_paused ? blx_rollout_resume(client, "app", 1000, NULL)
				       : blx_rollout_pause(client, "app", 1000, NULL);
	case STOP:
		return set(world,
			view->is_stopped ? "{\"wanted\":\"Running\"}" : "{\"wanted\":\"Stopped\"}");
	case PROMOTE:
		return blx_rollout_promote(client, "app", 1000, NULL);
	case ROLL_BACK:
		return blx_rollout_rollback(client, "app", 0, 1000, NULL);
	default:
		IMPOSSIBLE("an event of an operator");
	}
}

static void change_host(struct world *world, uint8_t *hosts_so, int host)
{
	*hosts_so ^= (uint8_t)(1U << host);
	put_node(world, host);
}

static void stop_copy(struct world *world, int i)
{
	if (world->view.copies[i].run != NO_COPY && !world->view.copies[i].is_to_stop) {
		patch_copy(world, i, json_pack("{s:s}", "wanted", "Stopped"));
		world->view.copies[i].is_to_stop = true;
	}
}

bool world_after(const struct world *world, enum event event, struct world *ret_next)
{
	struct view *view = &ret_next->view;
	uint64_t since = revision;

	fork_world(world, ret_next);
	if (event >= STOP_COPY) {
		stop_copy(ret_next, (int)event - STOP_COPY);
	} else if (event == NEW_LEADER) {
		(void)decide(ret_next, CUT_SHORT);
		for (int i = 0; i < NUMBERS_MAX; i++) {
			view->copies[i].age = FRESH;
		}
	} else if (event < LOSE_HOST || event >= PROMOTE) {
		int rv = operate(ret_next, event);

		POST(rv == 0 || rv == BLX_ECONFLICT || rv == BLX_ENOENT);
		read_changes(ret_next, since);
	} else if (event >= DRAIN_HOST) {
		change_host(ret_next, &view->drained, (int)event - DRAIN_HOST);
	} else if (event >= BREAK_HOST) {
		change_host(ret_next, &view->bad, (int)event - BREAK_HOST);
	} else {
		change_host(ret_next, &view->lost, (int)event - LOSE_HOST);
	}
	if (memcmp(view, &world->view, sizeof *view) == 0) {
		blx__tree_unref(ret_next->tree);
		return false;
	}
	return true;
}

void world_begin(struct world *ret_world)
{
	json_t *update = json_pack("{s:i, s:i, s:b, s:b, s:i}", "parallel", config->parallel,
		"canaries", config->canaries, "auto_promote", config->auto_promote, "revert",
		!config->halts, "shutdown_delay", config->lingers ? 1000 : 0);
	json_t *definition = json_pack("{s:[s], s:o, s:o}", "command", programs[V1], "copies",
		config->copies == EACH_NODE ? json_string("each-node")
					    : json_integer(config->copies),
		"update", update);
	char text[TEXT_SIZE] = "";

	if (config->min_healthy >= 0) {
		(void)json_object_set_new(update, "min_healthy", json_integer(config->min_healthy));
	}
	if (config->has_ports) {
		(void)json_object_set_new(definition, "ports", json_pack("{s:i}", "http", 80));
	}
	*ret_world = (struct world){0};
	blx__scene_init(&scene, &leader_waits);
	POST(blx__tree_create(&ret_world->tree) == 0);
	for (int i = 0; i < HOSTS; i++) {
		put_node(ret_world, i);
	}
	(void)snprintf(text, sizeof text, "%u",
		config->is_mixed ? BLX__FORMAT_DEPLOYMENTS : (unsigned)blx__format());
	put(ret_world, ":config", "version", text);
	POST(json_dumpb(definition, text, sizeof text, JSON_COMPACT) < sizeof text);
	POST(blx_deployment_define((void *)ret_world, "app", text, 1000, NULL, NULL, NULL) == 0);
	json_decref(definition);
	read_changes(ret_world, 0);
}

void world_end(void)
{
	blx__scene_finish(&scene);
	blx__waits_finish(&leader_waits);
}

/* ---- for people ----------------------------------------------------------------- */

void world_print_event(enum event event, FILE *out)
{
	static const char *const texts[EVENTS] = {"define a good version",
		"define a version that crashes", "define a version that hangs", "scale up",
		"scale down", "pause or resume", "stop or start", [PROMOTE] = "promote",
		"roll back", "a new leader"};
	static const char *const of_hosts[] = {
		"is lost or back", "gets bad or is mended", "is drained or undrained"};

	if (event >= STOP_COPY) {
		fprintf(out, "  * stop %s\n", name_of_copy((int)event - STOP_COPY));
	} else if (texts[event] == NULL) {
		fprintf(out, "  * %s %s\n", hosts[(event - LOSE_HOST) % HOSTS],
			of_hosts[(event - LOSE_HOST) / HOSTS]);
	} else {
		fprintf(out, "  * %s\n", texts[event]);
	}
}

void world_print(const struct view *view, FILE *out)
{
	static const char *const runs[] = {
		"", "created", "starting", "ready", "failed", "failing", "stopped"};

	fprintf(out, "    %d of %s, %s, waits for %s:", view->size, programs[view->target],
		states[view->target_state], waits[view->waits_for]);
	for (int i = 0; i < NUMBERS_MAX; i++) {
		const struct copy *copy = &view->copies[i];

		if (copy->run != NO_COPY) {
			fprintf(out, " %d=%s%s %s%s", i + 1, hosts[copy->host],
				programs[copy->program], runs[copy->run],
				copy->is_withdrawn || copy->is_to_stop ? " (ends)" : "");
		}
	}
	fputc('\n', out);
}
