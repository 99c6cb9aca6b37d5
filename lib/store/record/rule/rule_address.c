/* SPDX-License-Identifier: Apache-2.0 */
/* The rules of rule/rule.h for floating addresses. */
#include "store/record/rule/rule_impl.h"

#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/record/deployment/vip.h"
#include "store/record/service/address.h"
#include "store/record/service/on_node.h"
#include "store/record/cluster/settings.h"

#include <stdio.h>
#include <string.h>

/* Members below version 5 apply the address of a node, so all must. */
static int check_unique(const struct change *change, const char *address)
{
	char holder[BLX_NAME_SIZE];
	char why[BLX__DETAIL_MAX];
	const char *kind = "service";
	int rv = blx__address_holder(change->tree, address, change->item, holder);

	if (rv == BLX_ENOENT) {
		kind = "deployment";
		rv = blx__deployment_with_address(change->tree, address, change->item, holder);
	}
	if (rv == BLX_ENOENT &&
		blx__setting_of(change->tree, BLX__SETTING_VERSION) >= BLX__FORMAT_VIPS) {
		kind = "node";
		rv = blx__address_node(change->tree, address, holder);
	}
	if (rv != 0) {
		return rv == BLX_ENOENT ? 0 : rv;
	}
	(void)snprintf(
		why, sizeof why, "its address %.60s belongs to %s %s", address, kind, holder);
	return blx__rule_refuse(change, BLX_ECONFLICT, why);
}

/* Members below version 5 refuse a short stop timeout, so all must. */
static const char *fault_of(const struct change *change, const struct blx__service *service)
{
	const char *fault = blx__service_address_fault(service);

	if (fault == NULL && service->address[0] != '\0' && service->stop_timeout != 0 &&
		service->stop_timeout < BLX__ADDRESS_STOP_MIN_MS &&
		blx__setting_of(change->tree, BLX__SETTING_VERSION) < BLX__FORMAT_FENCE_TIME) {
		return "a floating address needs a stop timeout of at least 2s, because the kernel "
		       "takes that long to expire it";
	}
	return fault;
}

/* Members of older versions apply any address, so all must until the version is 4. The group of a
 * sharded service does not know the version, so only the check across groups has these rules. */
int blx__rule_check_address(const struct change *change, const struct blx__service *before,
	const struct blx__service *after)
{
	const char *was = before != NULL ? before->address : "";
	const char *fault;

	if (after == NULL || (was[0] == '\0' && after->address[0] == '\0') ||
		change->scope == WITHIN ||
		blx__setting_of(change->tree, BLX__SETTING_VERSION) < BLX__FORMAT_ADDRESSES) {
		return 0;
	}
	fault = fault_of(change, after);
	if (fault != NULL && (before == NULL || fault_of(change, before) == NULL)) {
		return blx__rule_refuse(change, BLX_EINVAL, fault);
	}
	if (strcmp(was, after->address) == 0) {
		return 0;
	}
	if (before != NULL && !blx__service_is_at_rest(before)) {
		return blx__rule_refuse(change, BLX_EPERM,
			"the address can only be changed while the service is stopped: stop it "
			"first");
	}
	return after->address[0] != '\0' ? check_unique(change, after->address) : 0;
}

/* Sets "" if the item is NULL or not valid. BLX_ENOMEM. */
static int read_address(const struct blx__item *item, char ret_address[BLX__IP_TEXT_SIZE])
{
	BLX__CLEANUP_FREE struct blx__deployment *deployment = NULL;
	int rv;

	ret_address[0] = '\0';
	if (item == NULL || !blx__record_may_name(item, "address")) {
		return 0;
	}
	deployment = blx__malloc(sizeof *deployment);
	rv = deployment != NULL ? blx__deployment_decode(
					  blx__item_value(item), item->value_len, deployment, NULL)
				: BLX_ENOMEM;
	if (rv == 0) {
		(void)snprintf(
			ret_address, BLX__IP_TEXT_SIZE, "%s", blx__deployment_address(deployment));
		blx__deployment_finish(deployment);
	}
	return rv == BLX_ENOMEM ? rv : 0;
}

int blx__rule_check_vip(const struct change *change, const struct blx__item *old_item)
{
	char address[BLX__IP_TEXT_SIZE];
	char was[BLX__IP_TEXT_SIZE];
	int rv;

	if (!blx__item_begins(change->item, BLX__DEPLOYMENTS_DIR, sizeof BLX__DEPLOYMENTS_DIR) ||
		change->scope == WITHIN ||
		blx__setting_of(change->tree, BLX__SETTING_VERSION) < BLX__FORMAT_VIPS) {
		return 0;
	}
	rv = read_address(change->item, address);
	if (rv != 0 || address[0] == '\0') {
		return rv;
	}
	rv = read_address(old_item, was);
	return rv != 0 || strcmp(was, address) == 0 ? rv : check_unique(change, address);
}
