/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/discovery/dns_cache.h"

#include "ops/base/json.h"
#include "ops/base/timeout.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>

#define NAME_KEPT_MS 100
#define READ_MS      1000

/* Clients fail for as long as a name has no endpoint, as during a migration. */
#define EMPTY_KEPT_MS 10

/* The system's resolver blocks the server, so it is asked seldom. */
#define HOST_KEPT_MS 30000
#define HOSTS_MAX    4096

static int find_endpoints(void *data, const char *name, const blx_endpoints **ret_endpoints)
{
	static const blx_read_opts opts = {.size = sizeof opts, .timeout_ms = READ_MS};
	struct dns_cache *cache = data;
	struct dns_name *kept = NULL;
	struct dns_name *oldest = cache->names;

	for (struct dns_name *at = cache->names; at < cache->names + DNS_NAMES_KEPT; at++) {
		kept = strcmp(at->name, name) == 0 ? at : kept;
		oldest = at->until_ms < oldest->until_ms ? at : oldest;
	}
	if (kept == NULL || kept->until_ms <= blx__timeout_clock_ms()) {
		kept = kept != NULL ? kept : oldest;
		blx_endpoints_free(kept->endpoints);
		kept->endpoints = NULL;
		(void)snprintf(kept->name, sizeof kept->name, "%s", name);
		kept->code =
			blx__resolve(&cache->resolver, name, NULL, &opts, &kept->endpoints, NULL);
		kept->until_ms = blx__timeout_clock_ms() +
				 (kept->code == 0 && blx_endpoints_count(kept->endpoints) == 0
						 ? EMPTY_KEPT_MS
						 : NAME_KEPT_MS);
	}
	*ret_endpoints = kept->endpoints;
	return kept->code;
}

static int find_spelling(void *data, const char *name, const char **ret_spelling)
{
	struct dns_cache *cache = data;
	int rv = blx__dns_names_find(&cache->others, cache->resolver.client, name, ret_spelling);

	/* An outdated replica does not know that a name is absent. */
	return rv == BLX_ENOENT && cache->resolver.staleness.is_stale ? BLX_ENOQUORUM : rv;
}

static const char *key_of(int family)
{
	return family == AF_INET ? "4" : "6";
}

/* After a failure the entry keeps the addresses that it has. */
static void host_resolve(const char *host, json_t *entry)
{
	struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	char ip[NI_MAXHOST];
	struct addrinfo *all;

	if (getaddrinfo(host, NULL, &hints, &all) == 0) {
		(void)json_object_clear(entry);
		for (const struct addrinfo *at = all; at != NULL; at = at->ai_next) {
			if (json_object_get(entry, key_of(at->ai_family)) == NULL &&
				getnameinfo(at->ai_addr, at->ai_addrlen, ip, sizeof ip, NULL, 0,
					NI_NUMERICHOST) == 0) {
				(void)json_object_set_new(
					entry, key_of(at->ai_family), json_string(ip));
			}
		}
		freeaddrinfo(all);
	}
	(void)json_object_set_new(
		entry, "until_ms", json_integer(blx__timeout_clock_ms() + HOST_KEPT_MS));
}

/* NULL: out of memory. */
static const json_t *host_entry(struct dns_cache *cache, const char *host)
{
	json_t *entry;

	if (cache->hosts == NULL || json_object_size(cache->hosts) > HOSTS_MAX) {
		json_decref(cache->hosts);
		cache->hosts = json_object();
	}
	if (json_object_get(cache->hosts, host) == NULL) {
		(void)json_object_set_new(cache->hosts, host, json_object());
	}
	entry = json_object_get(cache->hosts, host);
	if (entry != NULL &&
		json_integer_value(json_object_get(entry, "until_ms")) <= blx__timeout_clock_ms()) {
		host_resolve(host, entry);
	}
	return entry;
}

static int find_host(void *data, const char *host, int family, uint8_t ret_ip[16])
{
	const json_t *entry;

	if (inet_pton(family, host, ret_ip) == 1) {
		return 0;
	}
	if (inet_pton(family == AF_INET ? AF_INET6 : AF_INET, host, ret_ip) == 1) {
		return BLX_ENOENT;
	}
	entry = host_entry(data, host);
	if (inet_pton(family, blx__field_string(entry, key_of(family)), ret_ip) == 1) {
		return 0;
	}
	return json_object_size(entry) > 1 ? BLX_ENOENT : BLX_ECONNECT;
}

struct dns_source blx__dns_cache_source(struct dns_cache *cache)
{
	return (struct dns_source){.endpoints = find_endpoints,
		.spelling = find_spelling,
		.host = find_host,
		.data = cache};
}

void blx__dns_cache_finish(struct dns_cache *cache)
{
	for (size_t i = 0; i < DNS_NAMES_KEPT; i++) {
		blx_endpoints_free(cache->names[i].endpoints);
	}
	blx__dns_names_finish(&cache->others);
	json_decref(cache->hosts);
	blx__resolver_finish(&cache->resolver);
}
