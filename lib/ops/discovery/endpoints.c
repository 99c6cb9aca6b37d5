/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/discovery/endpoints.h"

#include "core/base/host_text.h"
#include "core/base/opts.h"
#include "ops/base/json.h"
#include "ops/base/pager.h"
#include "ops/base/status.h"
#include "ops/base/timeout.h"
#include "ops/base/verdicts.h"
#include "store/request/currency.h"

#include <blixard/blixard.h>
#include <stdio.h>
#include <stdlib.h>

#define STATUS_KEPT_MS 1000
#define CHECK_MS       500 /* a replica that lags never confirms, so its check takes this long */
#define PAGE_ENTRIES   128
#define DIGITS         "0123456789"

/* How likely an instance serves. Each service is listed with only its instances of the best rank.
 */
enum rank {
	RANK_READY,
	RANK_WAS_READY, /* Unconfirmed only because the replica is outdated */
	RANK_DOUBTED,   /* Unconfirmed already by what the replica knows */
	RANKS           /* as a rank: the instance is not listed */
};

struct search {
	struct resolver *resolver;
	const char *port_name;
	blx_read_opts opts;
	int64_t deadline_ms;
	blx_error *error;
	struct verdicts verdicts;
	bool is_unsynced;  /* a read has found a replica that was never current */
	json_t *addresses; /* of the nodes, by name */
	json_t *rows[RANKS];
	json_t *ports; /* of the instances, ready or not; NULL: none was read, or no port is asked
			*/
};

static int fail_memory(blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "find endpoints: out of memory");
}

static size_t rows_count(const struct search *search)
{
	size_t count = 0;

	for (enum rank rank = RANK_READY; rank < RANKS; rank++) {
		count += json_array_size(search->rows[rank]);
	}
	return count;
}

static const blx_read_opts *read_opts(struct search *search)
{
	search->opts.timeout_ms = blx__timeout_left(search->deadline_ms);
	return &search->opts;
}

static const char *string_of(const blx_record *record, const char *field)
{
	const char *string = blx_record_text(record, field);

	return string != NULL ? string : "";
}

/* NULL: out of memory. */
static json_t *object_of(const blx_record *record, const char *field)
{
	char *text = NULL;
	json_t *object =
		blx_record_json(record, field, &text, NULL) == 0 ? json_loads(text, 0, NULL) : NULL;

	blx_free(text);
	return object;
}

/* ---- nodes ---------------------------------------------------------------------- */

void blx__resolver_finish(struct resolver *resolver)
{
	json_decref(resolver->status);
	resolver->status = NULL;
}

const char *blx__node_host(const char *name, const json_t *labels, const json_t *status,
	char ret_host[ENDPOINT_HOST_SIZE])
{
	const json_t *members = json_object_get(status, "members");

	(void)snprintf(
		ret_host, ENDPOINT_HOST_SIZE, "%s", blx__field_string(labels, BLX__ADDRESS_LABEL));
	for (size_t i = 0; ret_host[0] == '\0' && i < json_array_size(members); i++) {
		const json_t *member = json_array_get(members, i);

		if (blx__field_is(member, "name", name)) {
			(void)blx__host_split(blx__field_string(member, "address"), ret_host);
		}
	}
	return blx__is_host(ret_host) ? ret_host : "";
}

static int status_read(struct resolver *resolver, uint32_t timeout_ms, blx_error *error)
{
	int rv;

	blx__resolver_finish(resolver);
	rv = blx__status_read(resolver->client, timeout_ms, &resolver->status, error);
	resolver->status_ms = blx__timeout_clock_ms();
	return rv;
}

static int status_refresh(struct search *search)
{
	struct resolver *resolver = search->resolver;

	return resolver->status == NULL ||
			       blx__timeout_clock_ms() - resolver->status_ms > STATUS_KEPT_MS
		       ? status_read(resolver, read_opts(search)->timeout_ms, search->error)
		       : 0;
}

