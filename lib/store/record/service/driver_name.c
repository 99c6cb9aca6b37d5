/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/driver_name.h"

#include "core/base/error.h"

#include <blixard/record.h>
#include <string.h>

static bool is_driver_name(const char *name)
{
	size_t len =
		strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_");

	return len > 0 && len < BLX_DRIVER_NAME_SIZE && name[len] == '\0';
}

const char *blx__manager_driver(const char *manager)
{
	size_t skip = strlen(BLX__DRIVER_PREFIX);

	return strncmp(manager, BLX__DRIVER_PREFIX, skip) == 0 && is_driver_name(manager + skip)
		       ? manager + skip
		       : NULL;
}

int blx__driver_name_check(const char *name, blx_error *error)
{
	return name != NULL && is_driver_name(name)
		       ? 0
		       : blx__error_set(error, BLX_EINVAL,
				 "driver \"%.40s\": the name must be 1 to %d of a-z A-Z 0-9 - _",
				 name != NULL ? name : "", BLX_DRIVER_NAME_SIZE - 1);
}

static bool is_service_manager(const char *manager)
{
	return blx__manager_name_ok(manager) || blx__manager_driver(manager) != NULL;
}

const struct blx__text_rule blx__rule_service_manager = {is_service_manager,
	"a service manager: \"system\", \"user\" or \"user:UID\", with the UID in plain decimal; "
	"or \"driver:NAME\""};
