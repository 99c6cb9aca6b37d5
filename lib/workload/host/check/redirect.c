/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/check/redirect.h"

#include "store/record/service/health_check.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

struct authority {
	const char *host;
	size_t host_len;
	unsigned long port; /* 0: invalid */
};

static struct authority authority_parse(const char *text, size_t len, bool is_https)
{
	struct authority authority = {text, len, is_https ? 443 : 80};
	size_t at = len;

	while (at > 0 && text[at - 1] >= '0' && text[at - 1] <= '9') {
		at--;
	}
	if (at > 0 && text[at - 1] == ':') {
		authority.host_len = at - 1;
		authority.port = at < len ? strtoul(text + at, NULL, 10) : 0;
	}
	return authority;
}

static bool is_same_host(const struct authority *a, const struct authority *b)
{
	return a->host_len == b->host_len && strncasecmp(a->host, b->host, a->host_len) == 0;
}

/* A server that gets a Host may add the port that it listens at, or keep that of the header. */
static bool origin_has(const struct blx__origin *origin, const struct authority *target)
{
	const char *name = origin->host != NULL ? origin->host : origin->address;
	struct authority named = authority_parse(name, strlen(name), origin->is_https);
	struct authority dialed =
		authority_parse(origin->address, strlen(origin->address), origin->is_https);

	return (is_same_host(target, &dialed) && target->port == dialed.port) ||
	       (is_same_host(target, &named) &&
		       (target->port == named.port || target->port == dialed.port));
}

bool blx__redirect_is_local(
	const struct blx__origin *origin, const char *url, char ret_path[BLX__DETAIL_MAX])
{
	const char *scheme = origin->is_https ? "https://" : "http://";
	char path[BLX__DETAIL_MAX];
	struct authority target;
	size_t len;

	if (strncasecmp(url, scheme, strlen(scheme)) != 0) {
		return false;
	}
	url += strlen(scheme);
	len = strcspn(url, "/?#");
	target = authority_parse(url, len, origin->is_https);
	url += len;
	if (!origin_has(origin, &target) ||
		(size_t)snprintf(path, sizeof path, "%s%.*s", url[0] == '/' ? "" : "/",
			(int)strcspn(url, "#"), url) >= sizeof path ||
		!blx__rule_check_path.ok(path)) {
		return false;
	}
	memcpy(ret_path, path, strlen(path) + 1);
	return true;
}