/* Puts the address of a node into search->addresses, if the node has a record. */
static int node_find(struct search *search, const char *name)
{
	const blx_record *node = blx__verdicts_node(&search->verdicts, name);
	char host[ENDPOINT_HOST_SIZE];
	json_t *labels;
	int rv;

	if (node == NULL || json_object_get(search->addresses, name) != NULL) {
		return 0;
	}
	labels = object_of(node, "labels");
	rv = labels != NULL ? 0 : fail_memory(search->error);
	if (rv == 0 && blx__field_string(labels, BLX__ADDRESS_LABEL)[0] == '\0') {
		rv = status_refresh(search);
	}
	if (rv == 0 && json_object_set_new(search->addresses, name,
			       json_string(blx__node_host(
				       name, labels, search->resolver->status, host))) != 0) {
		rv = fail_memory(search->error);
	}
	json_decref(labels);
	return rv;
}

/* ---- the replica ---------------------------------------------------------------- */

/* After a failure of the check, its last result stands. */
static int staleness_refresh(struct search *search)
{
	struct resolver *resolver = search->resolver;
	uint32_t half_ms = read_opts(search)->timeout_ms / 2 + 1;
	uint32_t check_ms = half_ms < CHECK_MS ? half_ms : CHECK_MS;
	int rv = 0;

	if (search->opts.consistency == BLX_READ_LINEARIZABLE) {
		return 0;
	}
	if (blx__timeout_clock_ms() >= resolver->staleness_until_ms) {
		resolver->staleness.size = sizeof resolver->staleness;
		(void)blx_staleness_get(
			resolver->client, NULL, check_ms, &resolver->staleness, NULL);
		/* The status says whether the groups of sharded services need a check. */
		(void)status_read(resolver, check_ms, NULL);
		resolver->staleness_until_ms = resolver->status_ms + STATUS_KEPT_MS;
	}
	if (resolver->staleness.host_lease_expired) {
		rv = status_refresh(search);
	}
	blx__verdicts_note(&search->verdicts, &resolver->staleness, resolver->status);
	return rv;
}

/* Returns whether the search has found only what is outdated in a group that goes on without this
 * member. Without a leader, a group's services stay where they are. */
static bool lags_in_group(const struct search *search)
{
	const json_t *shards = json_object_get(search->resolver->status, "shards");

	return search->verdicts.has_outdated && json_array_size(search->rows[RANK_READY]) == 0 &&
	       json_integer_value(json_object_get(shards, "lagging")) > 0;
}

/* Applies the policy to the code and the rows of a search. */
static int outdated_refuse(const struct search *search, int code)
{
	const struct resolver *resolver = search->resolver;
	bool is_stale = resolver->staleness.is_stale;
	bool lags = is_stale ? resolver->staleness.has_leader : lags_in_group(search);
	bool is_empty = rows_count(search) == 0;
	const char *why = NULL;

	if (code != 0 && code != BLX_ENOENT) {
		return code;
	}
	if (resolver->policy >= REFUSE_IF_UNSYNCED && search->is_unsynced) {
		why = "it has not caught up with a leader since it started";
	} else if (resolver->policy >= REFUSE_IF_LAGGING && lags) {
		why = "it lags behind the leader";
	} else if (resolver->policy >= REFUSE_IF_UNSURE && is_stale && code == 0 && is_empty) {
		why = "it hears no leader";
	}
	return why == NULL
		       ? code
		       : blx__error_set(search->error, lags ? BLX_EBUSY : BLX_ENOQUORUM,
				 "find endpoints: the member's replica is outdated, because %s; "
				 "ask another member",
				 why);
}

