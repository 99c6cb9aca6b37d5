/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the nodes whose journals have the logs of a service, a deployment, a job or a VM. */
#include "cli.h"
#include "logs.h"

/* No record names a node that a service has left after its own failures, or that has had a copy
 * which is removed. In a cluster of at most this many nodes, all are asked. */
#define GUESSES_MAX 8

struct search {
	const struct ctx *ctx;
	const struct logs_query *query;
	bool with_former;
	blx_read_opts read;
	json_t *migrated; /* owned; by the name of a service, its last migration */
	json_t *sources;
	bool is_vm; /* these two of the sources that are added now */
	bool is_guess;
	bool lacked_memory;
};

/* A mere guess is not worth the wait for a node that is silent. */
static bool has_failed(const struct search *search, const char *node)
{
	blx_record *host = NULL;
	bool failed = blx_record_get(search->ctx->client, BLX_RECORD_HOST, node, &search->read,
			      &host, NULL) == 0 &&
		      (search->is_guess ? blx_record_integer(host, "health") != BLX_HEALTH_HEALTHY
					: blx_record_integer(host, "health") == BLX_HEALTH_FAILED);

	blx_record_free(host);
	return failed;
}

static void add_source(struct search *search, const char *name, const char *node, bool is_former)
{
	const char *only = search->query->opts.node;
	json_t *source;

	if (node[0] == '\0' || (is_former && !search->with_former) ||
		(only != NULL && strcmp(node, only) != 0)) {
		return;
	}
	FOREACH_ITEM (known, search->sources) {
		if (status_is(known, "name", name) && status_is(known, "node", node)) {
			return;
		}
	}
	is_former = is_former && only == NULL;
	source = json_pack("{s:s, s:o, s:b, s:b, s:b, s:b}", "name", name, "node",
		out_json_text(node), "vm", search->is_vm, "former", is_former, "guess",
		is_former && search->is_guess, "failed", is_former && has_failed(search, node));
	search->lacked_memory |= json_array_append_new(search->sources, source) != 0;
}

/* Who may not read the history of migrations gets the other nodes. */
static void read_migrated(struct search *search)
{
	blx_list_opts opts = {sizeof opts, .timeout_ms = search->read.timeout_ms};
	blx_list *list = NULL;

	search->migrated = json_object();
	(void)blx_list_children(search->ctx->client, "/:migrated", &opts, &list, NULL);
	FOREACH_ENTRY (entry, list) {
		json_t *one = json_loadb(entry.value, entry.value_len, 0, NULL);
		const char *name = status_text(one, "service");
		const json_t *known = json_object_get(search->migrated, name);

		one = out_json_add_number(one, "revision", entry.revision);
		if (one != NULL && status_integer(known, "revision") < (long long)entry.revision) {
			(void)json_object_set(search->migrated, name, one);
		}
		json_decref(one);
	}
	blx_list_free(list);
}

static void add_guesses(struct search *search, const char *name)
{
	blx_list_opts opts = {sizeof opts, .timeout_ms = search->read.timeout_ms};
	blx_list *nodes = NULL;

	(void)blx_list_children(search->ctx->client, "/:nodes", &opts, &nodes, NULL);
	search->is_guess = true;
	FOREACH_ENTRY (node, nodes != NULL && blx_list_count(nodes) <= GUESSES_MAX ? nodes : NULL) {
		add_source(search, name, node.name, true);
	}
	search->is_guess = false;
	blx_list_free(nodes);
}

static int add_service(struct search *search, const char *name, blx_error *error)
{
	const json_t *migration = json_object_get(search->migrated, name);
	blx_record *service = NULL;
	int rv = blx_record_get(
		search->ctx->client, BLX_RECORD_SERVICE, name, &search->read, &service, error);
	const char *node = blx_record_text(service, "node");
	const char *seen = blx_record_text(service, "seen_node");
	char last[BLX_NAME_SIZE];

	if (rv != 0) {
		return rv;
	}
	search->is_vm = blx_record_integer(service, "vm") == 1;
	add_source(search, name, node, false);
	/* The machine of NAME@former may have joined again, with its journal. */
	(void)snprintf(last, sizeof last, "%.*s", (int)strcspn(seen, "@"), seen);
	add_source(search, name, last, node[0] != '\0');
	add_source(search, name, blx_record_text(service, "moved_from"), true);
	add_source(search, name, blx_record_text(service, "start_from"), true);
	add_source(search, name, status_text(migration, "from"), true);
	add_source(search, name, status_text(migration, "to"), true); /* it may have failed there */
	if (search->with_former && blx_record_integer(service, "failures_before") > 0) {
		add_guesses(search, name);
	}
	blx_record_free(service);
	return 0;
}

/* The service of a VM exists only once the VM was started. */
static int add_vm(struct search *search, const char *name, blx_error *error)
{
	blx_record *vm = NULL;
	int rv =
		blx_record_get(search->ctx->client, BLX_RECORD_VM, name, &search->read, &vm, error);

	search->is_vm = true;
	if (rv == 0) {
		add_source(search, name, blx_record_text(vm, "host_node"), false);
		(void)add_service(search, name, NULL);
		search->is_vm = true;
	}
	blx_record_free(vm);
	return rv;
}

/* ---- deployments ---------------------------------------------------------------- */

bool logs_deployment_of(const char *name, char ret_deployment[BLX_NAME_SIZE])
{
	size_t len = strcspn(name, ".");
	const char *number = name + len + (name[len] == '.');

	(void)snprintf(ret_deployment, BLX_NAME_SIZE, "%.*s", (int)len, name);
	return len > 0 && number[0] != '\0' && number[strspn(number, "0123456789")] == '\0';
}

