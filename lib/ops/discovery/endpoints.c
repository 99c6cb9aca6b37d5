/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/discovery/endpoints.h"

#include "core/base/opts.h"
#include "ops/base/json.h"
#include "ops/base/pager.h"
#include "ops/base/status.h"
#include "ops/base/timeout.h"

#include <blixard/blixard.h>
#include <stdio.h>
#include <stdlib.h>

#define STATUS_KEPT_MS 1000
#define PAGE_ENTRIES   128
#define ADDRESS_LABEL  "service-address"
#define DIGITS         "0123456789"

/* Addresses end up in the configuration files of other programs. */
#define HOST_CHARS DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.:_-"

struct search {
	struct resolver *resolver;
	const char *port_name;
	blx_read_opts opts;
	int64_t deadline_ms;
	blx_error *error;
	json_t *nodes; /* by name: {"address", "is_healthy"} */
	json_t *rows;
	json_t *doubtful; /* the rows on nodes that are not healthy */
	json_t *ports; /* of the instances, ready or not; NULL: none was read, or no port is asked
			*/
};

static int fail_memory(blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "find endpoints: out of memory");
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

const char *blx__host_split(const char *address, char ret_host[ENDPOINT_HOST_SIZE])
{
	const char *colon = strrchr(address, ':');
	int brackets;

	ret_host[0] = '\0';
	if (colon == NULL || colon == address) {
		return NULL;
	}
	brackets = address[0] == '[' && colon[-1] == ']';
	(void)snprintf(ret_host, ENDPOINT_HOST_SIZE, "%.*s", (int)(colon - address) - 2 * brackets,
		address + brackets);
	return colon + 1;
}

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
		ret_host, ENDPOINT_HOST_SIZE, "%s", blx__field_string(labels, ADDRESS_LABEL));
	for (size_t i = 0; ret_host[0] == '\0' && i < json_array_size(members); i++) {
		const json_t *member = json_array_get(members, i);

		if (blx__field_is(member, "name", name)) {
			(void)blx__host_split(blx__field_string(member, "address"), ret_host);
		}
	}
	return ret_host[strspn(ret_host, HOST_CHARS)] == '\0' ? ret_host : "";
}

static int status_refresh(struct search *search)
{
	struct resolver *resolver = search->resolver;
	int rv = 0;

	if (resolver->status == NULL ||
		blx__timeout_clock_ms() - resolver->status_ms > STATUS_KEPT_MS) {
		blx__resolver_finish(resolver);
		rv = blx__status_read(resolver->client, read_opts(search)->timeout_ms,
			&resolver->status, search->error);
		resolver->status_ms = blx__timeout_clock_ms();
	}
	return rv;
}

static int node_read(struct search *search, const char *name, const blx_record *node)
{
	json_t *labels = object_of(node, "labels");
	char host[ENDPOINT_HOST_SIZE];
	int rv = labels != NULL ? 0 : fail_memory(search->error);

	if (rv == 0 && blx__field_string(labels, ADDRESS_LABEL)[0] == '\0') {
		rv = status_refresh(search);
	}
	if (rv == 0 &&
		json_object_set_new(search->nodes, name,
			json_pack("{s:s, s:b}", "address",
				blx__node_host(name, labels, search->resolver->status, host),
				"is_healthy",
				blx_record_integer(node, "health") == BLX_HEALTH_HEALTHY)) != 0) {
		rv = fail_memory(search->error);
	}
	json_decref(labels);
	return rv;
}

/* Unlike blx_record_get(), this does not ask the member for the last heartbeat of a node. Sets
 * *ret_record to NULL if there is no valid record. */
static int record_get(
	struct search *search, int kind, const char *dir, const char *name, blx_record **ret_record)
{
	blx_error why = BLX_ERROR_INIT;
	char path[BLX_NAME_SIZE + 32];
	blx_value *value = NULL;
	int rv;

	(void)snprintf(path, sizeof path, "%s/%s", dir, name);
	*ret_record = NULL;
	rv = blx_get(search->resolver->client, path, read_opts(search), &value, NULL, &why);
	if (rv == 0 && blx_record_create(kind, blx_value_data(value), blx_value_len(value),
			       ret_record, NULL) == BLX_ENOMEM) {
		rv = fail_memory(&why);
	}
	blx_value_free(value);
	if (rv == 0 || rv == BLX_ENOENT || rv == BLX_ENOVALUE) {
		return 0;
	}
	blx__error_copy(search->error, &why);
	return rv;
}

