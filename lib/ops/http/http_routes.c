/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/http/http_routes.h"

#include "ops/http/http_page.h"
#include "ops/http/http_tokens.h"
#include "ops/discovery/endpoints.h"
#include "ops/doctor/overview.h"
#include "ops/page.inc"
#include "ops/base/status.h"
#include "ops/dashboard/panels.h"
#include "ops/doctor/survey.h"
#include "ops/base/utc.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define ASK_MS        2000
#define PROBE_KEPT_MS 100
#define BEARER        "Bearer "
#define TARGETS_PATH  "/api/targets" /* the name of a port may follow, after a slash */

void blx__http_routes_init(struct http_routes *routes, blx_client *own, const char *tokens)
{
	*routes = (struct http_routes){.own = own, .tokens = tokens};
	(void)pthread_mutex_init(&routes->live.lock, NULL);
	(void)pthread_mutex_init(&routes->ready.lock, NULL);
}

void blx__http_routes_finish(struct http_routes *routes)
{
	(void)pthread_mutex_destroy(&routes->live.lock);
	(void)pthread_mutex_destroy(&routes->ready.lock);
}

static struct http_answer say(unsigned status, const char *line)
{
	struct http_answer answer = {.status = status, .type = "text/plain; charset=utf-8"};

	if (asprintf(&answer.body, "%s\n", line) < 0) {
		answer.body = NULL;
	}
	return answer;
}

static struct http_answer say_error(const blx_error *error)
{
	return say(error->code == BLX_EPERM ? 403 : 503, error->message);
}

/* Takes over root. */
static struct http_answer say_json(json_t *root)
{
	struct http_answer answer = {
		200, "application/json", root != NULL ? json_dumps(root, JSON_COMPACT) : NULL};

	json_decref(root);
	return answer;
}

/* NULL: the member does not answer. */
static json_t *status_of(blx_client *own)
{
	json_t *status;

	(void)blx__status_read(own, ASK_MS, &status, NULL);
	return status;
}

/* ---- probes ---- */

/* Fails only if a restart could help. It cannot with a full disk or without a quorum. */
static const char *fault_of_life(blx_client *own)
{
	json_t *status = status_of(own);
	const char *fault = status != NULL ? NULL : "the member does not answer";

	json_decref(status);
	return fault;
}

static bool own_disk_hangs(const json_t *status)
{
	const json_t *members = json_object_get(status, "members");

	for (size_t i = 0; i < json_array_size(members); i++) {
		const json_t *member = json_array_get(members, i);

		if (json_equal(json_object_get(member, "id"), json_object_get(status, "id"))) {
			return strcmp(blx__field_string(member, "disk_speed"), "hung") == 0;
		}
	}
	return false;
}

static const char *fault_of_readiness(blx_client *own)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = ASK_MS};
	blx_staleness staleness = BLX_STALENESS_INIT;
	json_t *status = status_of(own);
	const char *fault = NULL;
	blx_value *value = NULL;
	int rv;

	if (strcmp(blx__field_string(json_object_get(status, "disk"), "state"), "full") == 0) {
		fault = "the disk is full";
	} else if (own_disk_hangs(status)) {
		fault = "the disk hangs";
	} else if (!json_is_true(json_object_get(status, "caught_up"))) {
		fault = "the member has not caught up";
	} else if (strcmp(blx__field_string(json_object_get(status, "disk"), "state"), "lost") ==
		   0) {
		fault = "the data directory was deleted or replaced";
	} else {
		rv = blx_get_consistent(own, "/:config/version", &opts, &value, NULL, NULL);
		fault = rv == 0 || rv == BLX_ENOENT ? NULL : blx_strerror(rv);
	}
	if (fault == NULL && blx_staleness_get(own, NULL, ASK_MS, &staleness, NULL) == 0 &&
		staleness.is_stale && !staleness.has_leader) {
		fault = "the cluster cannot commit writes";
	}
	blx_value_free(value);
	json_decref(status);
	return fault;
}

static struct http_answer answer_probe(
	struct http_probe *probe, const char *(*fault_of)(blx_client *own), blx_client *own)
{
	const char *fault;
	int64_t left_ms;