/* Sets *ret_record to NULL if there is no valid record. */
static int service_get(struct search *search, const char *name, blx_record **ret_record)
{
	blx_read_info info = BLX_READ_INFO_INIT;
	blx_error why = BLX_ERROR_INIT;
	char path[BLX_NAME_SIZE + 32];
	blx_value *value = NULL;
	int rv;

	(void)snprintf(path, sizeof path, "/:services/%s", name);
	*ret_record = NULL;
	rv = blx_get(search->resolver->client, path, read_opts(search), &value, &info, &why);
	search->is_unsynced = info.age_ms == UINT64_MAX;
	if (rv == 0 && blx_record_create(BLX_RECORD_SERVICE, blx_value_data(value),
			       blx_value_len(value), ret_record, NULL) == BLX_ENOMEM) {
		rv = fail_memory(&why);
	}
	blx_value_free(value);
	if (rv == 0 || rv == BLX_ENOENT || rv == BLX_ENOVALUE) {
		return 0;
	}
	blx__error_copy(search->error, &why);
	return rv;
}

/* ---- instances ------------------------------------------------------------------ */

/* Returns the deployment of a copy, and else the instance itself. */
static const char *service_of(const char *instance, const blx_record *record)
{
	const char *deployment = string_of(record, "copy_of");
	size_t len = strlen(deployment);

	return len > 0 && strncmp(instance, deployment, len) == 0 && instance[len] == '.' &&
			       instance[len + 1 + strspn(instance + len + 1, DIGITS)] == '\0'
		       ? deployment
		       : instance;
}

/* Its host has found that the instance does not listen at the published address. */
static bool is_unreachable(const blx_record *record, const char *port_name)
{
	for (size_t i = 0; i < blx_record_count(record, "unreachable_ports"); i++) {
		if (strcmp(blx_record_item(record, "unreachable_ports", i), port_name) == 0) {
			return true;
		}
	}
	return false;
}

static int row_add(struct search *search, const char *instance, const blx_record *record,
	enum rank rank, const char *port_name, json_int_t port)
{
	const char *owner = string_of(record, "owner");
	const char *own = string_of(
		record, blx_record_integer(record, "vm") != 0 ? "guest_address" : "address");
	const char *address = own[0] != '\0' ? own : blx__field_string(search->addresses, owner);

	if (address[0] == '\0' || is_unreachable(record, port_name) ||
		(search->port_name != NULL && strcmp(port_name, search->port_name) != 0)) {
		return 0;
	}
	return json_array_append_new(search->rows[rank],
		       json_pack("{s:o, s:o, s:s, s:s%, s:s, s:I}", "service",
			       blx__json_escaped(service_of(instance, record)), "instance",
			       blx__json_escaped(instance), "node", owner, "address", address,
			       strcspn(address, "/"), "port_name", port_name, "port", port)) == 0
		       ? 0
		       : fail_memory(search->error);
}

/* Stops collecting once an instance has the port. */
static int ports_note(struct search *search, const blx_record *record)
{
	json_t *ports;
	int failed;

	if (search->port_name == NULL ||
		json_object_get(search->ports, search->port_name) != NULL) {
		return 0;
	}
	search->ports = search->ports != NULL ? search->ports : json_object();
	ports = object_of(record, "ports");
	failed = json_object_update(search->ports, ports);
	json_decref(ports);
	return failed ? fail_memory(search->error) : 0;
}

static int ports_check(const struct search *search, const char *name)
{
	char known[BLX_ERROR_MESSAGE_SIZE / 2] = "";

	if (search->ports == NULL || json_object_get(search->ports, search->port_name) != NULL ||
		rows_count(search) > 0) {
		return 0;
	}
	for (void *at = json_object_iter(search->ports); at != NULL;
		at = json_object_iter_next(search->ports, at)) {
		size_t len = strlen(known);

		(void)snprintf(known + len, sizeof known - len, "%s%s", len > 0 ? ", " : "",
			json_object_iter_key(at));
	}
	return blx__error_set(search->error, BLX_ENOENT, "%s has no port \"%.64s\"; it has %s",
		name, search->port_name, known[0] != '\0' ? known : "no ports");
}

/* Returns for how long no leader has confirmed the replica. One that cannot commit still does that,
 * and renews leases. */