/* Puts the node into search->nodes, if it has a record. */
static int node_find(struct search *search, const char *name)
{
	blx_record *node = NULL;
	int rv = name[0] != '\0' && json_object_get(search->nodes, name) == NULL
			 ? record_get(search, BLX_RECORD_HOST, "/:nodes", name, &node)
			 : 0;

	rv = rv != 0 || node == NULL ? rv : node_read(search, name, node);
	blx_record_free(node);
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

static int row_add(struct search *search, const char *instance, const blx_record *record,
	const char *port_name, json_int_t port)
{
	const char *owner = string_of(record, "owner");
	const json_t *node = json_object_get(search->nodes, owner);
	const char *own = string_of(
		record, blx_record_integer(record, "vm") != 0 ? "guest_address" : "address");
	const char *address = own[0] != '\0' ? own : blx__field_string(node, "address");
	bool is_healthy = json_is_true(json_object_get(node, "is_healthy"));

	if (address[0] == '\0' ||
		(search->port_name != NULL && strcmp(port_name, search->port_name) != 0)) {
		return 0;
	}
	return json_array_append_new(is_healthy ? search->rows : search->doubtful,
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
		json_array_size(search->rows) + json_array_size(search->doubtful) > 0) {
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

static int instance_add(
	struct search *search, const char *instance, const blx_record *record, bool needs_ports)
{
	const char *port_name;
	json_t *ports;
	json_t *port;
	int is_ready = 0;
	int rv = blx_service_is_reported_ready(record, &is_ready, search->error);

	rv = rv != 0 ? rv : ports_note(search, record);
	if (rv != 0 || !is_ready) {
		return rv;
	}
	ports = object_of(record, "ports");
	rv = ports != NULL ? node_find(search, string_of(record, "owner"))
			   : fail_memory(search->error);
	json_object_foreach(ports, port_name, port)
	{
		rv = rv != 0 ? rv
			     : row_add(search, instance, record, port_name,
				       json_integer_value(port));
	}
	if (rv == 0 && json_object_size(ports) == 0 && !needs_ports) {
		rv = row_add(search, instance, record, "", 0);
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
	int rv = record_get(search, BLX_RECORD_SERVICE, "/:services", name, &record);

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

/* A node may only have lost its member, so its instances are better than none. Returns the rows to
 * keep; NULL: out of memory. */
static json_t *rows_choose(const struct search *search)
{
	json_t **all = calloc(json_array_size(search->rows) + json_array_size(search->doubtful) + 1,
		sizeof(json_t *));
	json_t *served = json_object();
	json_t *rows = json_array();
	int failed = all == NULL || served == NULL || rows == NULL;
	size_t count = 0;
	json_t *row;
	size_t i;

	for (i = 0; !failed && (row = json_array_get(search->rows, i)) != NULL; i++) {
		failed = json_object_set(served, blx__field_string(row, "service"), json_null());
		all[count++] = row;
	}
	for (i = 0; !failed && (row = json_array_get(search->doubtful, i)) != NULL; i++) {
		if (json_object_get(served, blx__field_string(row, "service")) == NULL) {
			all[count++] = row;
		}
	}
	if (!failed) {
		qsort((void *)all, count, sizeof(json_t *), by_instance);
	}
	for (i = 0; !failed && i < count; i++) {
		failed = json_array_append(rows, all[i]);
	}
	free((void *)all);
	json_decref(served);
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
	endpoints->rows = rows;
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
		.error = error};
	bool is_found;
	int rv;

	if (name != NULL &&
		(name[0] == '\0' || strlen(name) >= BLX_NAME_SIZE || strchr(name, '/') != NULL)) {
		return blx__error_set(error, BLX_EINVAL,
			"\"%.80s\": the name of a service has 1 to 63 bytes, and no slash", name);
	}
	search.nodes = json_object();
	search.rows = json_array();
	search.doubtful = json_array();
	if (search.nodes == NULL || search.rows == NULL || search.doubtful == NULL) {
		rv = fail_memory(error);
	} else {
		rv = name != NULL ? name_add(&search, name) : list_add(&search, NULL, &is_found);
	}
	rv = rv != 0 || name == NULL ? rv : ports_check(&search, name);
	rv = rv != 0 ? rv : endpoints_create(rows_choose(&search), ret_endpoints, error);
	json_decref(search.ports);
	json_decref(search.nodes);
	json_decref(search.rows);
	json_decref(search.doubtful);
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
	struct resolver resolver = {.client = client};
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

void blx_endpoints_free(blx_endpoints *endpoints)
{
	if (endpoints != NULL) {
		json_decref(endpoints->rows);
		free(endpoints);
	}
}

size_t blx_endpoints_count(const blx_endpoints *endpoints)
{
	return endpoints != NULL ? json_array_size(endpoints->rows) : 0;
}

blx_endpoint blx__endpoint_at(const blx_endpoints *endpoints, size_t i)
{
	const json_t *row = json_array_get(endpoints->rows, i);

	return (blx_endpoint){.size = sizeof(blx_endpoint),
		.service = blx__field_string(row, "service"),
		.instance = blx__field_string(row, "instance"),
		.node = blx__field_string(row, "node"),
		.address = blx__field_string(row, "address"),
		.port_name = blx__field_string(row, "port_name"),
		.port = (uint32_t)blx__field_number(row, "port")};
}

int blx_endpoints_at(const blx_endpoints *endpoints, size_t i, blx_endpoint *ret_endpoint)
{
	blx_endpoint endpoint;

	if (i >= blx_endpoints_count(endpoints) || ret_endpoint == NULL ||
		BLX__OUT_CHECK(ret_endpoint, BLX_ENDPOINT_INIT, NULL) != 0) {
		return BLX_EINVAL;
	}
	endpoint = blx__endpoint_at(endpoints, i);
	BLX__OUT(ret_endpoint, &endpoint);
	return 0;
}

void blx_endpoint_init(blx_endpoint *endpoint)
{
	if (endpoint != NULL) {
		*endpoint = (blx_endpoint)BLX_ENDPOINT_INIT;
	}
}
