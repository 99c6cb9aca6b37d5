/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/use.h"

#include "store/kv/path.h"
#include "store/kv/slots.h"
#include "store/record/service/ports.h"
#include "store/record/rule/rule.h"
#include "store/record/service/unit_of.h"

#include <string.h>

void blx__use_of(
	const char *name, const struct blx__service *service, struct blx__service_use *ret_use)
{
	bool is_owned = service->owner[0] != '\0';
	bool has_ended =
		service->seen == BLX_SERVICE_STOPPED || service->seen == BLX_SERVICE_FAILED;

	memset(ret_use, 0, sizeof *ret_use);
	if (service->epoch == 0 || service->seen_node[0] == '\0') {
		return; /* the cluster has not placed it */
	}
	if (service->node[0] != '\0' && (is_owned || service->state != BLX_SERVICE_STOPPED)) {
		memcpy(ret_use->node, service->node, sizeof ret_use->node);
		memcpy(ret_use->group, service->group, sizeof ret_use->group);
		ret_use->cpu = service->cpu;
		ret_use->memory = service->memory;
	}
	if (is_owned || (!service->shared && !has_ended)) {
		memcpy(ret_use->host, service->seen_node, sizeof ret_use->host);
	}
	if (!blx__service_has_ended(service)) {
		blx__unit_of(name, service, ret_use->unit);
		memcpy(ret_use->manager, service->manager, sizeof ret_use->manager);
	}
}

uint64_t blx__use_digest(const struct blx__service_use *use)
{
	const char *const texts[] = {use->node, use->group, use->host, use->unit, use->manager};
	uint64_t parts[7] = {(uint64_t)use->cpu, (uint64_t)use->memory};
	size_t i;

	if (use->node[0] == '\0' && use->unit[0] == '\0') {
		return 0;
	}
	for (i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		parts[2 + i] = blx__shard_hash(texts[i], strlen(texts[i]));
	}
	return blx__shard_hash(parts, sizeof parts) | 1;
}

void blx__use_add_ports(struct blx__service_use *use, const struct blx__service *service)
{
	struct blx__host_ports ports = blx__host_ports_of(service);

	if (use->node[0] == '\0' || ports.count == 0) {
		return;
	}
	use->ports_count = 0;
	for (size_t i = 0; i < service->ports_count; i++) {
		if (service->ports[i].number != 0) {
			use->ports[use->ports_count++] = service->ports[i];
		}
	}
	use->floating = ports.is_floating;
}

uint32_t blx__use_ports_digest(const struct blx__service_use *use)
{
	struct blx__host_ports ports = blx__host_ports_of_use(use);

	return ports.count > 0 ? (uint32_t)blx__shard_hash(&ports, sizeof ports) | 1 : 0;
}

uint32_t blx__use_unit_hash(const char *unit)
{
	return unit[0] != '\0' ? (uint32_t)blx__shard_hash(unit, strlen(unit)) | UINT32_C(1) << 31
			       : 0;
}

bool blx__use_key_is(const uint8_t *key, size_t key_len, const uint8_t **ret_name, size_t *ret_len)
{
	size_t at = sizeof BLX__USES_DIR; /* the NUL separates the components */

	if (key_len <= at || memcmp(key, BLX__USES_DIR, at) != 0 ||
		memchr(key + at, BLX__KEY_SEPARATOR, key_len - at) != NULL) {
		return false;
	}
	*ret_name = key + at;
	*ret_len = key_len - at;
	return true;
}