static int read_deployment(
	struct search *search, const char *name, json_t **ret_status, blx_error *error)
{
	char *text = NULL;
	int rv = blx_deployment_status(search->ctx->client, name, &search->read, &text, error);

	*ret_status = status_take(text);
	if (rv == 0) {
		search->lacked_memory |= *ret_status == NULL;
		search->is_vm = status_flag(json_object_get(*ret_status, "definition"), "vm");
	}
	return rv;
}

/* Adds the nodes on which a copy has failed a version: for that copy if it is wanted, or else for
 * the source whole. NULL as wanted is any copy. */
static void add_failures(
	struct search *search, const json_t *status, const char *wanted, const char *whole)
{
	FOREACH_ITEM (version, json_object_get(status, "versions")) {
		const char *copy = status_text(version, "failed_copy");

		if (copy[0] != '\0' && (wanted == NULL || strcmp(wanted, copy) == 0)) {
			add_source(search, whole != NULL ? whole : copy,
				status_text(version, "failed_node"), true);
		}
	}
}

/* Says how an entry of a whole source tells its copy. */
static void mark_whole(struct search *search, const json_t *status, json_t *source)
{
	const json_t *definition = json_object_get(status, "definition");
	bool is_numbered = status_has_text(definition, "unit")
				   ? strstr(status_text(definition, "unit"), "@.") != NULL
				   : status_count(definition, "command") > 0;
	int rv = json_object_update_new(
		source, json_pack("{s:b, s:b}", "whole", true, "numbered", is_numbered));

	FOREACH_ITEM (copy, is_numbered ? NULL : json_object_get(status, "copies")) {
		if (status_is(copy, "node", status_text(source, "node"))) {
			rv |= json_object_set(source, "copy", json_object_get(copy, "name"));
		}
	}
	search->lacked_memory |= rv != 0;
}

static void add_wholes(struct search *search, const char *name, const json_t *status)
{
	FOREACH_ITEM (copy, json_object_get(status, "copies")) {
		add_source(search, name, status_text(copy, "node"), false);
	}
	add_failures(search, status, NULL, name);
	if (search->query->opts.node != NULL) {
		add_source(search, name, search->query->opts.node, false);
	} else {
		add_guesses(search, name);
	}
	FOREACH_ITEM (source, search->sources) {
		mark_whole(search, status, source);
	}
}

static int add_copies(struct search *search, const char *name, blx_error *error)
{
	bool is_whole = search->with_former && !search->query->is_by_copy;
	json_t *status;
	int rv = read_deployment(search, name, &status, error);

	if (rv == 0 && is_whole) {
		add_wholes(search, name, status);
	}
	FOREACH_ITEM (copy, is_whole ? NULL : json_object_get(status, "copies")) {
		rv = add_service(search, status_text(copy, "name"), error);
		rv = rv == BLX_ENOENT ? 0 : rv; /* a rollout has just removed it */
		if (rv != 0) {
			break;
		}
	}
	if (!is_whole) {
		add_failures(search, status, NULL, NULL);
	}
	json_decref(status);
	return rv;
}

/* A copy may have been removed, and a later copy may have its number on another node. */
static int add_service_or_copy(struct search *search, const char *name, blx_error *error)
{
	int rv = add_service(search, name, error);
	char deployment[BLX_NAME_SIZE];
	json_t *status = NULL;

	if ((rv == 0 || rv == BLX_ENOENT) && logs_deployment_of(name, deployment) &&
		read_deployment(search, deployment, &status, NULL) == 0) {
		add_failures(search, status, name, NULL);
		if (rv == BLX_ENOENT) {
			add_guesses(search, name);
		}
		*error = (blx_error)BLX_ERROR_INIT;
		rv = 0;
	}
	json_decref(status);
	return rv;
}

/* ---- all kinds ------------------------------------------------------------------ */

static int add_runs(struct search *search, const char *name, blx_error *error)
{
	char *text = NULL;
	int rv = add_service(search, name, error);
	json_t *job;

	if (rv != 0 || !search->with_former) {
		return rv;
	}
	rv = blx_job_status(search->ctx->client, name, &search->read, &text, error);
	job = status_take(text);
	FOREACH_ITEM (run, json_object_get(job, "runs")) {
		add_source(search, name, status_text(run, "node"), true);
	}
	json_decref(job);
	return rv;
}

int logs_sources(const struct ctx *ctx, const struct logs_query *query, bool with_former,
	json_t *sources, blx_error *error)
{
	static int (*const adders[])(struct search *, const char *, blx_error *) = {
		[KIND_SERVICE] = add_service_or_copy,
		[KIND_VM] = add_vm,
		[KIND_DEPLOYMENT] = add_copies,
		[KIND_JOB] = add_runs};
	struct search search = {ctx, query, with_former,
		.read = {sizeof search.read, .timeout_ms = ctx->timeout_ms}, .sources = sources};
	int rv;

	if (with_former && query->kind != KIND_DEPLOYMENT) { /* a copy never moves */
		read_migrated(&search);
	}
	rv = adders[query->kind](&search, query->name, error);
	if (query->opts.node != NULL && query->kind != KIND_DEPLOYMENT) {
		add_source(&search, query->name, query->opts.node, false);
	}
	json_decref(search.migrated);
	if (rv == 0 && search.lacked_memory) {
		*error = (blx_error)BLX_ERROR_INIT;
		rv = error->code = BLX_ENOMEM;
	}
	return rv;
}