	(void)pthread_mutex_lock(&probe->lock);
	left_ms = probe->until_ms - blx__utc_now_ms();
	if (left_ms <= 0 || left_ms > PROBE_KEPT_MS) { /* the clock may have been set back */
		probe->fault = fault_of(own);
		probe->until_ms = blx__utc_now_ms() + PROBE_KEPT_MS;
	}
	fault = probe->fault;
	(void)pthread_mutex_unlock(&probe->lock);
	return fault == NULL ? say(200, "ok") : say(503, fault);
}

/* ---- the page ---- */

/* These need no token: they are the same for all clusters. */
static struct http_answer answer_file(const char *path)
{
	static const struct {
		const char *path;
		const char *type;
		const unsigned char *text;
	} files[] = {
		{"/", "text/html; charset=utf-8", file_index_html},
		{"/page.css", "text/css", file_page_css},
		{"/page.js", "text/javascript", file_page_js},
		{"/dom.js", "text/javascript", file_dom_js},
		{"/overview.js", "text/javascript", file_overview_js},
		{"/lists.js", "text/javascript", file_lists_js},
		{"/details.js", "text/javascript", file_details_js},
		{"/actions.js", "text/javascript", file_actions_js},
		{"/causes.js", "text/javascript", file_causes_js},
		{"/releases.js", "text/javascript", file_releases_js},
	};
	size_t i;

	for (i = 0; i < sizeof files / sizeof files[0]; i++) {
		if (strcmp(path, files[i].path) == 0) {
			return (struct http_answer){
				200, files[i].type, strdup((const char *)files[i].text)};
		}
	}
	return say(404, "not found; try /, /livez, /readyz, /metrics or /api/status");
}

/* ---- what needs a token ---- */

struct route {
	const char *path;
	struct http_answer (*answer)(
		blx_client *client, const struct route *route, struct http_request *request);
	int kind; /* of records, and their directory */
	const char *dir;
};

static struct http_answer answer_metrics(
	blx_client *client, const struct route *route, struct http_request *request)
{
	struct http_answer answer = {.status = 200, .type = "text/plain; version=0.0.4"};
	blx_error error = BLX_ERROR_INIT;
	char *text;

	if (blx_metrics_text(client, NULL, ASK_MS, &text, &error) != 0) {
		return say_error(&error);
	}
	answer.body = strdup(text);
	blx_free(text);
	return answer;
}

static struct http_answer answer_status(
	blx_client *client, const struct route *route, struct http_request *request)
{
	blx_error error = BLX_ERROR_INIT;
	struct http_answer answer;
	json_t *survey;

	if (blx__survey_take(client, ASK_MS, &survey, &error) != 0) {
		return say_error(&error);
	}
	answer = say_json(blx__overview_of(survey));
	json_decref(survey);
	return answer;
}

static struct http_answer answer_records(
	blx_client *client, const struct route *route, struct http_request *request)
{
	blx_error error = BLX_ERROR_INIT;
	json_t *records = json_object();

	if (blx__survey_records(client, route->kind, route->dir, records, &error) != 0) {
		json_decref(records);
		return say_error(&error);
	}
	return say_json(records);
}

static struct http_answer answer_board(
	blx_client *client, const struct route *route, struct http_request *request)
{
	struct http_answer answer = {.status = 200, .type = "text/event-stream"};
	blx_error error = BLX_ERROR_INIT;
	json_t *board;
	char *line;

	if (blx__board_take(
		    client, ASK_MS, PANEL_ROWS_MAX, false, &request->counts, &board, &error) != 0) {
		return say_error(&error);
	}
	line = say_json(board).body;
	if (line != NULL && asprintf(&answer.body, "data: %s\n\n", line) < 0) {
		answer.body = NULL;
	}
	free(line);
	return answer;
}

static struct http_answer answer_targets(
	blx_client *client, const struct route *route, struct http_request *request)
{
	const char *rest = request->path + strlen(TARGETS_PATH);
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = ASK_MS};
	blx_error error = BLX_ERROR_INIT;
	struct http_answer answer;
	/* After an error, Prometheus keeps the targets that it has. */
	struct resolver resolver = {.client = client, .policy = REFUSE_IF_LAGGING};
	blx_endpoints *all;
	int rv = blx__resolve(
		&resolver, NULL, rest[0] == '/' ? rest + 1 : NULL, &opts, &all, &error);

	blx__resolver_finish(&resolver);
	if (rv != 0) {
		return say_error(&error);
	}
	answer = say_json(blx__endpoints_targets(all));
	blx_endpoints_free(all);
	return answer;
}

