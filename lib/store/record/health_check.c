/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/health_check.h"

#include "core/base/crc32c.h"
#include "store/record/driver_name.h"
#include "store/record/net.h"
#include "store/record/ports.h"

#include <string.h>

static bool path_ok(const char *path)
{
	const char *at = path;

	while (*at > ' ' && *at <= '~' && *at != '#') {
		at++;
	}
	return path[0] == '/' && *at == '\0';
}

const struct blx__text_rule blx__rule_check_port = {
	blx__port_name_ok, "the name of one of the service's \"ports\", not its number"};
const struct blx__text_rule blx__rule_check_path = {
	path_ok, "a path such as /healthz, without a host, blanks or \"#\""};

static void fill(int64_t *value, int64_t usual)
{
	*value = *value != 0 ? *value : usual;
}

void blx__check_fill_defaults(struct blx__check *check)
{
	fill(&check->every, BLX__CHECK_EVERY_MS);
	fill(&check->timeout,
		check->every < BLX__CHECK_TIMEOUT_MS ? check->every : BLX__CHECK_TIMEOUT_MS);
	fill(&check->rise, BLX__CHECK_RISE);
	fill(&check->fall, BLX__CHECK_FALL);
	fill(&check->grace, BLX__CHECK_GRACE_MS);
	fill(&check->restart_after, BLX__CHECK_RESTART_AFTER_MS);
}

static bool is_http(const struct blx__check *check)
{
	return check->http[0] != '\0' || check->https[0] != '\0';
}

uint16_t blx__check_port(const struct blx__service *service)
{
	const struct blx__check *check = &service->check;

	if (!is_http(check)) {
		return blx__service_port(service, check->tcp);
	}
	if (check->port[0] != '\0') {
		return blx__service_port(service, check->port);
	}
	return service->ports_count == 1
		       ? service->ports[0].number
		       : blx__service_port(service, check->http[0] != '\0' ? "http" : "https");
}

int64_t blx__check_digest(const struct blx__service *service)
{
	uint16_t port;

	if (!blx__check_has_probe(&service->check)) {
		return 0;
	}
	port = blx__check_port(service);
	/* Decoding zeroes what it does not fill. */
	return 1 + (int64_t)blx__crc32c(blx__crc32c(0, &port, sizeof port), &service->check,
			   sizeof service->check);
}

static const char *fault_of_kind(const struct blx__check *check)
{
	int kinds = (check->tcp[0] != '\0') + (check->http[0] != '\0') + (check->https[0] != '\0') +
		    (check->command_count > 0);

	if (kinds > 1) {
		return "it may have only one of tcp, http, https and command";
	}
	if (kinds == 0 &&
		(check->every != 0 || check->timeout != 0 || check->rise != 0 || check->fall != 0 ||
			check->grace != 0 || check->restart_after != 0 || check->ready_only)) {
		return "its times and thresholds need one of tcp, http, https and command";
	}
	if (check->port[0] != '\0' && !is_http(check)) {
		return "\"port\" belongs to http and https; a TCP check is written as tcp: PORT";
	}
	if (check->command_count > 0 && check->command[0][0] != '/') {
		return "the program of its command must be an absolute path";
	}
	if (check->every != 0 && check->every < BLX__CHECK_EVERY_MIN_MS) {
		return "\"every\" must be at least 100ms";
	}
	return check->ready_only && check->restart_after != 0
		       ? "\"ready_only\" and \"restart_after\" exclude each other"
		       : NULL;
}

/* A link-local address may be that of a cloud's metadata service. */
static bool is_link_local(const char *address)
{
	static const char *const nets[] = {"169.254.0.0/16", "::ffff:169.254.0.0/112", "fe80::/10"};
	struct blx__ip_net own;
	struct blx__ip_net net;
	bool is = false;

	for (size_t i = 0; !is && i < sizeof nets / sizeof nets[0]; i++) {
		is = blx__net_parse(address, &own) && blx__net_parse(nets[i], &net) &&
		     blx__net_contains(&net, &own);
	}
	return is;
}

static const char *fault_of_guest(const struct blx__service *service)
{
	if (service->check.watchdog != 0) {
		return "\"watchdog\" is not for a VM";
	}
	return blx__check_port(service) != 0 && is_link_local(service->guest_address)
		       ? "a guest is not probed at a link-local address"
		       : NULL;
}

const char *blx__check_fault(const struct blx__service *service)
{
	const struct blx__check *check = &service->check;
	const char *fault = fault_of_kind(check);

	if (fault != NULL) {
		return fault;
	}
	if ((is_http(check) || check->tcp[0] != '\0') && blx__check_port(service) == 0) {
		return service->ports_count == 0
			       ? "it needs a port, and the service declares no \"ports\""
			       : "it must name one of the service's \"ports\"";
	}
	if (service->vm) {
		return fault_of_guest(service);
	}
	if (blx__manager_driver(service->manager) != NULL &&
		(check->command_count > 0 || check->watchdog != 0)) {
		return "a workload has no systemd for a command or a watchdog; its driver can "
		       "report its readiness";
	}
	return check->watchdog != 0 && service->command_count == 0
		       ? "\"watchdog\" is for a service with a command; an installed unit has its "
			 "own WatchdogSec="
		       : NULL;
}
