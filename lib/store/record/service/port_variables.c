/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/port_variables.h"

#include "store/record/service/driver_name.h"
#include "store/record/service/ports.h"
#include "store/record/table/dict.h"
#include "store/record/table/names.h"
#include "store/record/table/words.h"

#include <stdio.h>
#include <string.h>

#define PREFIX_LEN (sizeof BLX__PORT_VARIABLE_PREFIX - 1)
#define REFERENCE  "${" BLX__PORT_VARIABLE_PREFIX

void blx__port_variable(const char *port, char ret_variable[BLX__PORT_VARIABLE_SIZE])
{
	(void)snprintf(
		ret_variable, BLX__PORT_VARIABLE_SIZE, BLX__PORT_VARIABLE_PREFIX "%.15s", port);
	for (char *at = ret_variable + PREFIX_LEN; *at != '\0'; at++) {
		if (*at == '-') {
			*at = '_';
		} else if (*at >= 'a' && *at <= 'z') {
			*at = (char)(*at - 'a' + 'A');
		}
	}
}

static bool has_prefix(const char *variable)
{
	return strncmp(variable, BLX__PORT_VARIABLE_PREFIX, PREFIX_LEN) == 0;
}

bool blx__variable_is_port(const char *variable, const char *value)
{
	size_t digits = strspn(value, "0123456789");

	return has_prefix(variable) && digits > 0 && digits < sizeof "65535" &&
	       value[digits] == '\0';
}

/* ---- references ----------------------------------------------------------------- */

/* Returns the port that the string begins to refer to, or NULL. */
static const struct blx__port *port_at(const struct blx__service *service, const char *string)
{
	char variable[BLX__PORT_VARIABLE_SIZE];

	if (strncmp(string, REFERENCE, strlen(REFERENCE)) != 0) {
		return NULL;
	}
	for (size_t i = 0; i < service->ports_count; i++) {
		blx__port_variable(service->ports[i].name, variable);
		if (strncmp(string + 2, variable, strlen(variable)) == 0 &&
			string[2 + strlen(variable)] == '}') {
			return &service->ports[i];
		}
	}
	return NULL;
}

char *blx__ports_expand(const struct blx__service *service, const char *string, char *to)
{
	bool has_variables = blx__service_auto_ports(service) > 0;

	while (*string != '\0') {
		const struct blx__port *port =
			has_variables && *string == '$' ? port_at(service, string) : NULL;

		if (port == NULL) {
			*to++ = *string++;
			continue;
		}
		string = strchr(string, '}') + 1;
		to += snprintf(
			to, sizeof "65535", "%u", (unsigned)blx__service_port(service, port->name));
	}
	*to++ = '\0';
	return to;
}

void blx__ports_expand_command(const struct blx__service *service, char *words, size_t count)
{
	char *end = words + blx__words_len(words, count);
	char *to = count > 0 ? words + strlen(words) + 1 : end;

	for (const char *word = to, *next; word < end; word = next) {
		next = blx__words_next(word);
		to = blx__ports_expand(service, word, to);
	}
	memset(to, 0, (size_t)(end - to));
}

/* ---- definitions ---------------------------------------------------------------- */

/* Returns a reference to a port that the service lacks; NULL: the packed strings have none. */
static const char *find_unknown(const struct blx__service *service, const char *strings, size_t len)
{
	const char *end = strings + len;

	for (const char *at = strings;
		(at = memmem(at, (size_t)(end - at), REFERENCE, strlen(REFERENCE))) != NULL; at++) {
		/* A shell has further forms, such as ${BLIXARD_PORT_HTTP:-80}. */
		size_t name_len = strspn(at + 2, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"
						 "abcdefghijklmnopqrstuvwxyz");

		if (at[2 + name_len] == '}' && port_at(service, at) == NULL) {
			return at;
		}
	}
	return NULL;
}

static int check_references(const char *name, const struct blx__service *service, blx_error *error)
{
	const struct blx__check *check = &service->check;
	const char *unknown[] = {find_unknown(service, service->env, blx__dict_len(service->env)),
		find_unknown(service, service->command,
			blx__words_len(service->command, service->command_count)),
		find_unknown(service, check->command,
			blx__words_len(check->command, check->command_count))};
	char variable[BLX__PORT_VARIABLE_SIZE];

	blx__port_variable(service->ports[0].name, variable);
	for (size_t i = 0; i < sizeof unknown / sizeof unknown[0]; i++) {
		if (unknown[i] != NULL) {
			return blx__error_set(error, BLX_EINVAL,
				"service %.64s: %.*s} names none of its ports; the port %s is "
				"${%s}",
				name, (int)(strcspn(unknown[i], "}") % 64), unknown[i],
				service->ports[0].name, variable);
		}
	}
	BLX__DICT_FOREACH (own, service->env) {
		if (has_prefix(own)) {
			return blx__error_set(error, BLX_EINVAL,
				"service %.64s: env: the host sets the variables of its ports; "
				"remove %.64s",
				name, own);
		}
	}
	return 0;
}

/* Returns why the service cannot have such a port; NULL: it can. */
static const char *obstacle_of(const struct blx__service *service)
{
	const char *suffix = strrchr(service->unit, '.');

	if (blx__manager_driver(service->manager) != NULL) {
		return "a workload gets no variables";
	}
	if (service->address[0] != '\0') {
		return "the clients of a floating address need a port that never changes";
	}
	if (suffix != NULL && strcmp(suffix, ".service") != 0) {
		return "only a unit whose name ends with .service gets variables";
	}
	return blx__manager_uid(service->manager) >= 0 && service->command_count == 0
		       ? "an installed unit of another user's manager gets no variables"
		       : NULL;
}

int blx__auto_ports_check(const char *name, const struct blx__service *service, blx_error *error)
{
	if (blx__service_auto_ports(service) == 0) {
		return 0;
	}
	if (obstacle_of(service) != NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"service %.64s: ports: \"auto\" is not possible, because %s; give a number",
			name, obstacle_of(service));
	}
	return check_references(name, service, error);
}
