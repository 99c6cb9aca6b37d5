/* SPDX-License-Identifier: Apache-2.0 */
/* What a host may lack for a unit that it has. Pure. */
#ifndef BLX_RECORD_UNIT_LACK_H
#define BLX_RECORD_UNIT_LACK_H

#include <stdbool.h>
#include <string.h>

/* What a host lacks for a unit, as bits. A unit that runs already is not stopped by any of them. */
enum blx__unit_lack {
	BLX__UNIT_LACKS_PROGRAM = 1, /* of its command, or of ExecStart=; so a start would fail */
	BLX__UNIT_LACKS_USER = 2,    /* or that user's groups or state directory; likewise */
	/* No interface that is up and has a carrier is in the network of its floating address. */
	BLX__UNIT_LACKS_CARRIER = 4,
	/* The guard has failed to start under a valid hold. That matters only to exclusive units.
	 */
	BLX__UNIT_LACKS_GUARD = 8,
	BLX__UNIT_LACKS_PART = 16, /* a part of the unit is missing, or is another service's */
	/* The unit's data risks late writes, and the host cannot reset itself. */
	BLX__UNIT_LACKS_RESET = 32,
	BLX__UNIT_LACKS_ALL = 63
};

/* For the path of a program or library that was replaced under a unit. */
#define BLX__REPLACED_SIZE 96

/* The sub-state of a unit that is down, and whose cause is about one of its parts. */
#define BLX__SUB_PARTS "parts"

/* Returns whether only the host's packages provide this path. Elsewhere, another unit may mount or
 * fetch a program just before the start. */
static inline bool blx__path_is_packaged(const char *path)
{
	return strncmp(path, "/usr/", 5) == 0 || strncmp(path, "/bin/", 5) == 0 ||
	       strncmp(path, "/sbin/", 6) == 0 || strncmp(path, "/nix/store/", 11) == 0;
}

#endif
