/* SPDX-License-Identifier: Apache-2.0 */
/*
 * plan-queues [ROUNDS]: disturbs settled records at random, one field at a time, also in ways that
 * no host or client would. oracle.c compares each pass with a full one, and no step may fail the
 * assertion of an invariant. Some passes lose their moves.
 */
#include "solo.h"

#include "core/base/assert.h"
#include "core/base/rng.h"
#include "core/base/time.h"
#include "workload/leader/decide/scene/scene_entries.h"
#include "support/seed.h"

#include <stdio.h>
#include <stdlib.h>

#define NODES      3
#define STEPS      24 /* of a round */
#define PICK(list) (list)[below(sizeof(list) / sizeof((list)[0]))]

static const char *const names[] = {"a", "b", "job", "stopped", "vm"};

static const char *const service_fields[] = {"'wanted':'Stopped'", "'wanted':'Running'",
	"'wanted':'Unknown'", "'state':'Starting'", "'seen':'Running'", "'seen':'Stopped'",
	"'seen':'Unknown'", "'seen':'Failed','state':'Failed','failures':3,'failures_max':1",
	"'owner':''", "'node':'n1'", "'seen_node':'n2'", "'epoch':0", "'cpu':20", "'shared':true",
	"'migration':'gone'", "'left':['n9']", "'restart':9,'stop_timeout':700", "'gate_digest':1",
	"'unit':'one.service'", "'without_quorum':'stay'", "'waiver':'HostOff'",
	"'waiver':'Untraced'", "'maintenance':true", "'node_maintenance':true",
	"'reason':'NodeSilent'", "'reason':'UnitActive'", "'reason':'GatePending'",
	"'job_state':'Idle'", "'job_state':'Pending'", "'job_state':'Claimed'",
	"'job_state':'Failed','job_exit':3", "'job_state':'Succeeded'", "'failures_before':2",
	"'left':['n1'],'shared':true", "'receiver':'n2','receiver_epoch':99", "'stop_agreed':0",
	"'colocation':'pair'", "'vm':true",
	"'constraints':[{'kind':'together-with','values':['a']}]"};

static const char *const job_fields[] = {"'history':1", "'overlap':'queue'", "'overlap':'replace'",
	"'missed':'skip'", "'timeout':1", "'suspended':true", "'is_scheduled':false",
	"'is_scheduled':true,'handled_until':'1970-01-01T00:00:01Z'", "'last_run':0",
	"'last_run':9007199254740992", "'last_run':1,'runs':[{'number':1,'state':'Starting'}]",
	"'last_run':2,'runs':[{'number':1,'state':'Queued'},{'number':2,'state':'Lost'}]",
	"'last_run':2,'runs':[{'number':1,'state':'Running'},{'number':2,'state':'Stopped'}]",
	"'last_run':2,'runs':[{'number':1,'state':'Running','ending':'Lost'},{'number':2}]"};

static const char *const node_fields[] = {"'draining':true", "'shutting_down':true",
	"'maintenance':true", "'evicted':true", "'gone':true", "'status':'Failed'",
	"'lease_epoch':7", "'taints':['hot']"};

static const struct {
	const char *dir;
	const char *value;
} records[] = {{"services", ""}, {"placement", ""}, {"placement", "{'node':'n2','epoch':5}"},
	{"uses", ""}, {"uses", "{'node':'n1','host':'n1'}"}, {"reservations", ""},
	{"reservations", "{'node':'n0','state':'Pending','vm':true}"}, {"vms", ""}, {"jobs", ""}};

static struct blx__rng rng;

static unsigned below(size_t limit)
{
	return (unsigned)blx__rng_below(&rng, limit);
}

static bool has_member(const char *node, void *data)
{
	return node[1] < '0' + NODES;
}

static bool holds(const char *name, uint64_t *ret_revision, void *data)
{
	*ret_revision = 1;
	return ((unsigned)name[0] + solo.scene.share.version) % 3 != 0;
}

static void change_share(void)
{
	unsigned version = below(2) * (1 + below(3));

	solo.scene.share = (struct blx__scene_share){.is_sharded = version != 0,
		.is_remote = version == 3,
		.version = version,
		.holds = holds};
}

static void disturb_node(unsigned node)
{
	char name[] = {'n', (char)('0' + node), '\0'};

	switch (below(6)) {
	case 0:
		solo_put_node(node);
		break;
	case 1:
		solo.silent_ns[node] = (int64_t)(below(60) * BLX__NS_PER_S);
		break;
	case 2:
		solo_put("units", name, "{'units':[{'service':'%s','active':true}]}", PICK(names));
		break;
	case 3:
		solo_put(below(2) == 0 ? "units" : "nodes", name, "%s", "");
		break;
	default:
		solo_patch("nodes", name, PICK(node_fields));
	}
}

static void disturb(void)
{
	unsigned record = below(sizeof records / sizeof records[0]);
	const char *name = PICK(names);

	switch (below(11)) {
	case 0:
		solo_put_running(name, below(NODES));
		break;
	case 1:
		change_share();
		break;
	case 2:
	case 3:
		disturb_node(below(NODES));
		break;
	case 4:
	case 5:
		solo_put(records[record].dir, name, "%s", records[record].value);
		break;
	case 6:
		solo_patch("jobs", "job", PICK(job_fields));
		break;
	default:
		solo_patch("services", name, PICK(service_fields));
	}
}

static void begin_round(void)
{
	solo_init(NODES);
	solo.scene.has_member = has_member;
	change_share();
	solo_put_running("a", 0);
	solo_put_running("b", 0);
	if (below(2) == 0) { /* it starts, or the check of its constraints would move it anyway */
		solo_patch("services", "b",
			"'seen':'Unknown','constraints':[{'kind':'together-with','values':['a']}]");
	}
	solo_put_stopped("stopped");
	solo_put_stopped("job");
	if (below(2) == 0) {
		solo_patch("services", "job", "'job_state':'Idle'");
	}
	solo_put("jobs", "job", "{'calendar':'*:*:0/7'}");
	solo_put_running("vm", 1);
	solo_patch("services", "vm", "'vm':true");
	solo_put("vms", "vm",
		"{'state':'Running','wanted':'Running','phase':'Started','host_node':'n1',"
		"'cpu':10,'memory':10,'claims':['cid-3']}");
	solo_put("claims", "cid-3", "vm");
}

int main(int argc, char **argv)
{
	unsigned long rounds = argc > 1 ? strtoul(argv[1], NULL, 10) : 300;
	size_t skipped[BLX__SCENE_ROLLS] = {0};
	size_t moves = 0;

	blx__rng_init(&rng, seed_or(1));
	for (; rounds > 0; rounds--) {
		begin_round();
		for (unsigned step = 0; step < STEPS; step++) {
			solo_pass();
			moves += solo_end_pass(below(4) != 0);
			for (size_t i = 0; i < BLX__SCENE_ROLLS; i++) {
				skipped[i] +=
					solo.scene.rolls[i].count - solo.scene.rolls[i].due_count;
			}
			while (below(3) == 0) {
				disturb();
			}
		}
		solo_finish();
	}
	printf("%zu moves\n", moves);
	for (size_t i = 0; i < BLX__SCENE_ROLLS; i++) {
		(void)fprintf(stderr, "%s: %zu visits were skipped\n", blx__scene_kinds[i].dir,
			skipped[i]);
		POST(skipped[i] > 0 || i == BLX__SCENE_DEPLOYMENTS); /* plan-rollouts has those */
	}
	return 0;
}
