/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/health_check.h"

#include "core/base/crc32c.h"
#include "store/record/service/driver_name.h"
#include "store/record/table/net.h"
#include "store/record/service/ports.h"
#include "store/record/service/program.h"
#include "store/record/table/words.h"

#include <stdlib.h>
#include <string.h>

#define DIGITS          "0123456789"
#define ALPHANUMS       DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define HEADER_NAME_MAX 64

static bool path_ok(const char *path)
{
	const char *at = path;

	while (*at > ' ' && *at <= '~' && *at != '#') {
		at++;
	}
	return path[0] == '/' && *at == '\0';
}

const struct blx__text_rule blx__rule_check_port = {blx__port_name_ok,
	"the name of one of the service's \"ports\" in lower case, not its number"};
const struct blx__text_rule blx__rule_check_path = {
	path_ok, "a path such as /healthz, without a host, blanks or \"#\""};

/* strcasecmp() would depend on the locale. */
static bool is_same_header(const char *a, const char *b)
{
	while (*a != '\0' && (*a == *b || ((*a | ' ') == (*b | ' ') && (*a | ' ') >= 'a' &&
						  (*a | ' ') <= 'z'))) {
		a++;
		b++;
	}
	return *a == *b;
}

/* A token of RFC 9110, section 5.6.2. The refused names would change how messages are delimited. */
static bool header_name_ok(const char *name)
{
	size_t len = strspn(name, ALPHANUMS "!#$%&'*+-.^_`|~");

	return len > 0 && len <= HEADER_NAME_MAX && name[len] == '\0' &&
	       !is_same_header(name, "Content-Length") &&
	       !is_same_header(name, "Transfer-Encoding") && !is_same_header(name, "Upgrade");
}

static bool header_value_ok(const char *value)
{
	const char *at = value;

	while (*at >= ' ' && *at <= '~') {
		at++;
	}
	return *at == '\0' && at > value && value[0] != ' ' && at[-1] != ' ';
}

const struct blx__dict_rule blx__rule_check_headers = {
	{header_name_ok, "that of a header, such as Host, but not Content-Length, "
			 "Transfer-Encoding or Upgrade"},
	{header_value_ok, "one line of printable ASCII, without blanks at its ends"}};

const char *blx__check_host(const char *headers)
{
	BLX__DICT_FOREACH (name, headers) {
		if (is_same_header(name, "Host")) {
			return blx__dict_value(name);
		}
	}
	return NULL;
}

static bool host_ok(const char *host)
{
	bool is_v6 = host[0] == '[';
	size_t len = is_v6 ? 1 + strspn(host + 1, DIGITS "abcdefABCDEF:.")
			   : strspn(host, ALPHANUMS "-._");
	const char *port = host + len + (is_v6 && host[len] == ']');
	size_t digits = *port == ':' ? strspn(port + 1, DIGITS) : 0;

	if (len == 0 || len >= BLX__DETAIL_MAX - sizeof "]:65535" || (is_v6 && host[len] != ']')) {
		return false;
	}
	return *port == '\0' ||
	       (digits > 0 && digits < sizeof "65535" && port[1 + digits] == '\0' &&
		       strtoul(port + 1, NULL, 10) <= UINT16_MAX);
}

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

static const char *check_port_name(const struct blx__service *service)
{
	const struct blx__check *check = &service->check;

	if (!is_http(check)) {
		return check->tcp;
	}
	if (check->port[0] != '\0') {
		return check->port;
	}
	if (service->ports_count == 1) {
		return service->ports[0].name;
	}
	return check->http[0] != '\0' ? "http" : "https";
}

uint16_t blx__check_port(const struct blx__service *service)
{
	return blx__service_port(service, check_port_name(service));
}

int64_t blx__check_digest(const struct blx__service *service)
{
	const struct blx__check *check = &service->check;
	uint16_t port;
	uint32_t crc;

	if (!blx__check_has_probe(check)) {
		return 0;
	}
	port = blx__check_port(service);
	/* Decoding zeroes what it does not fill. */
	crc = blx__crc32c(
		blx__crc32c(0, &port, sizeof port), check, offsetof(struct blx__check, headers));
	crc = blx__crc32c(
		crc, check->command, blx__words_len(check->command, check->command_count));
	return 1 + (int64_t)blx__crc32c(crc, check->headers, blx__dict_len(check->headers));
}

static const char *fault_of_request(const struct blx__check *check)
{
	const char *host = blx__check_host(check->headers);

	if (check->loopback && !is_http(check) && check->tcp[0] == '\0') {
		return "\"loopback\" belongs to tcp, http and https";
	}
	if (check->headers[0] != '\0' && !is_http(check)) {
		return "\"headers\" belongs to http and https";
	}
	BLX__DICT_FOREACH (name, check->headers) {
		BLX__DICT_FOREACH (other, check->headers) {
			if (other != name && is_same_header(name, other)) {
				return "two of its \"headers\" have the same name";
			}
		}
	}
	return host != NULL && !host_ok(host)
		       ? "the header Host must be a host with an optional port, such as "
			 "shop.example or shop.example:8080"
		       : NULL;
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
	if (check->every != 0 && check->every < BLX__CHECK_EVERY_MIN_MS) {
		return "\"every\" must be at least 100ms";
	}
	return check->ready_only && check->restart_after != 0
		       ? "\"ready_only\" and \"restart_after\" exclude each other"
		       : fault_of_request(check);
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
	if (service->check.loopback && service->guest_address[0] != '\0') {
		return "\"loopback\" is not for a VM with an address: the host cannot reach the "
		       "loopback of a guest";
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
	if (check->command_count > 0 && !blx__program_may_run(service, check->command)) {
		return blx__service_has_program(service)
			       ? "the program of its command must be a path such as ./bin/check"
			       : "the program of its command must be an absolute path";
	}
	if ((is_http(check) || check->tcp[0] != '\0') &&
		!blx__service_declares_port(service, check_port_name(service))) {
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
