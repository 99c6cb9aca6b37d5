/* SPDX-License-Identifier: Apache-2.0 */
/* Which sockets keep a service from a host. tests/live/ports.sh has the real ones. */
#include "workload/host/run/agent_impl.h"
#include "workload/host/check/probe.h"

#include "support/test.h"

#include <stdio.h>

#define NODE "10.0.0.1"

static uint64_t now_ns = BLX__NS_PER_S;

static uint64_t mono_ns(void *data)
{
	return now_ns;
}

static const struct blx__agent_ops ops = {.mono_ns = mono_ns};
static struct blx__servers last_list;
static struct blx__servers previous_list;
static struct blx__probe last = {.is_done = true, .result.servers = &last_list};
static struct blx__probe previous = {.is_done = true, .result.servers = &previous_list};
static struct blx__agent agent;
static struct blx__agent_entry web;
static struct blx__agent_entry other;
static struct blx__agent_entry *awake[] = {&web, &other};

static void begin(void)
{
	agent = (struct blx__agent){.ops = &ops,
		.servers = {.previous = &previous, .last = &last},
		.index = {.awake = awake, .awake_count = 2}};
	web = (struct blx__agent_entry){.agent = &agent,
		.unit = "web.service",
		.known = true,
		.status.active = BLX_UNIT_INACTIVE,
		.wish.wanted = BLX_SERVICE_RUNNING,
		.ports = {.count = 1, .numbers = {80}}};
	other = (struct blx__agent_entry){.agent = &agent, .unit = "other.service"};
	last_list.published.count = blx__endpoint_parse(NODE, &last_list.published.list[0]);
}

TestSuite(taken_ports, .init = begin);

static void listen_once(const char *address, uint16_t port, const char *unit)
{
	struct blx__server *server = &last_list.list[last_list.count++];

	*server = (struct blx__server){.cgroup_id = last_list.count};
	cr_assert(blx__endpoint_parse(address, &server->bound));
	server->bound = blx__endpoint_with_port(server->bound, port);
	(void)snprintf(server->name, sizeof server->name, "%s", unit);
	blx__servers_sort(&last_list);
}

static void listen_at(const char *address, uint16_t port, const char *unit)
{
	listen_once(address, port, unit);
	previous_list = last_list;
}

static uint16_t taken(void)
{
	cr_assert(blx__agent_ports_are_known(&web));
	return web.ports.taken;
}

static void fail_here(int64_t failures)
{
	web.wish.owned = true;
	web.wish.here = true;
	web.wish.seen = BLX_SERVICE_FAILED;
	web.wish.failures = failures;
}

Test(taken_ports, a_socket_counts_from_its_second_list_until_it_is_gone)
{
	listen_at("0.0.0.0", 81, "nginx.service");
	listen_once("::", 80, "nginx.service");
	cr_assert_eq(taken(), 0);
	previous_list = last_list;
	cr_assert_eq(taken(), 80);
	cr_assert_str_eq(web.ports.taker, "nginx.service");
	web.state.retry_ns = 1;
	last_list.count = 0;
	cr_assert_eq(taken(), 0);
	cr_assert_eq(web.state.retry_ns, 0);
}

Test(taken_ports, its_own_unit_and_an_unknown_owner_are_no_other_server)
{
	static const char *const units[] = {"web.service", "web@15-main.service", ""};

	for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
		last_list.count = 0;
		listen_at("0.0.0.0", 80, "nginx.service");
		cr_assert_eq(taken(), 80);
		listen_at("0.0.0.0", 80, units[i]);
		cr_assert_eq(taken(), 0, "%s", units[i]);
	}
}

Test(taken_ports, a_unit_that_the_cluster_accounts_for_is_no_other_server)
{
	listen_at(NODE, 80, "other.service");
	cr_assert_eq(taken(), 80); /* the cluster only observes it */
	other.stray = true;
	cr_assert_eq(taken(), 0);
	other.stray = false;
	other.wish = (struct blx__agent_wish){
		.owned = true, .epoch = 1, .wanted = BLX_SERVICE_RUNNING, .is_copy = true};
	cr_assert_eq(taken(), 80); /* it has not declared the port */
	web.wish.is_copy = true;
	cr_assert_eq(taken(), 0);
	web.wish.is_copy = false;
	other.ports = web.ports;
	cr_assert_eq(taken(), 0);
}

Test(taken_ports, the_owner_reports_only_an_instance_that_has_failed)
{
	listen_at("0.0.0.0", 80, "nginx.service");
	web.wish.owned = true;
	cr_assert_eq(taken(), 0);
	fail_here(1);
	cr_assert_eq(taken(), 80);
	web.status.active = BLX_UNIT_ACTIVE;
	web.wish.seen = BLX_SERVICE_RUNNING;
	cr_assert_eq(taken(), 0);
}

Test(taken_ports, only_the_ports_that_readiness_needs_count_in_advance)
{
	web.ports = (struct blx__agent_ports){.count = 2, .numbers = {80, 9100}};
	listen_at("0.0.0.0", 9100, "exporter.service");
	cr_assert_eq(taken(), 0);
	web.ports.checked = 9100;
	cr_assert_eq(taken(), 9100);
	web.ports.is_on_loopback = true;
	cr_assert_eq(taken(), 0);
}

Test(taken_ports, a_floating_address_is_not_that_of_the_node)
{
	(void)snprintf(web.address, sizeof web.address, "10.0.0.60/24");
	listen_at(NODE, 80, "nginx.service");
	cr_assert_eq(taken(), 0);
	listen_at("0.0.0.0", 80, "nginx.service");
	cr_assert_eq(taken(), 80);
}

Test(taken_ports, a_socket_elsewhere_is_blamed_until_the_service_is_ready)
{
	listen_at("127.0.0.1", 80, "nginx.service");
	fail_here(1);
	cr_assert_eq(taken(), 0);
	fail_here(2);
	cr_assert_eq(taken(), 80);
	web.wish.owned = false;
	now_ns += 3600 * BLX__NS_PER_S;
	cr_assert_eq(taken(), 80);
	web.wish.is_ready = true;
	cr_assert_eq(taken(), 0);
}

Test(taken_ports, the_blame_for_a_copy_expires)
{
	listen_at("127.0.0.1", 80, "nginx.service");
	web.wish.is_copy = true;
	fail_here(2);
	cr_assert_eq(taken(), 80);
	web.wish.owned = false;
	now_ns += 119 * BLX__NS_PER_S;
	cr_assert_eq(taken(), 80);
	now_ns += BLX__NS_PER_S;
	cr_assert_eq(taken(), 0);
}
