/* SPDX-License-Identifier: Apache-2.0 */
#include "sim/testing/lab.h"

#include "cluster/member/impl.h"
#include "systemd/member/module.h"
#include "cluster/offline/found.h"
#include "core/base/assert.h"

#define DATA_DIR "/blixard"

/* A member fills each segment with zeros first, so small ones make a fast start. */
#define SEGMENT_BYTES           65536

#define HEARTBEATS_PER_ELECTION 5
#define LATENCY_NS              (50 * SIM_US)
#define GIVE_UP_NS              (2 * SIM_S)

/* The time that a member has for its stop, by its own clock. */
#define SHUT_MS 1000

/* The first leader is elected long before this number of election timeouts. */
#define FOUND_ELECTIONS 100

/* ---- one member ---- */

static void on_change(void *data)
{
	struct blx__lab_member *member = data;

	member->is_changed = true;
}

static void on_after(struct sim_env *env, void *data)
{
	struct blx__lab_member *member = data;
	blx_error why = BLX_ERROR_INIT;
	struct blx__node_view view;

	if (!member->is_changed || member->node == NULL) {
		return;
	}
	member->is_changed = false;
	blx__node_view(member->node, &view);
	if (view.is_leader != member->leads) {
		sim_tell(env->world, member->name, view.is_leader ? "leads" : "no longer leads");
		member->leads = view.is_leader;
	}
	if (!member->is_failed && blx__node_failed(member->node, &why) != 0) {
		sim_tell(env->world, member->name, "stops by itself: %s", why.message);
		member->is_failed = true;
	}
}

static void on_shut(void *data)
{
	struct blx__lab_member *member = data;

	member->is_shut = true;
}

static void shut(void *data)
{
	struct blx__lab_member *member = data;

	member->is_closing = true;
	blx__node_shut(member->node, SHUT_MS, on_shut, member);
}

void blx__lab_shut(struct blx__lab_member *member)
{
	if (member->node != NULL && !member->is_shutting) {
		member->is_shutting = true;
		sim_env_enter(&member->env, false);
		blx__node_hand_over(member->node, shut, member);
		sim_env_leave(&member->env);
	}
}

/*
 * A process that ends loses its memory, but this one shares the allocator with the program. So the
 * member is cut off from disk and network first, and then stops in good order, unseen and in no
 * time.
 */
static void unwind(struct blx__lab_member *member, enum sim_end how)
{
	struct sim_env *env = &member->env;
	struct blx__node *node = member->node;

	if (member->is_shut && blx__node_left(node, NULL) == 0) { /* as blx_node_free() does */
		sim_env_enter(env, true);
		blx__node_release_program(node);
		sim_env_leave(env);
	}
	sim_env_sever(env, how);
	if (!member->is_closing) {
		sim_env_enter(env, false);
		shut(member);
		sim_env_leave(env);
	}
	member->node = NULL;
	while (!member->is_shut && sim_env_turn(env)) {
	}
	if (!member->is_shut || blx__node_left(node, NULL) != 0) {
		sim_fail(env->world, "%s does not free its memory", member->name);
		return;
	}
	sim_env_enter(env, true);
	blx__node_free(node);
	sim_env_leave(env);
}

void blx__lab_end(struct blx__lab *lab, unsigned index, enum sim_end how)
{
	struct blx__lab_member *member = &lab->members[index];

	PRE(index < lab->count);

	if (member->node != NULL) {
		unwind(member, how);
	} else if (how == SIM_END_KILL) {
		return; /* a host without power stays so */
	}
	sim_env_end(&member->env, how);
	member->leads = false;
	member->is_failed = false;
	member->is_shutting = false;
	member->is_closing = false;
	member->is_shut = false;
}

/* A run must not depend on the resources of this machine. */
static int add_driver(const struct blx__lab *lab, struct blx__node *node,
	const blx_driver_opts *opts, blx_error *error)
{
	static const struct blx__host host = {.cpu = 8000, .memory = 16384};
	struct blx__migration_module *migration = blx__migration_add(node);
	int rv;

	if (migration == NULL || (migration->overseer.host == NULL &&
					 blx__overseer_host(&migration->overseer, &host) != 0)) {
		return blx__error_set(error, BLX_ENOMEM, "add a driver: out of memory");
	}
	migration->steward.boot.kernel = sim_env_boot_id(sim_env_current());
	rv = blx__steward_add_driver(&migration->steward, opts, error);
	if (rv == 0) {
		migration->steward.workloads->polls_reports = !lab->is_virtual;
	}
	return rv;
}

