/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/address.h"

#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/deployment/copy.h"
#include "store/record/table/fields.h"
#include "store/record/table/net.h"
#include "store/record/rule/scan.h"
#include "store/record/service/on_node.h"
#include "store/record/service/unit_of.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

/* A field has only one text for each address. */
bool blx__address_is_same(const char *a, const char *b)
{
	size_t len = strcspn(a, "/");

	return len > 0 && len == strcspn(b, "/") && memcmp(a, b, len) == 0;
}

const char *blx__address_value_fault(const char *address)
{
	static const char *const nets[] = {"127.0.0.0/8", "::1", "::ffff:0:0/96", "fe80::/10"};
	struct blx__ip_net own;
	struct blx__ip_net net;
	bool is = !blx__net_parse(address, &own);

	for (size_t i = 0; !is && i < sizeof nets / sizeof nets[0]; i++) {
		is = blx__net_parse(nets[i], &net) && blx__net_contains(&net, &own);
	}
	return is ? "a floating address cannot be a loopback, link-local or IPv4-mapped one" : NULL;
}

const char *blx__service_address_fault(const struct blx__service *service)
{
	if (service->address[0] == '\0') {
		return NULL;
	}
	if (service->shared) {
		return "a shared service cannot have a floating address, because two hosts may run "
		       "it";
	}
	if (!blx__manager_is(service->manager, "system")) {
		return "a floating address needs a unit of the system's service manager";
	}
	return blx__address_value_fault(service->address);
}

static bool has_address(const struct blx__service *service, void *data)
{
	const char *const *address = data;

	return blx__address_is_same(*address, service->address) && !blx__service_is_copy(service);
}

int blx__address_holder(const struct blx__tree *tree, const char *address,
	const struct blx__item *but, char ret_name[BLX_NAME_SIZE])
{
	return blx__services_scan(
		tree, address, strcspn(address, "/"), but, has_address, (void *)&address, ret_name);
}

int blx__address_node(
	const struct blx__tree *tree, const char *address, char ret_name[BLX_NAME_SIZE])
{
	static const char dir[] = ":nodes"; /* the NUL separates the components */
	BLX__CLEANUP_FREE struct blx__host *node = blx__malloc(sizeof *node);
	struct blx__cursor cursor;
	const struct blx__item *item =
		blx__cursor_seek(&cursor, tree, (const uint8_t *)dir, sizeof dir);
	int rv = node != NULL ? BLX_ENOENT : BLX_ENOMEM;
	char name[BLX__PATH_TEXT_SIZE];
	char ip[BLX__IP_TEXT_SIZE];

	(void)snprintf(ip, sizeof ip, "%.*s", (int)strcspn(address, "/"), address);
	for (; rv == BLX_ENOENT && blx__item_begins(item, dir, sizeof dir);
		item = blx__cursor_next(&cursor)) {
		if (!blx__record_may_name(item, ip)) {
			continue;
		}
		rv = blx__record_decode(blx__record_of(BLX_RECORD_HOST), blx__item_value(item),
			item->value_len, node, NULL);
		if (rv == 0) {
			blx__free(node->extra);
		}
		if (rv == 0 && !node->gone && blx__address_is_same(ip, node->address)) {
			(void)blx__path_format_name(
				blx__item_key(item) + sizeof dir, item->key_len - sizeof dir, name);
			(void)snprintf(ret_name, BLX_NAME_SIZE, "%.63s", name);
		} else if (rv != BLX_ENOMEM) {
			rv = BLX_ENOENT;
		}
	}
	return rv;
}

void blx__node_address_of(const char *member_address, char ret_address[BLX_NAME_SIZE])
{
	const char *colon = strrchr(member_address, ':');
	int brackets = colon != NULL && member_address[0] == '[' && colon[-1] == ']';
	char host[BLX_NAME_SIZE];
	struct blx__ip_net net;

	memset(ret_address, 0, BLX_NAME_SIZE);
	(void)snprintf(host, sizeof host, "%.*s",
		colon != NULL ? (int)(colon - member_address) - 2 * brackets : 0,
		member_address + brackets);
	if (blx__address_value_fault(host) == NULL && blx__net_parse(host, &net)) {
		(void)inet_ntop(net.is_v4 ? AF_INET : AF_INET6, net.is_v4 ? net.ip + 12 : net.ip,
			ret_address, BLX_NAME_SIZE);
	}
}
