/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/host_lacks.h"

#include "ops/base/json.h"
#include "ops/base/status.h"

#include <arpa/inet.h>
#include <errno.h>
#include <net/if.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define ASK_MS         1000
#define INTERFACES_MAX 256

/* ---- the key for secrets -------------------------------------------------------- */

/* The member may not read the key, and cannot see a credential of blixard-agentd. */
static bool lacks_key(void)
{
	return secure_getenv("CREDENTIALS_DIRECTORY") == NULL &&
	       access(BLX_SECRET_KEY_FILE, F_OK) != 0 && errno == ENOENT;
}

/* ---- an interface for a floating address ---------------------------------------- */

/* The member's unit forbids netlink, and so getifaddrs(). */

struct net {
	uint8_t ip[16];
	unsigned bits;
};

/* True if either network contains the other's address, as for the keeper of the address. */
static bool overlaps(const struct net *a, const struct net *b)
{
	unsigned bits = a->bits < b->bits ? a->bits : b->bits;

	return memcmp(a->ip, b->ip, bits / 8) == 0 &&
	       (bits % 8 == 0 || (a->ip[bits / 8] ^ b->ip[bits / 8]) >> (8 - bits % 8) == 0);
}

static bool lacks_ipv4(const struct net *wanted)
{
	struct ifreq list[INTERFACES_MAX];
	struct ifconf all = {.ifc_len = sizeof list, .ifc_req = list};
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool lacks =
		fd >= 0 && ioctl(fd, SIOCGIFCONF, &all) == 0 && (size_t)all.ifc_len < sizeof list;

	for (size_t i = 0; lacks && i < (size_t)all.ifc_len / sizeof list[0]; i++) {
		struct sockaddr_in address;
		struct net own = {.bits = 0};

		memcpy(&address, &list[i].ifr_addr, sizeof address);
		memcpy(own.ip, &address.sin_addr, sizeof address.sin_addr);
		lacks = ioctl(fd, SIOCGIFNETMASK, &list[i]) == 0;
		memcpy(&address, &list[i].ifr_netmask, sizeof address);
		own.bits = (unsigned)__builtin_popcount(address.sin_addr.s_addr);
		lacks = lacks && !overlaps(&own, wanted);
	}
	if (fd >= 0) {
		(void)close(fd);
	}
	return lacks;
}

/* A line is the address in 32 digits, the interface's index, the prefix length, and more. */
static bool lacks_ipv6(const struct net *wanted)
{
	FILE *file = fopen("/proc/self/net/if_inet6", "re");
	bool lacks = file != NULL;
	char line[128];

	while (lacks && fgets(line, sizeof line, file) != NULL && strlen(line) > 32) {
		struct net own;
		char *rest;

		for (size_t i = 0; i < sizeof own.ip; i++) {
			own.ip[i] = (uint8_t)strtoul(
				(char[]){line[2 * i], line[2 * i + 1], '\0'}, NULL, 16);
		}
		(void)strtoul(line + 32, &rest, 16);
		own.bits = (unsigned)strtoul(rest, NULL, 16);
		lacks = !overlaps(&own, wanted);
	}
	if (file != NULL) {
		(void)fclose(file);
	}
	return lacks;
}

static bool lacks_interface(const char *address)
{
	bool is_ipv6 = strchr(address, ':') != NULL;
	size_t len = strcspn(address, "/");
	struct net wanted = {.bits = is_ipv6 ? 128 : 32};
	char text[INET6_ADDRSTRLEN];

	(void)snprintf(text, sizeof text, "%.*s", (int)len, address);
	if (address[len] == '/' && strtoul(address + len + 1, NULL, 10) < wanted.bits) {
		wanted.bits = (unsigned)strtoul(address + len + 1, NULL, 10);
	}
	return inet_pton(is_ipv6 ? AF_INET6 : AF_INET, text, wanted.ip) == 1 &&
	       (is_ipv6 ? lacks_ipv6(&wanted) : lacks_ipv4(&wanted));
}

/* ---- all services --------------------------------------------------------------- */

struct node {
	blx_client *client;
	bool is_read;
	json_t *status; /* owned, like the next; NULL: it could not be read */
	blx_place_model *model;
};

/* Returns whether the service's constraints allow this node, whatever it has free. name NULL: also
 * whatever this host reports about the service's unit. */
static bool may_get(struct node *node, const char *name, const json_t *service)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = ASK_MS};
	char *constraints = json_dumps(json_object_get(service, "constraints"), JSON_COMPACT);
	blx_place_request request = {.size = sizeof request,
		.name = name,
		.group = blx__field_string(service, "group"),
		.constraints = constraints};
	blx_place_verdict verdict = BLX_PLACE_VERDICT_INIT;
	blx_place_plan *plan = NULL;
	bool fits = false;

	if (!node->is_read) {
		node->is_read = true;
		(void)blx__status_read(node->client, ASK_MS, &node->status, NULL);
		(void)blx_place_model_read(node->client, &opts, &node->model, NULL);
	}
	if (node->model != NULL) {
		(void)blx_place(node->model, &request, &plan, NULL);
	}
	for (size_t i = 0; blx_place_plan_at(plan, i, &verdict) == 0; i++) {
		fits = fits || (verdict.fits && blx__field_is(node->status, "name", verdict.node));
	}
	blx_place_plan_free(plan);
	free(constraints);
	return fits;
}

void blx__host_lacks_add(blx_client *client, json_t *services, json_t *answer)
{
	struct node node = {.client = client};
	bool has_no_key = lacks_key();
	const char *name;
	json_t *service;

	json_object_foreach(services, name, service)
	{
		bool for_key =
			has_no_key && json_object_size(json_object_get(service, "secrets")) > 0;
		bool for_address = lacks_interface(blx__field_string(service, "address"));
		bool has_address = blx__field_string(service, "address")[0] != '\0';

		if ((for_key || has_address) &&
			(may_get(&node, name, service) ||
				(has_address && may_get(&node, NULL, service)))) {
			json_t *lacks = json_pack("{s:{s:b, s:b, s:b}}", name, "lacks_key", for_key,
				"lacks_interface", for_address, "has_interface",
				has_address && !for_address);

			(void)json_object_update_recursive(answer, lacks);
			json_decref(lacks);
		}
	}
	json_decref(node.status);
	blx_place_model_free(node.model);
}
