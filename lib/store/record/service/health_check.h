/* SPDX-License-Identifier: Apache-2.0 */
/* The health check of a service: its defaults, and whether a host can run it. One run of a check is
 * a probe. Pure. */
#ifndef BLX_RECORD_HEALTH_CHECK_H
#define BLX_RECORD_HEALTH_CHECK_H

#include "core/base/error.h"
#include "store/record/table/dict.h"
#include "store/record/table/names.h"
#include "store/record/table/structs.h"

#include <stdbool.h>

#define BLX__CHECK_EVERY_MS         5000
#define BLX__CHECK_EVERY_MIN_MS     100
#define BLX__CHECK_TIMEOUT_MS       1000
#define BLX__CHECK_RISE             1
#define BLX__CHECK_FALL             3
#define BLX__CHECK_GRACE_MS         30000
#define BLX__CHECK_RESTART_AFTER_MS 10000

extern const struct blx__text_rule blx__rule_check_port;
extern const struct blx__text_rule blx__rule_check_path;
extern const struct blx__dict_rule blx__rule_check_headers;

/* A watchdog alone needs no probes: systemd keeps it. */
static inline bool blx__check_has_probe(const struct blx__check *check)
{
	return check->tcp[0] != '\0' || check->http[0] != '\0' || check->https[0] != '\0' ||
	       check->command_count > 0;
}

/* Gives each threshold and time that is 0 its default. */
void blx__check_fill_defaults(struct blx__check *check);

/* Returns the port that a TCP or HTTP check connects to; 0: the service declares no such port. */
uint16_t blx__check_port(const struct blx__service *service);

/* Returns the value of the header Host, borrowed from the packed headers; NULL: there is none. */
const char *blx__check_host(const char *headers);

/* Returns a number that changes with the check and its port; 0: the service has no probes. It
 * depends on the layout of the struct, so it must not be stored or sent. */
int64_t blx__check_digest(const struct blx__service *service);

/* Returns why the check contradicts itself or the service, as a constant; NULL: it does not. */
const char *blx__check_fault(const struct blx__service *service);

#endif