static uint64_t unconfirmed_ms(const struct resolver *resolver)
{
	uint64_t age_ms = blx__currency_decode(resolver->status).age_ms;

	return age_ms < resolver->staleness.age_ms ? age_ms : resolver->staleness.age_ms;
}

static enum rank rank_of(struct search *search, const char *name, const blx_record *record)
{
	const struct resolver *resolver = search->resolver;
	const blx_record *node;
	uint32_t flags = 0;
	int verdict;

	search->verdicts.opts = *read_opts(search);
	/* Without a quorum, no host has renewed its lease since a leader last confirmed the
	 * replica. */
	if (resolver->policy >= REFUSE_IF_UNSURE && resolver->staleness.is_stale) {
		node = blx__verdicts_node(&search->verdicts, string_of(record, "owner"));
		flags = node == NULL || unconfirmed_ms(resolver) >=
						(uint64_t)blx_record_integer(node, "lease")
				? BLX_VERDICT_LEASE_EXPIRED
				: 0;
	}
	flags |= blx__verdicts_check_group(&search->verdicts, name);
	verdict = blx__verdicts_of_record_without(
		&search->verdicts, record, flags, BLX_VERDICT_OUTDATED, NULL);
	if (verdict != BLX_VERDICT_READY) {
		return verdict == BLX_VERDICT_UNCONFIRMED ? RANK_DOUBTED : RANKS;
	}
	return ((flags | search->verdicts.flags) & BLX_VERDICT_OUTDATED) != 0 ? RANK_WAS_READY
									      : RANK_READY;
}

/* Returns the ports with their fixed or assigned numbers. One that has no number yet stays 0.
 * NULL: out of memory. */
static json_t *numbers_of(const blx_record *record)
{
	json_t *ports = object_of(record, "ports");
	json_t *assigned = NULL;
	bool ok = true;

	for (void *at = json_object_iter(ports); ok && at != NULL;
		at = json_object_iter_next(ports, at)) {
		json_t *number;

		if (json_integer_value(json_object_iter_value(at)) != 0) {
			continue;
		}
		assigned = assigned != NULL ? assigned : object_of(record, "assigned_ports");
		number = json_object_get(assigned, json_object_iter_key(at));
		ok = assigned != NULL &&
		     (number == NULL || json_object_iter_set(ports, at, number) == 0);
	}
	json_decref(assigned);
	if (!ok) {
		json_decref(ports);
	}
	return ok ? ports : NULL;
}

static int instance_add(
	struct search *search, const char *instance, const blx_record *record, bool needs_ports)
{
	const char *port_name;
	json_t *ports;
	json_t *port;
	bool has_number = false;
	enum rank rank = rank_of(search, instance, record);
	int rv = ports_note(search, record);

	if (rv == 0 && search->verdicts.error.code != 0) {
		blx__error_copy(search->error, &search->verdicts.error);
		return search->verdicts.error.code;
	}
	if (rv != 0 || rank == RANKS) {
		return rv;
	}
	ports = numbers_of(record);
	rv = ports != NULL ? node_find(search, string_of(record, "owner"))
			   : fail_memory(search->error);
	json_object_foreach(ports, port_name, port)
	{
		if (rv == 0 && json_integer_value(port) != 0) {
			has_number = true;
			rv = row_add(search, instance, record, rank, port_name,
				json_integer_value(port));
		}
	}
	if (rv == 0 && !has_number && !needs_ports) {
		rv = row_add(search, instance, record, rank, "", 0);
	}
	json_decref(ports);
	return rv;
}

/* deployment NULL: any service with ports. Sets *ret_is_found if the entry is such an instance. */
static int entry_add(struct search *search, const char *deployment, const blx_list_entry *entry,
	bool *ret_is_found)
{
	blx_record *record = NULL;
	int rv = 0;

	if (deployment == NULL && !blx__entry_may_have(entry, "ports")) {
		return 0;
	}
	if (blx_record_create(BLX_RECORD_SERVICE, entry->value, entry->value_len, &record, NULL) ==
		BLX_ENOMEM) {
		return fail_memory(search->error);
	}
	if (record != NULL &&
		(deployment == NULL || strcmp(service_of(entry->name, record), deployment) == 0)) {
		*ret_is_found = true;
		rv = instance_add(search, entry->name, record, deployment == NULL);
	}
	blx_record_free(record);
	return rv;
}