int blx__lab_add_driver(
	struct blx__lab *lab, unsigned index, const blx_driver_opts *opts, blx_error *error)
{
	struct blx__lab_member *member = &lab->members[index];
	int rv;

	if (member->node == NULL || member->is_shutting) {
		return blx__error_set(
			error, BLX_ECONNECT, "add a driver: %s does not run", member->name);
	}
	sim_env_enter(&member->env, true);
	rv = add_driver(lab, member->node, opts, error);
	sim_env_leave(&member->env);
	if (rv == 0) {
		struct blx__workload_driver *driver = &member->drivers[member->drivers_count++];

		(void)snprintf(driver->name, sizeof driver->name, "%s", opts->name);
		driver->opts = *opts;
		driver->opts.name = driver->name;
	}
	return rv;
}

int blx__lab_start(struct blx__lab *lab, unsigned index, blx_error *error)
{
	struct blx__lab_member *member = &lab->members[index];
	struct blx__node_opts opts = {.env = &member->env.env,
		.data_dir = DATA_DIR,
		.socket_path = member->socket,
		.insecure_transport = true,
		.election_timeout_ms = lab->election_ms,
		.heartbeat_ms = lab->election_ms / HEARTBEATS_PER_ELECTION,
		.segment_bytes = lab->segment_bytes != 0 ? lab->segment_bytes : SEGMENT_BYTES,
		.on_change = on_change,
		.data = member};
	int rv;

	PRE(member->node == NULL);

	sim_host_up(&member->env.host);
	sim_env_enter(&member->env, true);
	rv = blx__node_open(&opts, &member->node, error);
	if (rv == 0 && blx__service_add(member->node) == NULL) {
		rv = blx__error_set(error, BLX_ENOMEM, "start a member: out of memory");
	}
	for (size_t i = 0; rv == 0 && i < member->drivers_count; i++) {
		rv = add_driver(lab, member->node, &member->drivers[i].opts, error);
	}
	if (rv == 0) {
		rv = blx__node_begin(member->node, error);
	}
	sim_env_leave(&member->env);
	if (rv != 0) {
		blx__lab_end(lab, index, SIM_END_KILL);
	}
	return rv;
}

void blx__lab_pause(struct sim_env *env, uint64_t for_ns)
{
	if (env->world->now_ns + for_ns > env->paused_until_ns) {
		sim_env_pause(env, for_ns);
	}
}

/* ---- links and leaders ---- */

void blx__lab_cut(struct blx__lab *lab, unsigned host, unsigned other, bool is_cut)
{
	sim_net_cut(&lab->net, host, other, is_cut);
	sim_net_cut(&lab->net, other, host, is_cut);
}

void blx__lab_isolate(struct blx__lab *lab, unsigned host, bool is_cut)
{
	for (unsigned i = 0; i < lab->count; i++) {
		if (i != host) {
			blx__lab_cut(lab, host, i, is_cut);
		}
	}
}

/* Founders have their ids in the order of their names. */
static uint64_t id_of(unsigned index)
{
	return index + 1;
}

/* A leader follows itself. */
static bool follows(struct blx__lab *lab, unsigned index, unsigned leader)
{
	struct blx__lab_member *member = &lab->members[index];
	struct blx__node_view view;

	if (member->node == NULL || sim_env_paused(&member->env) ||
		lab->net.links[leader][index].cut) {
		return false;
	}
	blx__node_view(member->node, &view);
	return !view.is_failed && view.leader_id == id_of(leader);
}

static bool has_majority(struct blx__lab *lab, unsigned leader)
{
	const struct blx__members *members = blx__group_members(lab->members[leader].node->group);
	unsigned voters = 0;
	unsigned followers = 0;

	for (unsigned i = 0; i < lab->count; i++) {
		const struct blx__member *listed = blx__members_find(members, id_of(i));

		if (listed != NULL && listed->role == BLX__VOTER) {
			voters++;
			followers += follows(lab, i, leader);
		}
	}
	return 2 * followers > voters;
}

bool blx__lab_leader(struct blx__lab *lab, unsigned *ret_index)
{
	for (unsigned i = 0; i < lab->count; i++) {
		if (follows(lab, i, i) && has_majority(lab, i)) {
			*ret_index = i;
			return true;
		}
	}
	return false;
}

