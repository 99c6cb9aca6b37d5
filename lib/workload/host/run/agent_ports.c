/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the declared ports that other servers have on this host. One list of the listening sockets
 * a second serves all services, and only a change of that list wakes an entry.
 *
 * A port is taken if the service could not get ready here, by the rules of its check. Any other
 * socket on one of its ports may be harmless, and is blamed only after the service has failed here.
 *
 * Each list also says whether the link of the node's published address is dead.
 */
#include "workload/host/run/agent_impl.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "workload/host/check/prober.h"
#include "store/record/service/health_check.h"
#include "store/record/service/unit_report.h"

#include <string.h>

#define LIST_EVERY_NS  BLX__NS_PER_S

#define BLAME_FAILURES 2

/* A copy that was ended never gets ready, so nothing else would take the blame back. */
#define BLAME_COPY_NS (120 * BLX__NS_PER_S)

static uint64_t now_ns(const struct blx__agent *agent)
{
	return agent->ops->mono_ns(agent->data);
}

static const struct blx__servers *servers_of(const struct blx__probe *probe)
{
	return probe != NULL ? blx__probe_result(probe)->servers : NULL;
}

/* ---- records -------------------------------------------------------------------- */

void blx__agent_ports_drop(struct blx__agent_entry *entry)
{
	if (entry->ports.count > 0) {
		INVARIANT(entry->agent->servers.users > 0);
		entry->agent->servers.users--;
	}
	entry->ports.count = 0;
}

/* The owner of a socket can be known only for a unit, and a command check may accept any. */
void blx__agent_ports_take(struct blx__agent_entry *entry, const struct blx__service *service)
{
	struct blx__agent_ports *ports = &entry->ports;
	const struct blx__agent_wish *wish = &entry->wish;

	blx__agent_ports_drop(entry);
	if (wish->vm || wish->is_workload || wish->job_state != BLX__JOB_NONE ||
		service->check.command_count > 0) {
		return;
	}
	for (; ports->count < service->ports_count; ports->count++) {
		ports->numbers[ports->count] = service->ports[ports->count].number;
	}
	ports->checked = wish->check_digest != 0 ? blx__check_port(service) : 0;
	ports->is_on_loopback = service->check.loopback != 0;
	entry->agent->servers.users += ports->count > 0;
}

/* ---- one socket ----------------------------------------------------------------- */

static bool declares(const struct blx__agent_entry *entry, uint16_t port)
{
	for (size_t i = 0; i < entry->ports.count; i++) {
		if (entry->ports.numbers[i] == port) {
			return true;
		}
	}
	return false;
}

/* An instance of the template with the unit's name counts too, as it does for postgresql.service.
 */
static bool is_of_unit(const struct blx__server *server, const struct blx__agent_entry *entry)
{
	size_t len = strcspn(server->name, "@");

	return strncmp(server->name, entry->unit, sizeof server->name - 1) == 0 ||
	       (server->name[len] == '@' && strncmp(server->name, entry->unit, len) == 0 &&
		       strcmp(entry->unit + len, ".service") == 0);
}

/* Placement knows the declared ports of the cluster's services, and a rollout replaces copies. */
static bool is_accounted_for(
	const struct blx__agent_entry *holder, const struct blx__agent_entry *entry, uint16_t port)
{
	if (!blx__agent_wish_is_to_run(&holder->wish)) {
		return holder->relevant || holder->stray || holder->inherited;
	}
	return declares(holder, port) || (holder->wish.is_copy && entry->wish.is_copy);
}

/* A socket counts from its second list on. So that of a unit which has just stopped, and whose
 * entry is gone, never does. */
static bool is_foreign(const struct blx__server *server, const struct blx__agent_entry *entry)
{
	const struct blx__agent *agent = entry->agent;

	if (server->name[0] == '\0' || is_of_unit(server, entry) ||
		!blx__servers_have(servers_of(agent->servers.previous), server)) {
		return false;
	}
	for (size_t i = 0; i < agent->index.awake_count; i++) {
		const struct blx__agent_entry *holder = agent->index.awake[i];

		if (is_of_unit(server, holder) &&
			is_accounted_for(holder, entry, blx__endpoint_port(&server->bound))) {
			return false;
		}
	}
	return true;
}

/* ---- one service ---------------------------------------------------------------- */

struct taker {
	const struct blx__server *server; /* borrowed; NULL: none */
	bool is_certain;                  /* it gets what is meant for the service */
};

