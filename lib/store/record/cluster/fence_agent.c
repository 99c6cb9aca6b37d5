/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/cluster/fence_agent.h"

#include "core/base/assert.h"
#include "core/base/fence_agents.h"
#include "store/record/input/secret.h"
#include "store/record/table/names.h"

#include <stdio.h>

static bool is_among(const char *name, const char *const *list)
{
	while (*list != NULL && strcmp(*list, name) != 0) {
		list++;
	}
	return *list != NULL;
}

static bool is_one_line(const char *text)
{
	while ((unsigned char)*text >= ' ' && *text != 0x7f) {
		text++;
	}
	return *text == '\0';
}

/* These agents of Debian succeed while the host runs on: they cut its storage or its network, or
 * only wait for something. */
static bool agent_ok(const char *path)
{
	static const char *const powerless[] = {"fence_brocade", "fence_cisco_mds",
		"fence_heuristics_ping", "fence_ifmib", "fence_kdump", "fence_mpath",
		"fence_sanbox2", "fence_sbd", "fence_scsi", NULL};

	return path[0] == '\0' || (path[0] == '/' && is_one_line(path) &&
					  !is_among(strrchr(path, '/') + 1, powerless));
}

static bool secret_ok(const char *name)
{
	return name[0] == '\0' || blx__secret_name_ok(name);
}

/* The cluster sets the first ones. The next would put the password into a record or a log, or
 * take it from a shell command. The last makes a wrong plug count as off. */
static bool option_ok(const char *name)
{
	static const char *const reserved[] = {"action", "nodename", "password", "passwd",
		"password_script", "passwd_script", "verbose", "verbose_level", "debug",
		"debug_file", "help", "version", "missing_as_off", NULL};
	size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_");

	return name[0] >= 'a' && name[len] == '\0' && len < BLX_NAME_SIZE &&
	       !is_among(name, reserved);
}

const struct blx__text_rule blx__rule_fence_agent = {
	agent_ok, "the absolute path of a fence agent that cuts a host's power"};
const struct blx__text_rule blx__rule_fence_secret = {secret_ok, BLX__SECRET_NAME_MUST_BE};
const struct blx__dict_rule blx__rule_fence_options = {
	{option_ok, "lower-case letters, digits and \"_\", and none of action, nodename, password "
		    "(use fence_secret), verbose, debug, help, version and missing_as_off"},
	{is_one_line, "a string without control characters"}};

bool blx__fence_agent_proves_off(const char *path)
{
	return blx__fence_agent_kind_of(path) == BLX__FENCE_AGENT_PROVES_OFF;
}

const char *blx__fence_agent_flaw(const struct blx__host *node)
{
	BLX__DICT_FOREACH (option, node->fence_options) {
		if (strcmp(option, "network_fencing") == 0) { /* with any value */
			return "with the option network_fencing, it confirms a power-off while the "
			       "host still runs";
		}
	}
	return blx__fence_agent_kind_of(node->fence_agent) == BLX__FENCE_AGENT_POWERLESS
		       ? "it does not cut the power of a host"
		       : NULL;
}

bool blx__fencing_bars_lease(const struct blx__fencing *fencing)
{
	return fencing->order == BLX__FENCE_ORDER_OFF || fencing->state == BLX__FENCING_OFF;
}

bool blx__fence_agent_is_same(const struct blx__host *a, const struct blx__host *b)
{
	return strcmp(a->fence_agent, b->fence_agent) == 0 &&
	       strcmp(a->fence_secret, b->fence_secret) == 0 &&
	       memcmp(a->fence_options, b->fence_options, sizeof a->fence_options) == 0;
}

void blx__fencing_end(struct blx__fencing *fencing, const char *failure, int64_t time_ns)
{
	PRE(fencing->order != BLX__FENCE_ORDER_NONE);
	PRE(failure != NULL || fencing->claimed);

	if (fencing->order == BLX__FENCE_ORDER_OFF) {
		fencing->state = failure == NULL ? BLX__FENCING_OFF : BLX__FENCING_OFF_FAILED;
	} else {
		fencing->state = failure == NULL ? BLX__FENCING_READY : BLX__FENCING_TEST_FAILED;
	}
	fencing->order = BLX__FENCE_ORDER_NONE;
	fencing->claimed = 0;
	fencing->at = time_ns;
	memset(fencing->detail, 0, sizeof fencing->detail);
	(void)snprintf(
		fencing->detail, sizeof fencing->detail, "%s", failure != NULL ? failure : "");
	blx__text_cut_whole(fencing->detail);
}
