/* SPDX-License-Identifier: Apache-2.0 */
/*
 * plan-sequences EVENTS EARLY [CONFIGURATION,... [FAULT]]
 *
 * Tries each sequence of up to EVENTS events on a complete deployment. Up to EARLY of them come at
 * any step of what the earlier ones have begun, and the others when that has settled. Each sequence
 * must keep the rules (judge.h), and settle. Sequences that reach equal views share their future,
 * so each view is decided and judged once.
 *
 * FAULT plants a fault (mutate.c). The search then succeeds if the judge finds it.
 */
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "judge.h"
#include "mutate.h"

#include <inttypes.h>
#include <stdlib.h>

#define EVENTS_MAX 6
#define STEPS_MAX  200 /* until a world has settled */
#define RULES_MAX  64
#define BUCKETS    (1U << 18)

static const struct config configs[] = {
	{"plain", 2, 1, -1, .lingers = true},
	{"full", 3, 1, -1, .has_ports = true, .halts = true},
	{"canary", 2, 1, -1, .canaries = 1, .has_ports = true},
	{"all-canaries", 1, 1, -1, .canaries = 1, .halts = true},
	{"no-room", 3, 2, -1, .canaries = 3, .has_ports = true},
	{"surge", 2, 1, 4, .canaries = 2, .auto_promote = true},
	{"parallel", 3, 2, 1, .has_ports = true},
	{"each-node", EACH_NODE, 1, 1, .halts = true},
	{"each-node-canary", EACH_NODE, 1, -1, .canaries = 1},
	{"mixed", 2, 1, -1, .canaries = 1, .is_mixed = true},
};

/* What is known of the future of a node at which an event may come. */
struct future {
	struct node *after[EVENTS];                         /* NULL: the event cannot happen */
	uint64_t sequences[EVENTS_MAX + 1][EVENTS_MAX + 1]; /* by what is left of both, plus 1 */
};

struct node {
	struct world world;
	struct node *same_bucket;
	struct node *next;     /* after a step; itself: it has settled; NULL: not known yet */
	struct future *future; /* owned; may be NULL */
	struct node *parent;   /* that has first led here, by the next */
	int event;             /* EVENTS: a step */
	bool settles;
};

static struct node *buckets[BUCKETS];
static size_t nodes_count;

/* What is being done, for the report of a fault. */
static const struct node *at;
static int event_at;

static const char *broken[RULES_MAX];
static size_t broken_count;

/* ---- faults --------------------------------------------------------------------- */

static void print_way(const struct node *node)
{
	if (node->parent != NULL) {
		print_way(node->parent);
	}
	if (node->event != EVENTS) {
		world_print_event(node->event, stdout);
	}
	world_print(&node->world.view, stdout);
}

void search_fault(const char *rule)
{
	for (size_t i = 0; i < broken_count; i++) {
		if (broken[i] == rule) {
			return;
		}
	}
	PRE(broken_count < RULES_MAX);
	broken[broken_count++] = rule;
	printf("%s: FAULT: %s, after:\n", config->name, rule);
	print_way(at);
	if (event_at != EVENTS) {
		world_print_event(event_at, stdout);
	}
	(void)fflush(stdout);
	if (mutate_expects(rule)) {
		_Exit(0);
	}
}

/* ---- the graph ------------------------------------------------------------------ */

/* Takes the world. */
static struct node *node_of(const struct world *world, struct node *parent, int event)
{
	const uint8_t *bytes = (const uint8_t *)&world->view;
	uint32_t hash = 2166136261U; /* FNV-1a */
	struct node **bucket;
	struct node *node;

	for (size_t i = 0; i < sizeof world->view; i++) {
		hash = (hash ^ bytes[i]) * 16777619U;
	}
	bucket = &buckets[(hash ^ hash >> 18) % BUCKETS];
	for (node = *bucket; node != NULL; node = node->same_bucket) {
		if (memcmp(&node->world.view, &world->view, sizeof world->view) == 0) {
			blx__tree_unref(world->tree);
			return node;
		}
	}
	node = blx__malloc(sizeof *node);
	POST(node != NULL);
	*node = (struct node){
		.world = *world, .same_bucket = *bucket, .parent = parent, .event = event};
	*bucket = node;
	nodes_count++;
	return node;
}

