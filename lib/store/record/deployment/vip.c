/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/deployment/vip.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/service/address.h"
#include "store/record/service/on_node.h"
#include "store/record/table/same.h"

#include <stdio.h>
#include <string.h>

#define UNIT_PREFIX BLX__VIP_UNIT_PREFIX
#define UNIT_SUFFIX ".service"

_Static_assert(BLX__DEPLOYMENT_NAME_MAX + sizeof BLX__VIP_SUFFIX <= BLX_NAME_SIZE, "the name fits");

const char *blx__deployment_address(const struct blx__deployment *deployment)
{
	const char *address = json_string_value(
		json_object_get(blx__deployment_target(deployment)->template, "address"));

	return address != NULL ? address : "";
}

int blx__deployment_with_address(const struct blx__tree *tree, const char *address,
	const struct blx__item *but, char ret_name[BLX_NAME_SIZE])
{
	static const char dir[] = BLX__DEPLOYMENTS_DIR; /* the NUL separates the components */
	BLX__CLEANUP_FREE struct blx__deployment *other = blx__malloc(sizeof *other);
	struct blx__cursor cursor;
	const struct blx__item *item =
		blx__cursor_seek(&cursor, tree, (const uint8_t *)dir, sizeof dir);
	int rv = other != NULL ? BLX_ENOENT : BLX_ENOMEM;
	char name[BLX__PATH_TEXT_SIZE];

	for (; rv == BLX_ENOENT && blx__item_begins(item, dir, sizeof dir);
		item = blx__cursor_next(&cursor)) {
		if (blx__key_compare(blx__item_key(item), item->key_len, blx__item_key(but),
			    but->key_len) == 0 ||
			!blx__record_may_name(item, "address")) {
			continue;
		}
		rv = blx__deployment_decode(blx__item_value(item), item->value_len, other, NULL);
		if (rv == 0 && blx__address_is_same(address, blx__deployment_address(other))) {
			(void)blx__path_format_name(
				blx__item_key(item) + sizeof dir, item->key_len - sizeof dir, name);
			(void)snprintf(ret_name, BLX_NAME_SIZE, "%.63s", name);
		} else if (rv != BLX_ENOMEM) {
			rv = BLX_ENOENT;
		}
		blx__deployment_finish(other);
	}
	return rv;
}

void blx__vip_name(const char *name, char ret_name[BLX_NAME_SIZE])
{
	size_t len = strcspn(name, ".");

	PRE(len <= BLX__DEPLOYMENT_NAME_MAX);

	memcpy(ret_name, name, len);
	memcpy(ret_name + len, BLX__VIP_SUFFIX, sizeof BLX__VIP_SUFFIX);
}

bool blx__unit_is_vip(const char *unit, const char *service)
{
	const char *name;
	size_t len;

	if (strncmp(unit, UNIT_PREFIX, strlen(UNIT_PREFIX)) != 0) {
		return false;
	}
	name = unit + strlen(UNIT_PREFIX);
	len = strcspn(name, ".@");
	return strcmp(name + len, UNIT_SUFFIX) == 0 &&
	       (service == NULL || (strncmp(service, name, len) == 0 &&
					   strcmp(service + len, BLX__VIP_SUFFIX) == 0));
}

static bool selects_nodes(const struct blx__constraint *constraint)
{
	return constraint->kind != BLX__CONSTRAINT_APART_FROM &&
	       constraint->kind != BLX__CONSTRAINT_TOGETHER_WITH &&
	       constraint->kind != BLX__CONSTRAINT_MAX_PER_NODE &&
	       constraint->kind != BLX__CONSTRAINT_SPREAD;
}

/* No decider needs these. They keep the doctor from naming what a host lacks that gets no copy. */
static bool follow_constraints(struct blx__service *vip, const struct blx__service *template)
{
	const struct blx__record *of =
		blx__field_find(blx__record_of(BLX_RECORD_SERVICE), "constraints")->of;
	bool is_new = false;
	size_t count = 0;

	for (size_t i = 0; i < template->constraints_count; i++) {
		const struct blx__constraint *from = &template->constraints[i];

		if (selects_nodes(from)) {
			struct blx__constraint *to = &vip->constraints[count++];

			for (size_t k = 0; k < of->count; k++) {
				is_new = is_new || !blx__field_same(&of->fields[k], to, from);
			}
			memcpy(to, from, sizeof *from);
		}
	}
	is_new = is_new || count != vip->constraints_count;
	vip->constraints_count = count;
	return is_new;
}

bool blx__vip_follow(struct blx__service *vip, const struct blx__service *template)
{
	bool is_new = follow_constraints(vip, template) ||
		      vip->without_quorum != template->without_quorum ||
		      vip->fence_timeout != template->fence_timeout;

	vip->without_quorum = template->without_quorum;
	vip->fence_timeout = template->fence_timeout;
	return is_new;
}

void blx__vip_make(const struct blx__service *template, const char *address, int64_t time_ns,
	struct blx__service *ret_vip)
{
	*ret_vip = (struct blx__service){.state = BLX_SERVICE_STOPPED,
		.wanted = BLX_SERVICE_RUNNING,
		.timestamp = time_ns,
		.command_count = 1,
		.command = BLX__VIP_PROGRAM,
		.failures_max = 1, /* a host that cannot add the address passes it on */
		.copy_digest = 1};
	memcpy(ret_vip->copy_of, template->copy_of, sizeof ret_vip->copy_of);
	(void)snprintf(ret_vip->unit, sizeof ret_vip->unit, UNIT_PREFIX "%s" UNIT_SUFFIX,
		template->copy_of);
	(void)snprintf(ret_vip->address, sizeof ret_vip->address, "%s", address);
	(void)blx__vip_follow(ret_vip, template);
	POST(blx__service_is_vip(ret_vip));
}
