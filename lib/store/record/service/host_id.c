/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/host_id.h"

#include "core/base/assert.h"

#include <stdio.h>
#include <string.h>

#define FORMER     "@former"
#define FORMER_LEN (sizeof FORMER - 1)

bool blx__host_is(struct blx__host_id host, const char *node, int64_t member)
{
	return strcmp(node, host.name) == 0 && (member == 0 || member == host.member);
}

static size_t find_member(const struct blx__service *service, const char *node)
{
	size_t i = 0;

	while (i < service->node_members_count &&
		strcmp(service->node_members[i].node, node) != 0) {
		i++;
	}
	return i;
}

int64_t blx__service_member_of(const struct blx__service *service, const char *node)
{
	size_t i = find_member(service, node);

	return i < service->node_members_count ? service->node_members[i].member : 0;
}

bool blx__service_means(
	const struct blx__service *service, const char *node, struct blx__host_id host)
{
	return blx__host_is(host, node, blx__service_member_of(service, node));
}

bool blx__service_has_namesake(const struct blx__service *service, struct blx__host_id host)
{
	return !blx__service_means(service, host.name, host);
}

/* Only an invalid record has more nodes than fit: a shared service has no data, and a VM neither
 * has data nor is shared. */
static size_t list_add(const char *nodes[BLX__NODE_MEMBERS_MAX], size_t count, const char *node)
{
	for (size_t i = 0; i < count; i++) {
		if (strcmp(nodes[i], node) == 0) {
			return count;
		}
	}
	if (node[0] == '\0' || count == BLX__NODE_MEMBERS_MAX) {
		return count;
	}
	nodes[count] = node;
	return count + 1;
}

size_t blx__service_list_hosts(const struct blx__service *service, const char *storage_node,
	const char *ret_nodes[BLX__NODE_MEMBERS_MAX])
{
	const char *const single[] = {service->seen_node, service->owner, service->receiver,
		service->data_accepted, storage_node};
	size_t count = 0;

	for (size_t i = 0; i < sizeof single / sizeof single[0]; i++) {
		count = list_add(ret_nodes, count, single[i]);
	}
	for (size_t i = 0; i < service->data_nodes_count; i++) {
		count = list_add(ret_nodes, count, service->data_nodes[i]);
	}
	for (size_t i = 0; i < service->left_count; i++) {
		count = list_add(ret_nodes, count, service->left[i]);
	}
	return count;
}

void blx__service_add_member(struct blx__service *service, struct blx__host_id host)
{
	size_t i = find_member(service, host.name);

	PRE(strlen(host.name) < BLX_NAME_SIZE);

	if (i == service->node_members_count && i < BLX__NODE_MEMBERS_MAX && host.member != 0 &&
		host.member != BLX__MEMBER_RECOVERED) {
		service->node_members[i] = (struct blx__node_member){.member = host.member};
		memcpy(service->node_members[i].node, host.name, strlen(host.name));
		service->node_members_count++;
	}
}

void blx__service_remove_member(struct blx__service *service, const char *node)
{
	size_t i = find_member(service, node);

	if (i < service->node_members_count) {
		size_t last = --service->node_members_count;

		memmove(service->node_members + i, service->node_members + i + 1,
			(last - i) * sizeof service->node_members[0]);
		memset(service->node_members + last, 0, sizeof service->node_members[0]);
	}
}

/* ---- former hosts ----------------------------------------------------------------- */

bool blx__host_is_former(const char *node)
{
	size_t len = strlen(node);

	return len > FORMER_LEN && strcmp(node + len - FORMER_LEN, FORMER) == 0;
}

void blx__host_make_former(char node[BLX_NAME_SIZE])
{
	size_t len = strnlen(node, BLX_NAME_SIZE - sizeof FORMER);

	if (len > 0 && !blx__host_is_former(node)) {
		while (len > 1 && ((unsigned char)node[len] & 0xc0) == 0x80) {
			len--; /* a cut within a character would not be valid UTF-8 */
		}
		memset(node + len, 0, BLX_NAME_SIZE - len);
		memcpy(node + len, FORMER, sizeof FORMER);
	}
}

void blx__host_plain_name(const char *node, char ret_name[BLX_NAME_SIZE])
{
	size_t len = strlen(node) - (blx__host_is_former(node) ? FORMER_LEN : 0);

	PRE(len < BLX_NAME_SIZE);

	memset(ret_name, 0, BLX_NAME_SIZE);
	(void)snprintf(ret_name, BLX_NAME_SIZE, "%.*s", (int)len, node);
}