static struct taker find_port_taker(const struct blx__agent_entry *entry, uint16_t port)
{
	const struct blx__servers *servers = servers_of(entry->agent->servers.last);
	struct blx__endpoints at = servers->published;
	size_t first;
	size_t count = blx__servers_find(servers, port, &first);
	struct taker taker = {.server = count > 0 ? &servers->list[first] : NULL};
	unsigned covered = 0;

	for (size_t i = first; i < first + count; i++) {
		if (!is_foreign(&servers->list[i], entry)) {
			return (struct taker){.server = NULL};
		}
	}
	if (count > 0 && entry->address[0] != '\0') {
		at.count = blx__endpoint_parse(entry->address, &at.list[0]);
	}
	for (unsigned k = 0; k < at.count; k++) {
		for (size_t i = first; i < first + count; i++) {
			if (blx__server_covers(&servers->list[i], &at.list[k])) {
				taker.server = &servers->list[i];
				covered++;
				break;
			}
		}
	}
	taker.is_certain = covered > 0 && covered == at.count && !entry->ports.is_on_loopback;
	return taker;
}

/* A service is not ready without the port of its check, or without all its ports if it has none. */
static struct taker find_taker(const struct blx__agent_entry *entry)
{
	const struct blx__agent_ports *ports = &entry->ports;
	struct taker found = {.server = NULL};
	bool has_all = ports->checked == 0;

	for (size_t i = 0; i < ports->count; i++) {
		struct taker taker = find_port_taker(entry, ports->numbers[i]);

		if (taker.is_certain && ports->numbers[i] == ports->checked) {
			return taker;
		}
		has_all = has_all && taker.is_certain;
		found.server = found.server != NULL ? found.server : taker.server;
	}
	found.is_certain = found.server != NULL && has_all;
	return found;
}

static bool has_failed_here(const struct blx__agent_wish *wish)
{
	return wish->owned && wish->here && wish->seen == BLX_SERVICE_FAILED;
}

/* The blame lasts until the service is ready somewhere, so it tries each host only once. */
static void update_blame(struct blx__agent_entry *entry, struct taker taker)
{
	const struct blx__agent_wish *wish = &entry->wish;
	uint64_t *blamed_ns = &entry->ports.blamed_ns;

	if (taker.server != NULL && has_failed_here(wish) && wish->failures >= BLAME_FAILURES) {
		*blamed_ns = now_ns(entry->agent);
	} else if (taker.server == NULL || wish->is_ready ||
		   (wish->is_copy ? now_ns(entry->agent) - *blamed_ns >= BLAME_COPY_NS
				  : wish->wanted != BLX_SERVICE_RUNNING)) {
		*blamed_ns = 0;
	}
}

/* An instance gets its try, because it may use the port for UDP. While it runs, its probes know
 * better whose socket that is. */
static bool is_kept_from_port(const struct blx__agent_entry *entry)
{
	const struct blx__agent_wish *wish = &entry->wish;

	if (!blx__agent_is_answered(entry) || !blx__unit_is_up(&entry->status)) {
		return !wish->owned || has_failed_here(wish);
	}
	return blx__agent_is_blocked(entry) ||
	       (entry->ports.taken != 0 && (!wish->owned || has_failed_here(wish)));
}

static void entry_judge(struct blx__agent_entry *entry)
{
	struct blx__agent_ports *ports = &entry->ports;
	struct taker taker = find_taker(entry);
	bool is_taken;

	update_blame(entry, taker);
	is_taken = (taker.is_certain || ports->blamed_ns != 0) && is_kept_from_port(entry);
	if (ports->taken != 0 && taker.server == NULL) {
		blx__agent_notify(entry, BLX__ON_CAUSE_GONE);
	}
	ports->taken = 0;
	if (is_taken && taker.server != NULL) {
		ports->taken = blx__endpoint_port(&taker.server->bound);
		memcpy(ports->taker, taker.server->name, sizeof ports->taker);
	}
}

/* ---- the link ------------------------------------------------------------------- */

static bool needs_link(const struct blx__agent_entry *entry)
{
	return entry->ports.count > 0 && entry->address[0] == '\0' && !entry->ports.is_on_loopback;
}

bool blx__agent_lacks_link(const struct blx__agent_entry *entry)
{
	const struct blx__agent *agent = entry->agent;

	return needs_link(entry) && blx__fitness_fault(&agent->servers.link, &entry->wish,
					    now_ns(agent)) == BLX__UNIT_FAULT_NO_CARRIER;
}

const char *blx__agent_dead_link(const struct blx__agent_entry *entry)
{
	const struct blx__agent_servers *state = &entry->agent->servers;

	return needs_link(entry) && state->link.lacks != 0 ? blx__probe_result(state->last)->text
							   : NULL;
}