static const struct route table[] = {
	{HTTP_STREAM_PATH, answer_board},
	{"/metrics", answer_metrics},
	{"/api/status", answer_status},
	{TARGETS_PATH, answer_targets},
	{"/api/nodes", answer_records, BLX_RECORD_HOST, "/:nodes"},
	{"/api/services", answer_records, BLX_RECORD_SERVICE, "/:services"},
	{"/api/migrations", answer_records, BLX_RECORD_MIGRATION, "/:migrations"},
};

static struct http_answer answer_page(
	blx_client *client, const struct route *route, struct http_request *request)
{
	return blx__http_page_answer(client, request);
}

static const struct route page_route = {HTTP_PAGE_PREFIX, answer_page};

/* Returns the address at which clients reach this member, or NULL. Free it. */
static char *address_of(blx_client *own)
{
	json_t *status = status_of(own);
	const json_t *members = json_object_get(status, "members");
	char *address = NULL;
	size_t i;

	for (i = 0; address == NULL && i < json_array_size(members); i++) {
		const json_t *member = json_array_get(members, i);

		if (strcmp(blx__field_string(member, "name"), blx__field_string(status, "name")) ==
				0 &&
			asprintf(&address, "tls://%s", blx__field_string(member, "address")) < 0) {
			address = NULL;
		}
	}
	json_decref(status);
	return address;
}

/* Asks as an ordinary client. Access rules, limits and the audit then apply without a second
 * implementation here. */
static struct http_answer answer_as(blx_client *own, const char *credentials,
	const struct route *route, struct http_request *request)
{
	blx_client_opts opts = {.size = sizeof opts,
		.connect_timeout_ms = ASK_MS,
		.credentials = credentials,
		.only_address = 1};
	blx_error error = BLX_ERROR_INIT;
	char *address = address_of(own);
	struct http_answer answer;
	blx_client *client = NULL;

	if (address == NULL) {
		return say(503, "the member does not answer, or is not in the cluster");
	}
	answer = blx_client_open(address, &opts, &client, &error) == 0
			 ? route->answer(client, route, request)
			 : say_error(&error);
	blx_client_free(client);
	free(address);
	return answer;
}

static struct http_answer answer_guarded(
	const struct http_routes *routes, const struct route *route, struct http_request *request)
{
	const char *authorization = request->authorization;
	struct http_visitor visitor;
	blx_error error = BLX_ERROR_INIT;

	if (routes->tokens == NULL || authorization == NULL ||
		strncasecmp(authorization, BEARER, strlen(BEARER)) != 0) {
		return say(401, "send \"Authorization: Bearer TOKEN\", with a token of the "
				"member's --http-tokens");
	}
	if (blx__http_token_check(routes->tokens, "the file of --http-tokens",
		    authorization + strlen(BEARER), &visitor, &error) != 0) {
		return say(500, error.message);
	}
	if (!visitor.is_known) {
		return say(401, "the token is not valid");
	}
	request->role = visitor.role;
	request->routes = routes;
	return visitor.credentials[0] == '\0'
		       ? route->answer(routes->own, route, request)
		       : answer_as(routes->own, visitor.credentials, route, request);
}

struct http_answer blx__http_route(struct http_routes *routes, struct http_request *request)
{
	const char *method = request->method;
	const char *path = request->path;
	size_t len = strlen(TARGETS_PATH "/");
	size_t i;

	if (strcmp(path, HTTP_ACT_PATH) == 0) {
		return strcmp(method, "POST") == 0 ? answer_guarded(routes, &page_route, request)
						   : say(405, "an action needs POST");
	}
	if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0) {
		return say(405, "this path can only be read");
	}
	if (strncmp(path, HTTP_PAGE_PREFIX, strlen(HTTP_PAGE_PREFIX)) == 0) {
		return answer_guarded(routes, &page_route, request);
	}
	if (strcmp(path, "/livez") == 0) {
		return answer_probe(&routes->live, fault_of_life, routes->own);
	}
	if (strcmp(path, "/readyz") == 0) {
		return answer_probe(&routes->ready, fault_of_readiness, routes->own);
	}
	if (strncmp(path, TARGETS_PATH "/", len) == 0 && path[len] != '\0') {
		path = TARGETS_PATH;
	}
	for (i = 0; i < sizeof table / sizeof table[0]; i++) {
		if (strcmp(path, table[i].path) == 0) {
			return answer_guarded(routes, &table[i], request);
		}
	}
	return answer_file(path);
}