static void forget_nodes(void)
{
	for (size_t i = 0; i < BUCKETS; i++) {
		while (buckets[i] != NULL) {
			struct node *node = buckets[i];

			buckets[i] = node->same_bucket;
			blx__tree_unref(node->world.tree);
			blx__free(node->future);
			blx__free(node);
		}
	}
	nodes_count = 0;
}

/* Makes the steps from the node until the world has settled. */
static void settle(struct node *first)
{
	struct node *node = first;

	for (int steps = 0; !node->settles && node->next != node; steps++) {
		struct world next;

		at = node;
		event_at = EVENTS;
		if (steps == STEPS_MAX) {
			search_fault("the deployment never settles");
			node->next = node;
		} else if (node->next == NULL) {
			world_step(&node->world, &next);
			node->next = node_of(&next, node, EVENTS);
		}
		node = node->next;
	}
	for (node = first; !node->settles; node = node->next) {
		node->settles = true;
	}
}

static void try_events(struct node *node)
{
	for (int event = 0; event < EVENTS; event++) {
		struct world next;

		at = node;
		event_at = event;
		if (world_after(&node->world, event, &next)) {
			node->future->after[event] = node_of(&next, node, event);
			settle(node->future->after[event]);
		}
	}
}

/* Returns the number of sequences whose first event comes at the node, or at a later step. */
static uint64_t search(struct node *node, int events, int early)
{
	bool is_early = node->next != node;
	uint64_t count = 0;

	if (events == 0) {
		return 0;
	}
	if (is_early && early == 0) {
		return search(node->next, events, early);
	}
	if (node->future == NULL) {
		node->future = blx__calloc(1, sizeof *node->future);
		POST(node->future != NULL);
		try_events(node);
	}
	if (node->future->sequences[events][early] != 0) {
		return node->future->sequences[events][early] - 1;
	}
	for (int event = 0; event < EVENTS; event++) {
		if (node->future->after[event] != NULL) {
			count += 1 +
				 search(node->future->after[event], events - 1, early - is_early);
		}
	}
	count += is_early ? search(node->next, events, early) : 0;
	node->future->sequences[events][early] = count + 1;
	return count;
}

/* Short sequences come first, so that a fault is shown with one. */
static uint64_t search_config(int events, int early)
{
	uint64_t count = 0;
	struct world world;
	struct node *node;

	world_begin(&world);
	node = node_of(&world, NULL, EVENTS);
	settle(node);
	while (node->next != node) {
		node = node->next;
	}
	node->parent = NULL;
	for (int depth = 1; depth <= events; depth++) {
		count = search(node, depth, early);
	}
	printf("%s: %" PRIu64 " sequences, %zu states\n", config->name, count, nodes_count);
	(void)fflush(stdout);
	world_end();
	forget_nodes();
	return count;
}

static bool is_listed(const char *name, const char *list)
{
	while (*list != '\0') {
		size_t len = strcspn(list, ",");

		if (len == strlen(name) && strncmp(list, name, len) == 0) {
			return true;
		}
		list += len + (list[len] == ',');
	}
	return false;
}

int main(int argc, char **argv)
{
	long events = argc > 2 ? strtol(argv[1], NULL, 10) : 0;
	long early = argc > 2 ? strtol(argv[2], NULL, 10) : 0;
	uint64_t count = 0;

	if (events < 1 || events > EVENTS_MAX || early < 0 || early > EVENTS_MAX ||
		(argc > 4 && !mutate_plant(argv[4]))) {
		fprintf(stderr, "usage: plan-sequences EVENTS EARLY [CONFIGURATION,... [FAULT]]\n");
		return 2;
	}
	for (config = configs; config < configs + sizeof configs / sizeof *configs; config++) {
		if (argc <= 3 || is_listed(config->name, argv[3])) {
			count += search_config((int)events, (int)early);
		}
	}
	printf("%" PRIu64 " sequences, %zu broken rules\n", count, broken_count);
	return count == 0 || broken_count > 0 || argc > 4;
}