/* The report of a change is delayed, so the entries are woken until the delays have passed. */
static void follow_link(struct blx__agent *agent)
{
	struct blx__agent_servers *state = &agent->servers;
	unsigned lacks = blx__probe_result(state->last)->is_cut_off ? BLX__UNIT_LACKS_CARRIER : 0U;
	bool was_changing = state->is_link_changing;
	bool has_changed = lacks != state->link.lacks;

	blx__fitness_note(&state->link, lacks, now_ns(agent));
	state->is_link_changing = has_changed || (state->link.carrier_ns != 0 &&
							 now_ns(agent) - state->link.carrier_ns <
								 BLX__CARRIER_BACK_NS);
	if (was_changing || state->is_link_changing) {
		blx__agent_wake_all(agent);
	}
}

/* ---- the lists ------------------------------------------------------------------ */

/* Returns whether the first list has a socket that the second lacks. NULL: an empty list. */
static bool has_more(const struct blx__servers *servers, const struct blx__servers *other)
{
	for (size_t i = 0; servers != NULL && i < servers->count; i++) {
		if (other == NULL || !blx__servers_have(other, &servers->list[i])) {
			return true;
		}
	}
	return false;
}

static void wake_concerned(struct blx__agent *agent)
{
	const struct blx__servers *servers = servers_of(agent->servers.last);
	struct blx__list *at;
	size_t first;

	blx__list_foreach (at, &agent->entries) {
		struct blx__agent_entry *entry =
			blx__container_of(at, struct blx__agent_entry, link);

		for (size_t i = 0; i < entry->ports.count; i++) {
			if (blx__servers_find(servers, entry->ports.numbers[i], &first) > 0) {
				blx__agent_wake(entry);
			}
		}
	}
}

/* A list with a new socket is followed by another at once, but not twice in a row. */
static void take_list(struct blx__agent *agent)
{
	struct blx__agent_servers *state = &agent->servers;
	bool had_news = state->has_news;

	blx__probe_release(state->previous);
	state->previous = state->last;
	state->last = state->next;
	state->next = NULL;
	follow_link(agent);
	state->has_news = state->previous == NULL ||
			  has_more(servers_of(state->last), servers_of(state->previous));
	if (had_news) {
		wake_concerned(agent);
	} else if (state->has_news) {
		state->due_ns = 0;
	}
}

static void ask_for_list(struct blx__agent *agent, const struct blx__tree *tree)
{
	struct blx__probe_request request = {
		.kind = BLX__PROBE_SERVERS, .place = BLX__PROBE_AT_NODE};

	agent->servers.due_ns = now_ns(agent) + LIST_EVERY_NS;
	blx__agent_published_address(agent, tree, request.address);
	if (agent->prober == NULL) {
		agent->prober = blx__prober_create(agent->own_address);
	}
	agent->servers.next =
		agent->prober != NULL ? blx__probe_begin(agent->prober, &request) : NULL;
}

void blx__agent_ports_end(struct blx__agent *agent)
{
	struct blx__agent_servers *state = &agent->servers;

	blx__probe_release(state->previous);
	blx__probe_release(state->last);
	blx__probe_release(state->next);
	*state = (struct blx__agent_servers){.users = state->users};
}

void blx__agent_ports_follow(struct blx__agent *agent, const struct blx__tree *tree)
{
	struct blx__agent_servers *state = &agent->servers;
	struct blx__agent_entry *entry;

	if (state->users == 0 || !agent->has_fitness || agent->own_address == NULL) {
		blx__agent_ports_end(agent);
		return;
	}
	if (state->next != NULL && blx__probe_result(state->next) != NULL) {
		if (servers_of(state->next) != NULL) {
			take_list(agent);
		} else {
			blx__probe_release(state->next);
			state->next = NULL;
		}
	}
	if (state->next == NULL && now_ns(agent) >= state->due_ns) {
		ask_for_list(agent, tree);
	}
	blx__agent_foreach_awake (entry, agent) {
		if (state->previous != NULL) {
			entry_judge(entry);
		}
	}
}

bool blx__agent_ports_are_known(struct blx__agent_entry *entry)
{
	const struct blx__agent *agent = entry->agent;

	if (agent->servers.previous != NULL) {
		entry_judge(entry);
		return true;
	}
	return entry->ports.count == 0 || !agent->has_fitness || agent->own_address == NULL ||
	       (agent->servers.due_ns != 0 && agent->servers.next == NULL);
}
