/* SPDX-License-Identifier: Apache-2.0 */
/* The errors of systemd and of the bus, as codes. */
#include "systemd/units/unit_impl.h"

#include <errno.h>
#include <string.h>

static const struct {
	const char *name;
	int code;
} names[] = {
	{BLX__SD_DEST ".NoSuchUnit", BLX_ENOENT},
	{BLX__SD_DEST ".LoadFailed", BLX_EINVAL},
	{BLX__SD_DEST ".BadUnitSetting", BLX_EINVAL},
	{BLX__SD_DEST ".UnitMasked", BLX_EMASKED},
	{BLX__SD_DEST ".UnitExists", BLX_EEXIST},
	{BLX__SD_DEST ".JobTypeNotApplicable", BLX_EINVAL},
	{BLX__SD_DEST ".OnlyByDependency", BLX_EINVAL},
	{BLX__SD_DEST ".TransactionIsDestructive", BLX_ECONFLICT},
	{BLX__SD_DEST ".TransactionJobsConflicting", BLX_ECONFLICT},
	{BLX__SD_DEST ".NoIsolation", BLX_EINVAL},
	{BLX__SD_DEST ".ShuttingDown", BLX_EBUSY},
	{SD_BUS_ERROR_ACCESS_DENIED, BLX_EPERM},
	{SD_BUS_ERROR_AUTH_FAILED, BLX_EPERM},
	{SD_BUS_ERROR_INTERACTIVE_AUTHORIZATION_REQUIRED, BLX_EPERM},
	{SD_BUS_ERROR_INVALID_ARGS, BLX_EINVAL},
	{SD_BUS_ERROR_NO_REPLY, BLX_ECONNECT},
	{SD_BUS_ERROR_DISCONNECTED, BLX_ECONNECT},
	{SD_BUS_ERROR_SERVICE_UNKNOWN, BLX_ECONNECT},
	{SD_BUS_ERROR_NAME_HAS_NO_OWNER, BLX_ECONNECT},
	{SD_BUS_ERROR_TIMEOUT, BLX_ETIMEOUT},
	{SD_BUS_ERROR_NO_MEMORY, BLX_ENOMEM},
	{SD_BUS_ERROR_LIMITS_EXCEEDED, BLX_EBUSY},
	{SD_BUS_ERROR_UNKNOWN_METHOD, BLX_EPROTO},
};

int blx__unit_error(
	const char *what, const char *unit, const sd_bus_error *from, int errnum, blx_error *error)
{
	const char *name = from != NULL && from->name != NULL ? from->name : "";
	const char *text = from != NULL && from->message != NULL ? from->message : strerror(errnum);
	int code =
		errnum == ENOTCONN || errnum == ECONNRESET || errnum == ESHUTDOWN || errnum == EPIPE
			? BLX_ECONNECT
			: BLX_EPROTO;
	size_t i;

	for (i = 0; i < sizeof names / sizeof names[0]; i++) {
		if (strcmp(names[i].name, name) == 0) {
			code = names[i].code;
		}
	}
	return blx__error_set(error, code, "%s %s: %.160s", what, unit, text);
}
