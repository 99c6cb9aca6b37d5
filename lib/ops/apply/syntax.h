/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A YAML or JSON file as a tree of nodes with their lines. A scalar keeps its spelling, and only
 * the field that takes it gives it a type. So "no", "1.10" and "0755" stay what was typed. Pure.
 */
#ifndef BLX_APPLY_SYNTAX_H
#define BLX_APPLY_SYNTAX_H

#include "ops/apply/problems.h"

#define SYNTAX_DEPTH_MAX 32

#define NO_BREAK_SPACE   "\xc2\xa0"

enum node_kind {
	NODE_EMPTY,  /* YAML: nothing follows the colon or the dash */
	NODE_NULL,   /* JSON's null */
	NODE_PLAIN,  /* a scalar without quotes; in JSON a number, true or false */
	NODE_STRING, /* a quoted scalar */
	NODE_BLOCK,  /* YAML: a scalar behind | or > */
	NODE_LIST,
	NODE_MAP
};

struct node {
	enum node_kind kind;
	size_t line;
	bool is_folded;        /* YAML: a plain scalar that spans lines */
	bool is_tight;         /* YAML: only a comma is between this scalar and the one before it */
	bool is_cut;           /* YAML: a plain scalar before " #word", which is a comment */
	bool is_single_quoted; /* YAML */
	bool is_aliased;       /* YAML: an alias stands for it */
	size_t weight;         /* about its bytes if all aliases in it were spelled out */
	size_t count;
	/* Of a list; of a map, each key followed by its value. The array is owned, the nodes are
	 * borrowed. Aliases make one node an item of several. */
	struct node **items;
	struct node *older; /* the chain by which the tree owns all nodes */
	char text[];        /* of a scalar; otherwise empty */
};

struct syntax {
	const char *file;          /* borrowed */
	struct problems *problems; /* borrowed */
	struct node *documents;    /* a list */
	struct node *newest;       /* owned */
	bool is_json;
};

/* Reads UTF-8 whose lines end in "\n", and which ends in a NUL. Set file and problems first.
 * Returns 0 if there are documents to look at, although they may have had duplicate keys. */
int blx__syntax_read(struct syntax *syntax, const char *text, size_t len);
void blx__syntax_finish(struct syntax *syntax);

/* Names the first no-break space. Text from a web page has them, and they cause errors elsewhere.
 */
void blx__syntax_warn_of_spaces(struct syntax *syntax, const char *text);

/* Returns whether the node stands for no value: nothing, null or ~. */
bool blx__node_is_null(const struct node *node);
/* Returns the spelling of a scalar; NULL: the node is empty, JSON's null, a list or a map. */
const char *blx__node_text(const struct node *node);
/* Returns "a list", "a mapping" and so on. */
const char *blx__node_what(const struct node *node);

/* ---- for the readers ---- */

int blx__syntax_read_json(struct syntax *syntax, const char *text, size_t len);
int blx__syntax_read_yaml(struct syntax *syntax, const char *text, size_t len);

__attribute__((format(printf, 3, 4))) int blx__syntax_refuse(
	struct syntax *syntax, size_t line, const char *format, ...);

/* Returns NULL after reporting the lack of memory. */
struct node *blx__node_create(
	struct syntax *syntax, enum node_kind kind, size_t line, const char *text, size_t len);
int blx__node_append(struct syntax *syntax, struct node *parent, struct node *item);
/* Reports duplicate keys of a complete map, and replaces its merge keys by what they merge. */
int blx__node_close_map(struct syntax *syntax, struct node *map);

#endif
