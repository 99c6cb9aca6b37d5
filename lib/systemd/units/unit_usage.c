/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/unit_usage.h"

#include "systemd/units/unit_impl.h"

#include <stdlib.h>
#include <string.h>

#define ANSWER_US 1000000

/* Returns the interface that has the accounting; NULL: such a unit has no control group. */
static const char *interface_of(const char *unit)
{
	static const char *const types[][2] = {{".service", BLX__SD_SERVICE},
		{".slice", BLX__SD_DEST ".Slice"}, {".scope", BLX__SD_DEST ".Scope"},
		{".socket", BLX__SD_DEST ".Socket"}, {".mount", BLX__SD_DEST ".Mount"},
		{".swap", BLX__SD_DEST ".Swap"}};
	const char *suffix = strrchr(unit, '.');

	for (size_t i = 0; suffix != NULL && i < sizeof types / sizeof types[0]; i++) {
		if (strcmp(suffix, types[i][0]) == 0) {
			return types[i][1];
		}
	}
	return NULL;
}

/* systemd answers UINT64_MAX for what it does not count. */
static int read_amount(sd_bus *bus, const char *path, const char *interface, const char *property,
	int64_t *ret_amount)
{
	uint64_t amount = 0;
	int rv = sd_bus_get_property_trivial(
		bus, BLX__SD_DEST, path, interface, property, NULL, 't', &amount);

	if (rv >= 0) {
		*ret_amount = amount <= INT64_MAX ? (int64_t)amount : -1;
	}
	return rv;
}

int blx__unit_usage(const char *manager, const char *address, const char *unit,
	blx_unit_usage *usage, blx_error *error)
{
	const char *interface = interface_of(unit);
	char *path = NULL;
	sd_bus *bus;
	int rv;

	*usage = (blx_unit_usage){.size = sizeof *usage, .cpu_ns = -1, .memory_bytes = -1};
	if (interface == NULL) {
		return 0;
	}
	rv = blx__bus_open_blocking(manager, address, ANSWER_US, &bus, error);
	if (rv != 0) {
		return rv;
	}
	rv = sd_bus_path_encode(BLX__SD_PATH "/unit", unit, &path);
	rv = rv < 0 ? rv : read_amount(bus, path, interface, "MemoryCurrent", &usage->memory_bytes);
	rv = rv < 0 ? rv : read_amount(bus, path, interface, "CPUUsageNSec", &usage->cpu_ns);
	free(path);
	(void)sd_bus_close_unref(bus);
	return rv >= 0 ? 0
		       : blx__error_set(error, BLX_ECONNECT,
				 "read the usage of %s: ask the service manager: %s", unit,
				 strerror(-rv));
}
