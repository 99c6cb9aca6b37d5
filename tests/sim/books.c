/* SPDX-License-Identifier: Apache-2.0 */
#include "books.h"

#include "sim/world/memory.h"

#include <stdlib.h>

void sim_books_init(struct sim_books *books, struct sim_world *world, unsigned accounts)
{
	unsigned i;

	*books = (struct sim_books){.world = world, .accounts = accounts};
	(void)sim_books_begin(books);
	books->deals[0].writes = books->deals[0].applied = (1u << accounts) - 1;
	for (i = 0; i < accounts; i++) {
		books->deals[0].balance[i] = SIM_BALANCE;
	}
}

void sim_books_finish(struct sim_books *books)
{
	free(books->deals);
}

uint32_t sim_books_begin(struct sim_books *books)
{
	if (books->count == books->cap) {
		books->cap = books->cap * 2 + 256;
		books->deals = sim_resize(books->deals, books->cap * sizeof books->deals[0]);
	}
	books->deals[books->count] = (struct sim_deal){.began = books->ended};
	return books->count++;
}

void sim_books_end(struct sim_books *books, uint32_t id)
{
	books->deals[id].ended = ++books->ended;
}

void sim_books_apply(struct sim_books *books, uint32_t id, unsigned account, uint64_t revision)
{
	struct sim_deal *before = &books->deals[books->latest[account]];
	struct sim_deal *deal = &books->deals[id];

	if ((deal->applied >> account & 1) != 0) {
		sim_fail(books->world, "exactly once: deal %u is applied to account %u again", id,
			account);
		return;
	}
	if (revision <= before->revision[account]) {
		sim_fail(books->world, "no way back: account %u goes from revision %llu to %llu",
			account, (unsigned long long)before->revision[account],
			(unsigned long long)revision);
	}
	before->next[account] = id;
	deal->applied |= 1u << account;
	deal->revision[account] = revision;
	books->latest[account] = id;
}

void sim_books_glance(struct sim_books *books, uint32_t id, unsigned account, uint32_t value)
{
	uint32_t glance = sim_books_begin(books);

	books->deals[glance].began = books->deals[id].began;
	books->deals[glance].reads = 1u << account;
	books->deals[glance].read[account] = value;
	sim_books_end(books, glance);
}

static void check_sum(struct sim_books *books, const uint32_t *values, uint32_t id)
{
	int sum = 0;
	unsigned i;

	for (i = 0; i < books->accounts; i++) {
		sum += books->deals[values[i]].balance[i] - SIM_BALANCE;
	}
	if (sum != 0) {
		sim_fail(books->world, "not serializable: the bank is off by %d at deal %u", sum,
			id);
	}
}

void sim_books_audit(struct sim_books *books, uint32_t id)
{
	books->deals[id].is_audit = true;
	check_sum(books, books->deals[id].read, id);
}

/* ---- the graph ---- */

/* Its nodes are the deals, and then the moments at which deals have ended. */
struct graph {
	struct edge {
		uint32_t from;
		uint32_t next; /* edge to the same node; 0: none */
	} * edges;
	uint32_t edges_count;
	struct node {
		uint32_t edge; /* the next one to follow back; 0: none */
		enum { NEW, ON_PATH, CLEAR } state;
	} * nodes;
	uint32_t *path;
};

static void edge_add(struct graph *graph, uint32_t from, uint32_t to)
{
	if (from != to) {
		graph->edges[++graph->edges_count] = (struct edge){from, graph->nodes[to].edge};
		graph->nodes[to].edge = graph->edges_count;
	}
}

static void deal_add(const struct sim_books *books, struct graph *graph, uint32_t id)
{
	const struct sim_deal *deal = &books->deals[id];
	unsigned i;

	edge_add(graph, books->count + deal->began, id);
	if (deal->ended != 0) {
		edge_add(graph, id, books->count + deal->ended);
		edge_add(graph, books->count + deal->ended - 1, books->count + deal->ended);
	}
	for (i = 0; i < books->accounts; i++) {
		uint32_t replacer = books->deals[deal->read[i]].next[i];

		if (deal->next[i] != 0) {
			edge_add(graph, id, deal->next[i]);
		}
		if ((deal->reads >> i & 1) != 0) {
			edge_add(graph, deal->read[i], id);
			edge_add(graph, id, replacer != 0 ? replacer : id);
		}
	}
}