/* ---- the whole ---- */

static bool is_ready(struct blx__lab *lab)
{
	unsigned leader;

	if (!blx__lab_leader(lab, &leader)) {
		return false;
	}
	for (unsigned i = 0; i < lab->count; i++) {
		if (!follows(lab, i, leader)) {
			return false;
		}
	}
	return true;
}

static int found_member(struct blx__lab *lab, struct blx__lab_member *member, blx_error *error)
{
	struct blx__founder founders[BLX_TESTCLUSTER_MEMBERS_MAX];
	struct blx__found_opts opts = {.env = &member->env.env,
		.dir = DATA_DIR,
		.cluster = "test",
		.name = member->name,
		.founders = founders,
		.count = lab->count,
		.salt = lab->world.seed};
	int rv;

	for (unsigned i = 0; i < lab->count; i++) {
		founders[i] = (struct blx__founder){
			.name = lab->members[i].name, .address = lab->members[i].address};
	}
	sim_env_enter(&member->env, true);
	rv = blx__found(&opts, error);
	sim_env_leave(&member->env);
	return rv;
}

int blx__lab_found(struct blx__lab *lab, blx_error *error)
{
	uint64_t until_ns = FOUND_ELECTIONS * SIM_MS * lab->election_ms;

	for (unsigned i = 0; i < lab->count; i++) {
		int rv = found_member(lab, &lab->members[i], error);

		if (rv == 0) {
			rv = blx__lab_start(lab, i, error);
		}
		if (rv != 0) {
			return rv;
		}
	}
	while (!is_ready(lab)) {
		if (!sim_world_step(&lab->world, until_ns)) {
			return blx__error_set(error, BLX_ENOQUORUM,
				"create a test cluster: the members elect no leader");
		}
	}
	return 0;
}

void blx__lab_set_wall(struct blx__lab *lab, int64_t wall_ms)
{
	for (unsigned i = 0; i < lab->count; i++) {
		struct sim_env *env = &lab->members[i].env;

		env->wall_offset_ms += wall_ms - blx__wall_ms(&env->env);
	}
}

static void member_init(struct blx__lab *lab, unsigned index)
{
	struct blx__lab_member *member = &lab->members[index];

	(void)snprintf(member->name, sizeof member->name, "n%u", index + 1);
	(void)snprintf(member->address, sizeof member->address, SIM_ADDRESS, index + 1);
	(void)snprintf(member->socket, sizeof member->socket, SIM_SOCKET, index + 1);
	sim_env_init(&member->env, &lab->net, index, member->name);
	member->env.after = on_after;
	member->env.data = member;
}

void blx__lab_init(struct blx__lab *lab, const blx_testcluster_opts *opts, FILE *story)
{
	PRE(opts->members <= BLX_TESTCLUSTER_MEMBERS_MAX);

	*lab = (struct blx__lab){.count = opts->members,
		.election_ms = opts->election_timeout_ms,
		.is_virtual = (opts->flags & BLX_TESTCLUSTER_VIRTUAL_TIME) != 0};
	sim_world_init(&lab->world, opts->seed, story);
	lab->world.goes_on = true;
	sim_net_init(&lab->net, &lab->world);
	lab->net.give_up_ns = GIVE_UP_NS;
	for (unsigned from = 0; from < SIM_HOSTS_MAX; from++) {
		for (unsigned to = 0; to < SIM_HOSTS_MAX; to++) {
			lab->net.links[from][to] = (struct sim_link){
				.latency_ns = LATENCY_NS, .jitter_ns = LATENCY_NS};
		}
	}
	for (unsigned i = 0; i < lab->count; i++) {
		member_init(lab, i);
	}
	for (unsigned i = 0; i < BLX__LAB_CLIENTS; i++) {
		sim_env_init(&lab->clients[i], &lab->net, BLX_TESTCLUSTER_MEMBERS_MAX + i, "test");
	}
}

void blx__lab_finish(struct blx__lab *lab)
{
	for (unsigned i = 0; i < lab->count; i++) {
		blx__lab_end(lab, i, SIM_END_KILL);
	}
	for (unsigned i = 0; i < lab->count; i++) {
		sim_env_finish(&lab->members[i].env);
	}
	for (unsigned i = 0; i < BLX__LAB_CLIENTS; i++) {
		sim_env_finish(&lab->clients[i]);
	}
	sim_net_finish(&lab->net);
	sim_world_finish(&lab->world);
}
