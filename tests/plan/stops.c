/* SPDX-License-Identifier: Apache-2.0 */
#include "stops.h"

#include "cluster_impl.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct unit *unit_named(const char *service, const char *name)
{
	struct host *host = known_host(name);
	char unit[BLX_UNIT_NAME_SIZE];

	(void)snprintf(unit, sizeof unit, "%s.service", service);
	for (unsigned i = 0; i < host->count; i++) {
		if (strcmp(host->list[i].name, unit) == 0) {
			return &host->list[i];
		}
	}
	(void)fprintf(stderr, "%s has no unit %s\n", name, unit);
	exit(2);
}

static void set_upgrading(struct host *host, bool is_upgrading)
{
	host->is_upgrading = is_upgrading;
	for (unsigned i = 0; i < host->count; i++) {
		host->list[i].changed = true;
	}
}

void upgrade_begin(char **args)
{
	set_upgrading(known_host(args[0]), true);
}

void upgrade_end(char **args)
{
	set_upgrading(known_host(args[0]), false);
}

void agentd_set_age(char **args)
{
	known_host(args[0])->has_old_agentd = strcmp(args[1], "old") == 0;
}

void stop_by_hand(char **args)
{
	struct unit *unit = unit_named(args[0], args[1]);

	unit->status.active = BLX_UNIT_INACTIVE;
	unit->changed = true;
}

void fail_with_result(char **args)
{
	struct unit *unit = unit_named(args[0], args[2]);

	unit->status.active = BLX_UNIT_HAS_FAILED;
	(void)snprintf(unit->status.result, sizeof unit->status.result, "%s", args[1]);
	unit->changed = true;
}

void upgrade_replace(char **args)
{
	struct unit *unit = unit_named(args[0], args[1]);

	unit->replaced_pid = unit->status.main_pid;
	unit->changed = true;
}

bool stop_precedes(char **args)
{
	char word[BLX_UNIT_NAME_SIZE];

	(void)snprintf(word, sizeof word, " %s.service", args[1]);
	return strstr(unit_named(args[0], args[2])->stops_before, word) != NULL;
}

bool stop_precedes_nothing(char **args)
{
	return unit_named(args[0], args[1])->stops_before[0] == '\0';
}

bool stop_has_timeout(char **args)
{
	return unit_named(args[0], args[2])->raised_at_stop_ms == strtoul(args[1], NULL, 10);
}