static void tell_cycle(struct sim_books *books, const uint32_t *path, size_t depth, uint32_t first)
{
	char text[400] = "";
	size_t len = 0;

	do {
		depth--;
		if (path[depth] < books->count && len < sizeof text) {
			len += (size_t)snprintf(text + len, sizeof text - len, " %u", path[depth]);
		}
	} while (path[depth] != first);
	sim_fail(books->world,
		"not serializable: each of these deals precedes the next, in a cycle:%s", text);
}

/* Searches in depth, against the edges. */
static void search(struct sim_books *books, struct graph *graph, uint32_t start)
{
	size_t depth = 0;

	graph->path[depth++] = start;
	while (depth > 0 && !books->world->failed) {
		struct node *node = &graph->nodes[graph->path[depth - 1]];
		const struct edge *edge = &graph->edges[node->edge];

		node->state = node->edge != 0 ? ON_PATH : CLEAR;
		if (node->state == CLEAR) {
			depth--;
		} else if (graph->nodes[edge->from].state == ON_PATH) {
			tell_cycle(books, graph->path, depth, edge->from);
		} else if (graph->nodes[edge->from].state == NEW) {
			graph->path[depth++] = edge->from;
		}
		node->edge = edge->next;
	}
}

static void check_order(struct sim_books *books)
{
	size_t nodes = (size_t)books->count + books->ended + 1;
	struct graph graph = {
		.edges = sim_alloc((books->count * (3 + 3 * (size_t)books->accounts) + 1) *
				   sizeof(struct edge)),
		.nodes = sim_alloc(nodes * sizeof(struct node)),
		.path = sim_alloc(nodes * sizeof(uint32_t))};
	uint32_t id;

	for (id = 0; id < books->count; id++) {
		if (books->deals[id].applied != 0 || books->deals[id].ended != 0) {
			deal_add(books, &graph, id);
		}
	}
	for (id = 0; id < books->count; id++) {
		search(books, &graph, id);
	}
	free(graph.edges);
	free(graph.nodes);
	free(graph.path);
}

static void check_outcome(struct sim_books *books, uint32_t id)
{
	const struct sim_deal *deal = &books->deals[id];

	if (deal->is_denied && deal->applied != 0) {
		sim_fail(books->world, "not applied: deal %u was denied, and is applied", id);
	} else if (deal->applied != 0 && deal->applied != deal->writes) {
		sim_fail(books->world,
			"atomic: deal %u writes the accounts %#x, and is applied to %#x", id,
			deal->writes, deal->applied);
	} else if (deal->ended != 0 && !deal->is_denied && deal->applied != deal->writes) {
		sim_fail(books->world, "acknowledged: deal %u was acknowledged, and is not applied",
			id);
	}
}

/* Returns whether the audit has seen the deal, or a later one, in all accounts that it writes. */
static bool has_all_of(
	const struct sim_books *books, const struct sim_deal *audit, const struct sim_deal *deal)
{
	unsigned i = 0;

	while (i < books->accounts &&
		books->deals[audit->read[i]].revision[i] >= deal->revision[i]) {
		i++;
	}
	return i == books->accounts;
}

/* A cut may show a part before its group has applied it, so this waits for the end. */
static void check_reads(struct sim_books *books, uint32_t id)
{
	const struct sim_deal *deal = &books->deals[id];
	unsigned i;

	for (i = 0; i < books->accounts; i++) {
		const struct sim_deal *writer = &books->deals[deal->read[i]];

		if ((writer->applied >> i & 1) == 0) {
			sim_fail(books->world,
				"dirty read: deal %u reads account %u from deal %u, which is not "
				"applied",
				id, i, deal->read[i]);
		} else if (deal->is_audit && !has_all_of(books, deal, writer)) {
			sim_fail(books->world, "not serializable: deal %u sees a part of deal %u",
				id, deal->read[i]);
		}
	}
}

void sim_books_check(struct sim_books *books)
{
	uint32_t id;

	for (id = 1; id < books->count; id++) {
		check_outcome(books, id);
	}
	for (id = 1; id < books->count; id++) {
		check_reads(books, id);
	}
	check_order(books);
	check_sum(books, books->latest, books->count);
}
