/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks whether systemd lets this process manage a unit. Root may. For other users, systemd asks
 * polkit at each operation. systemd has no call that only checks this. The code therefore takes a
 * reference on the unit, which needs the same permission and changes nothing, and then drops it.
 */
#include "core/base/assert.h"
#include "systemd/units/unit_impl.h"

#include <string.h>
#include <unistd.h>

static bool is_refusal(const sd_bus_error *error)
{
	return sd_bus_error_has_name(error, SD_BUS_ERROR_ACCESS_DENIED) ||
	       sd_bus_error_has_name(error, SD_BUS_ERROR_INTERACTIVE_AUTHORIZATION_REQUIRED);
}

static int on_ref(sd_bus_message *m, void *data, sd_bus_error *ret_error)
{
	struct blx__unit_may *may = data;
	blx_error error = BLX_ERROR_INIT;

	(void)ret_error;
	may->slot = sd_bus_slot_unref(may->slot);
	if (!sd_bus_message_is_method_error(m, NULL)) {
		(void)sd_bus_call_method_async(may->bus, NULL, BLX__SD_DEST, may->path,
			BLX__SD_UNIT, "Unref", NULL, NULL, "");
	} else if (is_refusal(sd_bus_message_get_error(m))) {
		(void)blx__error_set(&error, BLX_EPERM,
			"systemd does not let user %u manage it: run blixard-agentd beside the "
			"member, or allow it by polkit",
			(unsigned)geteuid());
	}
	may->cb(may, &error);
	return 0;
}

bool blx__unit_may_is_asked(const struct blx__unit_manager *manager)
{
	const struct blx__unit_bus *bus = manager->owner;

	return bus->is_user && manager->name[0] == '\0' &&
	       (bus->manager == NULL || strcmp(bus->manager, "system") == 0);
}

bool blx__unit_may_all(const struct blx__unit_manager *manager)
{
	return !blx__unit_may_is_asked(manager) && manager->owner->guard_command != NULL;
}

/* Exclusive units and command lines need root. systemd starts new units, such as the guard, only
 * for users who may do everything, and only root can write drop-ins. */
int blx__unit_may_check(const struct blx__unit_manager *manager,
	const struct blx__unit_watch *watch, blx_error *error)
{
	if (watch->gated && manager->owner->guard_command == NULL) {
		return blx__error_set(error, BLX_EPERM,
			"%s is exclusive and cannot run without a guard; give the member the path "
			"of the blixard command",
			watch->unit);
	}
	if (watch->is_probe || !blx__unit_may_is_asked(manager) ||
		(!watch->exclusive && watch->program == NULL)) {
		return 0;
	}
	return blx__error_set(error, BLX_EPERM,
		"%s: %s needs root: run blixard-agentd beside the member", watch->unit,
		watch->exclusive ? "a service that is not shared" : "a command line");
}

void blx__unit_may_begin(struct blx__unit_may *may, sd_bus *bus, const char *path)
{
	PRE(may->cb != NULL); /* it is called much later */
	PRE(may->slot == NULL);

	may->bus = bus;
	may->path = path;
	/* A failure means that the connection is being lost. The unit is read again after that. */
	(void)sd_bus_call_method_async(
		bus, &may->slot, BLX__SD_DEST, path, BLX__SD_UNIT, "Ref", on_ref, may, "");
}

void blx__unit_may_drop(struct blx__unit_may *may)
{
	may->slot = sd_bus_slot_unref(may->slot);
}
