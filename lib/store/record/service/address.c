/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/address.h"

#include "store/record/deployment/copy.h"
#include "store/record/table/net.h"
#include "store/record/rule/scan.h"
#include "store/record/service/unit_of.h"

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
