/* SPDX-License-Identifier: Apache-2.0 */
/* What a client may write of a VM. */
#include "store/record/rule/rule_impl.h"

#include "store/record/vm/vm.h"

/* A VM needs the service of its name. It may take over that of a removed VM, which is at rest. */
static int check_name_is_free(const struct change *change)
{
	const struct blx__item *item = blx__rule_item_of(change, BLX_RECORD_SERVICE, change->name);
	void *service = NULL;
	int rv = blx__rule_decode(BLX_RECORD_SERVICE, item, &service);

	if (rv == 0 && item != NULL && !((const struct blx__service *)service)->vm) {
		rv = blx__rule_refuse(change, BLX_ECONFLICT,
			"a service has this name: give the VM another, or remove that");
	}
	blx__rule_free(BLX_RECORD_SERVICE, service);
	return rv;
}

int blx__rule_check_vm_nodes(
	const struct change *change, const struct blx__vm *before, const struct blx__vm *after)
{
	bool was_managed = before != NULL && blx__vm_is_managed(before);
	int rv = blx__rule_check_node(change, was_managed ? before->home : "", after->home);

	return rv != 0 ? rv
		       : blx__rule_check_node(
				 change, was_managed ? before->prefer : "", after->prefer);
}

int blx__rule_check_vm(
	const struct change *change, const struct blx__vm *before, const struct blx__vm *after)
{
	bool was_managed = before != NULL && blx__vm_is_managed(before);
	const char *why;
	int rv = blx__vm_check(change->name, before, after, &why);

	if (rv != 0 || after == NULL || !blx__vm_is_managed(after)) {
		return rv != 0 ? blx__rule_refuse(change, rv, why) : 0;
	}
	if (blx__rule_is_kept(change->item)) {
		return blx__rule_refuse_conditions(change);
	}
	rv = blx__rule_check_vm_nodes(change, before, after);
	return rv != 0 || was_managed ? rv : check_name_is_free(change);
}
