/* SPDX-License-Identifier: Apache-2.0 */
#include "exit.h"

#include <blixard/error.h>

int exit_code_of(int code, int outcome)
{
	if (code == BLX_OK) {
		return EXIT_OK;
	}
	if (outcome == BLX_OUTCOME_UNKNOWN) {
		return EXIT_UNKNOWN;
	}
	switch (code) {
	case BLX_EINVAL:
		return EXIT_USAGE;
	case BLX_ENOQUORUM:
		return EXIT_NOQUORUM;
	case BLX_ENOENT:
	case BLX_ENOVALUE:
	case BLX_ENOTMEMBER:
		return EXIT_NOTFOUND;
	case BLX_EEXIST:
	case BLX_ECONFLICT:
	case BLX_ECHANGING:
	case BLX_ENOPLACE:
	case BLX_ERESERVED:
	case BLX_EINUSE:
		return EXIT_CONFLICT;
	case BLX_ETIMEOUT:
		return EXIT_UNKNOWN;
	case BLX_EPERM:
	case BLX_EQUOTA:
	case BLX_EREADONLY:
		return EXIT_DENIED;
	default:
		return EXIT_FAILED;
	}
}
