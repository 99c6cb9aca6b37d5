/* SPDX-License-Identifier: Apache-2.0 */
/* Which driver a member takes for its units. The daemon is tested in unit/systemd/agentd. */
#include "one.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

static struct one one;

static void begin(void)
{
	one_init(&one, false);
	one_stop(&one);
}

static void end(void)
{
	one_finish(&one);
}

static blx_node_opts services(void)
{
	blx_node_opts opts = BLX_NODE_OPTS_INIT;

	opts.data_dir = one.data_dir;
	opts.election_timeout_ms = 50;
	opts.flags = BLX_NODE_SERVICES;
	return opts;
}

Test(agentd_choice, a_list_for_another_process_is_refused, .init = begin, .fini = end)
{
	blx_node_opts opts = services();

	opts.agentd_socket = BLX_AGENTD_SOCKET;
	opts.allow_file = "/etc/blixard.units";
	cr_assert_eq(blx_node_create(&opts, &one.node, &one.error), BLX_EINVAL);
	cr_assert_not_null(strstr(one.error.message, "to blixard-agentd"), "%s", one.error.message);
	opts.allow_file = NULL;
	opts.manager = "user";
	cr_assert_eq(blx_node_create(&opts, &one.node, &one.error), BLX_EINVAL);
	cr_assert_null(one.node);
}

/* It may be started later, or be restarted at the moment. */
Test(agentd_choice, a_member_runs_while_blixard_agentd_is_away, .init = begin, .fini = end)
{
	blx_node_opts opts = services();
	char socket[192];

	(void)snprintf(socket, sizeof socket, "%s/agentd", one.data_dir);
	opts.agentd_socket = socket;
	cr_assert_eq(blx_node_create(&opts, &one.node, &one.error), 0, "%s", one.error.message);
	cr_assert_eq(blx_node_start(one.node, &one.error), 0, "%s", one.error.message);
	one.client = blx_node_client(one.node);

	(void)one_put(&one, "/:services/web",
		"{\"state\":\"Stopped\",\"node\":\"\",\"wanted\":\"Running\",\"shared\":true}");

	one_wait_for(&one, "/:services/web", "\"reason\":\"ManagerSilent\"");
}
