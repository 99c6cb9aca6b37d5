/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/http/http_page.h"

#include "core/base/error.h"
#include "ops/base/json_text.h"
#include "ops/base/status.h"
#include "ops/dashboard/page.h"

#include <stdio.h>

struct page_route {
	const char *path;
	enum http_role role; /* the least one */
	page_function *function;
	int (*of_server)(blx_client *client, const struct http_request *request, json_t **ret_json,
		blx_error *error);
};

static int read_session(
	blx_client *client, const struct http_request *request, json_t **ret_json, blx_error *error)
{
	blx_staleness staleness = BLX_STALENESS_INIT;
	json_t *status;
	int rv = blx__status_read(client, PAGE_READ_MS, &status, error);

	if (rv != 0) {
		return rv;
	}
	*ret_json = json_pack("{s:s, s:s, s:s, s:b, s:b, s:b}", "cluster",
		blx__field_string(status, "cluster"), "member", blx__field_string(status, "name"),
		"leader", blx__field_string(status, "leader"), "is_stale",
		blx_staleness_get(client, NULL, PAGE_READ_MS, &staleness, NULL) != 0 ||
			staleness.is_stale,
		"may_inspect", request->role >= HTTP_ROLE_INSPECT, "may_operate",
		request->role >= HTTP_ROLE_OPERATE);
	json_decref(status);
	return 0;
}

static int read_samples(
	blx_client *client, const struct http_request *request, json_t **ret_json, blx_error *error)
{
	return blx__sampler_read(request->routes->sampler, client, ret_json, error);
}

static int read_usage(
	blx_client *client, const struct http_request *request, json_t **ret_json, blx_error *error)
{
	return blx__page_usage(client, request->routes->own, request->query, ret_json, error);
}

static const struct page_route page_routes[] = {
	{"/page/session", HTTP_ROLE_VIEW, .of_server = read_session},
	{"/page/samples", HTTP_ROLE_VIEW, .of_server = read_samples},
	{"/page/board", HTTP_ROLE_VIEW, blx__page_board},
	{"/page/list", HTTP_ROLE_VIEW, blx__page_list},
	{"/page/show", HTTP_ROLE_VIEW, blx__page_show},
	{"/page/releases", HTTP_ROLE_VIEW, blx__page_releases},
	{"/page/shards", HTTP_ROLE_VIEW, blx__page_shards},
	{"/page/placement", HTTP_ROLE_VIEW, blx__page_placement},
	{"/page/usage", HTTP_ROLE_VIEW, .of_server = read_usage},
	{"/page/events", HTTP_ROLE_VIEW, blx__page_events},
	{"/page/logs", HTTP_ROLE_INSPECT, blx__page_logs},
	{"/page/keys", HTTP_ROLE_INSPECT, blx__page_keys},
	{HTTP_ACT_PATH, HTTP_ROLE_OPERATE, blx__page_act},
};

static unsigned status_of(const blx_error *error)
{
	if (error->outcome == BLX_OUTCOME_UNKNOWN) {
		return 504;
	}
	switch (error->code) {
	case BLX_EINVAL:
		return 400;
	case BLX_EPERM:
		return 403;
	case BLX_ENOENT:
	case BLX_ENOVALUE:
	case BLX_ENOTMEMBER:
		return 404;
	case BLX_ECONFLICT:
	case BLX_EEXIST:
	case BLX_ENOPLACE:
	case BLX_EREADONLY:
	case BLX_ERESERVED:
	case BLX_EVERSION:
		return 409;
	default:
		return 503;
	}
}

static int call_route(blx_client *client, const struct page_route *route,
	const struct http_request *request, json_t **ret_json, blx_error *error)
{
	const char *fault = route->role > HTTP_ROLE_VIEW ? blx__http_origin_fault(&request->from,
								   request->routes->is_plain)
							 : NULL;

	if (fault != NULL) {
		return blx__error_set(error, BLX_EPERM, "%s", fault);
	}
	if (request->role < route->role) {
		return blx__error_set(error, BLX_EPERM,
			"this needs a token whose line in --http-tokens ends with %s",
			route->role == HTTP_ROLE_OPERATE ? "\"operate\""
							 : "\"inspect\" or \"operate\"");
	}
	if (request->query == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"each parameter must be UTF-8 without NUL, and occur once");
	}
	return route->function != NULL ? route->function(client, request->query, ret_json, error)
				       : route->of_server(client, request, ret_json, error);
}

static int find_and_call(
	blx_client *client, const struct http_request *request, json_t **ret_json, blx_error *error)
{
	for (size_t i = 0; i < sizeof page_routes / sizeof page_routes[0]; i++) {
		if (strcmp(request->path, page_routes[i].path) == 0) {
			return call_route(client, &page_routes[i], request, ret_json, error);
		}
	}
	return blx__error_set(error, BLX_ENOENT, "not found; reload the page");
}

struct http_answer blx__http_page_answer(blx_client *client, const struct http_request *request)
{
	BLX__C_LOCALE;
	struct http_answer answer = {200, "application/json"};
	blx_error error = BLX_ERROR_INIT;
	json_t *root = NULL;

	if (find_and_call(client, request, &root, &error) == 0) {
		answer.body = blx__json_text_dump(root, JSON_COMPACT);
	} else {
		answer = (struct http_answer){status_of(&error), "text/plain; charset=utf-8"};
		if (asprintf(&answer.body, "%s\n", error.message) < 0) {
			answer.body = NULL;
		}
	}
	json_decref(root);
	return answer;
}