/* The names of copies begin with "DEPLOYMENT.", so they are neighbours in the list. */
static int list_add(struct search *search, const char *deployment, bool *ret_is_found)
{
	char prefix[BLX_NAME_SIZE + 1] = "";
	const blx_read_opts *read = &search->opts;
	struct pager pager = {.client = search->resolver->client,
		.dir = "/:services",
		.opts = {.size = sizeof pager.opts,
			.consistency = read->consistency,
			.min_revision = read->min_revision,
			.max_age_ms = read->max_age_ms,
			.limit = PAGE_ENTRIES},
		.deadline_ms = search->deadline_ms};
	int rv = 0;

	if (deployment != NULL) {
		(void)snprintf(prefix, sizeof prefix, "%s.", deployment);
		pager.opts.after = prefix;
	}
	while (rv == 0 && blx__pager_next(&pager, search->error) &&
		strncmp(pager.entry.name, prefix, strlen(prefix)) == 0) {
		rv = entry_add(search, deployment, &pager.entry, ret_is_found);
	}
	return blx__pager_finish(&pager, rv);
}

static bool is_deployment(struct search *search, const char *name)
{
	char path[BLX_NAME_SIZE + 32];
	blx_value *value = NULL;
	bool is;

	(void)snprintf(path, sizeof path, "/:deployments/%s", name);
	is = blx_get(search->resolver->client, path, read_opts(search), &value, NULL, NULL) == 0;
	blx_value_free(value);
	return is;
}

static int name_add(struct search *search, const char *name)
{
	blx_record *record = NULL;
	bool is_found = false;
	int rv = service_get(search, name, &record);

	if (record != NULL) {
		rv = instance_add(search, name, record, false);
		blx_record_free(record);
		return rv;
	}
	rv = rv != 0 ? rv : list_add(search, name, &is_found);
	return rv != 0 || is_found || is_deployment(search, name)
		       ? rv
		       : blx__error_set(search->error, BLX_ENOENT,
				 "there is no service or deployment %s", name);
}

/* ---- lists ---------------------------------------------------------------------- */

static int by_instance(const void *a, const void *b)
{
	const json_t *left = *(json_t *const *)a;
	const json_t *right = *(json_t *const *)b;
	int order =
		strcmp(blx__field_string(left, "instance"), blx__field_string(right, "instance"));

	return order != 0 ? order
			  : strcmp(blx__field_string(left, "port_name"),
				    blx__field_string(right, "port_name"));
}

/* A node may only have lost its member, so unconfirmed instances are better than none. Returns the
 * rows to keep; NULL: out of memory. */
static json_t *rows_choose(const struct search *search)
{
	json_t **all = calloc(rows_count(search) + 1, sizeof(json_t *));
	json_t *best = json_object(); /* the ranks, by service */
	json_t *rows = json_array();
	int failed = all == NULL || best == NULL || rows == NULL;
	size_t count = 0;
	json_t *row;
	size_t i;

	for (enum rank rank = RANK_READY; rank < RANKS; rank++) {
		for (i = 0; !failed && (row = json_array_get(search->rows[rank], i)) != NULL; i++) {
			const char *service = blx__field_string(row, "service");
			const json_t *known = json_object_get(best, service);

			if (known == NULL) {
				failed = json_object_set_new(best, service, json_integer(rank));
			}
			if (known == NULL || json_integer_value(known) == rank) {
				all[count++] = row;
			}
		}
	}
	if (!failed) {
		qsort((void *)all, count, sizeof(json_t *), by_instance);
	}
	for (i = 0; !failed && i < count; i++) {
		failed = json_array_append(rows, all[i]);
	}
	free((void *)all);
	json_decref(best);
	if (failed) {
		json_decref(rows);
		return NULL;
	}
	return rows;
}

