/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/membership/update.h"

#include <blixard/error.h>
#include <string.h>

_Static_assert(BLX__UPDATE_NAME_SIZE == BLX__NAME_LEN_MAX + 1 &&
		       BLX__UPDATE_ADDRESS_SIZE == BLX__ADDRESS_LEN_MAX + 1,
	"an update has room for every name and address");

/* Two members at one address would refuse each other's connections. */
static int address_check(const struct blx__members *members, const struct blx__member *member,
	const char *address, blx_error *error)
{
	unsigned i;

	if (!blx__address_valid(address)) {
		return blx__error_set(error, BLX_EINVAL,
			"%s: address \"%s\": must be HOST:PORT, such as 10.0.0.1:7400 or "
			"[::1]:7400",
			member->name, address);
	}
	if (blx__address_fault(address) != NULL) {
		return blx__error_set(error, BLX_EINVAL, "%s: address \"%s\": %s", member->name,
			address, blx__address_fault(address));
	}
	for (i = 0; i < members->count; i++) {
		const struct blx__member *other = &members->list[i];

		if (other->id != member->id && strcmp(other->address, address) == 0) {
			return blx__error_set(error, BLX_EEXIST, "%s: %s has the address %s",
				member->name, other->name, address);
		}
	}
	return 0;
}

int blx__update_member(const struct blx__members *members, const struct blx__update *update,
	struct blx__member *ret_member, blx_error *error)
{
	const struct blx__member *member = blx__members_find_name(members, update->name);
	int rv = 0;

	if (member == NULL) {
		return blx__error_set(
			error, BLX_ENOTMEMBER, "\"%s\": no member has that name", update->name);
	}
	if (update->address[0] == '\0' && update->pins.count == 0) {
		return blx__error_set(
			error, BLX_EINVAL, "%s: neither an address nor keys given", member->name);
	}
	if (update->address[0] != '\0') {
		rv = address_check(members, member, update->address, error);
	}
	if (rv != 0) {
		return rv;
	}
	*ret_member = *member;
	if (update->address[0] != '\0') {
		memcpy(ret_member->address, update->address, sizeof ret_member->address);
	}
	if (update->pins.count > 0) {
		ret_member->pins = update->pins;
	}
	return 0;
}
