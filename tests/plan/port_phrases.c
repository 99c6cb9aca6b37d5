/* SPDX-License-Identifier: Apache-2.0 */
/* What stories do to assigned ports, and say of them and of the arguments of processes. */
#include "ports.h"

#include "story.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void ports_narrow(char **args)
{
	story_ports.count = (unsigned)strtoul(args[0], NULL, 10);
	for (unsigned i = 0; i < world.count; i++) {
		ports_init_host(&world.hosts[i]);
	}
}

void ports_occupy(char **args)
{
	story_ports.occupied = 0;
	for (; *args != NULL && strcmp(*args, "none") != 0; args++) {
		story_ports.occupied |= 1U << (strtoul(*args, NULL, 10) - BLX__ASSIGN_FIRST) % 32;
	}
}

/* NULL: it does not run there. */
static const struct unit *process_of(const char *service, const struct host *host)
{
	char name[BLX_UNIT_NAME_SIZE];

	(void)snprintf(name, sizeof name, "%s.service", service);
	for (unsigned i = 0; i < host->count; i++) {
		if (strcmp(host->list[i].name, name) == 0 &&
			host->list[i].status.active == BLX_UNIT_ACTIVE) {
			return &host->list[i];
		}
	}
	return NULL;
}

/* Returns whether the record has that number, for this host. */
static bool is_published(const char *service, const struct host *host, uint16_t port)
{
	json_t *record = record_of("services", service);
	const char *owner = json_string_value(json_object_get(record, "owner"));
	void *first = json_object_iter(json_object_get(record, "assigned_ports"));
	bool is = owner != NULL && strcmp(owner, host->base.name) == 0 &&
		  json_integer_value(json_object_iter_value(first)) == port;

	json_decref(record);
	return is;
}

bool ports_listens(char **args)
{
	const struct host *host = known_host(args[2]);
	const struct unit *unit = process_of(args[0], host);

	return unit != NULL && unit->port == strtoul(args[1], NULL, 10) &&
	       is_published(args[0], host, unit->port);
}

bool ports_has_args(char **args)
{
	const struct unit *unit = process_of(args[0], known_host(args[2]));
	char expected[TEXT_SIZE];

	(void)snprintf(expected, sizeof expected, ",%s", args[1]);
	for (char *at = strchr(expected, ','); at != NULL; at = strchr(at, ',')) {
		*at = ' ';
	}
	return unit != NULL &&
	       strcmp(unit->args, strcmp(args[1], "none") == 0 ? "" : expected) == 0;
}

bool ports_are_published(char **args)
{
	size_t count = 0;

	for (const struct host *host = world.hosts; host < world.hosts + world.count; host++) {
		for (const struct unit *unit = host->list; unit < host->list + host->count;
			unit++) {
			char service[BLX_NAME_SIZE];

			if (unit->status.active != BLX_UNIT_ACTIVE) {
				continue;
			}
			(void)snprintf(service, sizeof service, "%.*s",
				(int)(strrchr(unit->name, '.') - unit->name), unit->name);
			if (unit->port == 0 || !is_published(service, host, unit->port)) {
				return false;
			}
			count++;
		}
	}
	return count > 0;
}