/* Takes rows, which may be NULL. */
static int endpoints_create(json_t *rows, blx_endpoints **ret_endpoints, blx_error *error)
{
	blx_endpoints *endpoints = rows != NULL ? malloc(sizeof *endpoints) : NULL;

	if (endpoints == NULL) {
		json_decref(rows);
		return fail_memory(error);
	}
	*endpoints = (blx_endpoints){.rows = rows};
	*ret_endpoints = endpoints;
	return 0;
}

int blx__resolve(struct resolver *resolver, const char *name, const char *port_name,
	const blx_read_opts *opts, blx_endpoints **ret_endpoints, blx_error *error)
{
	struct search search = {.resolver = resolver,
		.port_name = port_name,
		.opts = *opts,
		.deadline_ms = blx__timeout_begin(opts->timeout_ms),
		.error = error,
		.verdicts = {.client = resolver->client}};
	bool has_memory;
	bool is_found;
	int rv;

	if (name != NULL &&
		(name[0] == '\0' || strlen(name) >= BLX_NAME_SIZE || strchr(name, '/') != NULL)) {
		return blx__error_set(error, BLX_EINVAL,
			"\"%.80s\": the name of a service has 1 to 63 bytes, and no slash", name);
	}
	search.addresses = json_object();
	has_memory = search.addresses != NULL;
	for (enum rank rank = RANK_READY; rank < RANKS; rank++) {
		search.rows[rank] = json_array();
		has_memory = has_memory && search.rows[rank] != NULL;
	}
	rv = has_memory ? staleness_refresh(&search) : fail_memory(error);
	if (rv == 0) {
		search.is_unsynced =
			resolver->staleness.is_stale && resolver->staleness.age_ms == UINT64_MAX;
		rv = name != NULL ? name_add(&search, name) : list_add(&search, NULL, &is_found);
	}
	rv = rv != 0 || name == NULL ? rv : ports_check(&search, name);
	rv = outdated_refuse(&search, rv);
	rv = rv != 0 ? rv : endpoints_create(rows_choose(&search), ret_endpoints, error);
	if (rv == 0) {
		(*ret_endpoints)->is_outdated =
			resolver->staleness.is_stale || search.verdicts.has_outdated;
	}
	blx__verdicts_finish(&search.verdicts);
	json_decref(search.ports);
	json_decref(search.addresses);
	for (enum rank rank = RANK_READY; rank < RANKS; rank++) {
		json_decref(search.rows[rank]);
	}
	return rv;
}

int blx__resolve_any(struct resolver *resolver, const char *name, const char *port_name,
	blx_endpoints **ret_endpoints, blx_error *error)
{
	static const blx_read_opts local = BLX_READ_OPTS_INIT;
	blx_error why = BLX_ERROR_INIT;
	int rv = blx__resolve(resolver, name, port_name, &local, ret_endpoints, &why);

	if (rv == BLX_ENOENT) {
		return endpoints_create(json_array(), ret_endpoints, error);
	}
	if (rv != 0) {
		blx__error_copy(error, &why);
	}
	return rv;
}

int blx_endpoints_get(blx_client *client, const char *name, const char *port_name,
	const blx_read_opts *opts, blx_endpoints **ret_endpoints, blx_error *error)
{
	struct resolver resolver = {.client = client, .policy = REFUSE_NEVER};
	blx_read_opts how;
	int rv;

	BLX__ENTER(error);
	if (BLX__OPTS(&how, opts, BLX_READ_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (client == NULL || ret_endpoints == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "find endpoints: client or ret_endpoints is NULL");
	}
	how.size = sizeof how;
	rv = blx__resolve(&resolver, name, port_name, &how, ret_endpoints, error);
	blx__resolver_finish(&resolver);
	return rv;
}
