/* SPDX-License-Identifier: Apache-2.0 */
/* A verb is declared once, with its arguments, options and help, on the page of its noun in
 * docs/commands. The build makes the table of these. Parsing, help and completion know only
 * that table. */
#ifndef BLX_CLI_VERB_H
#define BLX_CLI_VERB_H

#include "opt.h"

#include <blixard/blixard.h>

struct ctx;

enum verb_flags {
	VERB_MEMBER = 1,  /* talks to a member: takes --socket and --timeout */
	VERB_TIMEOUT = 2, /* takes --timeout only */
	VERB_SAME = 4,    /* its arguments are things of one kind; a message names a single one */
	VERB_HERE = 8,    /* changes the member that it talks to, which must therefore be named */
	VERB_DRAWS = 16,  /* --output may also be svg or html */
	VERB_LONG = 32,  /* may outlast its timeout, or handles signals: a shell starts a process */
	VERB_READY = 64, /* implies --wait-ready */
	VERB_CONNECTED = 128 | VERB_MEMBER, /* ctx->client is connected when the function begins */
};

/* A public call that takes the first argument of the verb. */
typedef int (*verb_call)(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);

struct verb_code {
	int (*run)(struct ctx *ctx); /* returns the exit code; NULL: out_done() */
	unsigned flags;              /* enum verb_flags */
	verb_call call;              /* precedes run */
	const void *data;            /* for a function that serves several verbs */
	int record;                  /* enum blx_record_kind, if run serves several kinds */
};

/* Gives the verb "kv put", here kv_put, its function, its flags and further fields. */
#define VERB_BY(name, run, ...) const struct verb_code verb_##name = {run, __VA_ARGS__}
/* The same as the head of the verb's own function, whose parameter is ctx. */
#define VERB(name, ...)                                                                            \
	static int name(struct ctx *ctx);                                                          \
	VERB_BY(name, name, __VA_ARGS__);                                                          \
	static int name(struct ctx *ctx)
/* For a verb that is only a verb_call. */
#define VERB_CALLS(name, function) VERB_BY(name, NULL, VERB_MEMBER, function)
/* The data of verbs that differ only in their public call: a pointer to a constant of that type. */
#define VERB_DATA(type, function) (&(const type){function})

#define VERB_WORDS_ANY            ((size_t)-1)

struct verb {
	const char *noun;
	const char *name;  /* NULL: the noun is the verb */
	const char *words; /* the arguments, as the usage line shows them */
	size_t words_min;
	size_t words_max;
	const char *summary;
	const char *notes;      /* more lines for its help */
	const struct opt *opts; /* its own options */
	const struct verb_code *code;
};

/* Ends with NULL. */
extern const struct verb *const verbs[];
/* The lines of the first screen of the help: the everyday verbs, and the other nouns. */
extern const char verbs_by_task[];

/* The options of all verbs, and those for verbs with VERB_MEMBER or VERB_TIMEOUT. */
extern const struct opt verb_opts_common[];

/* Finds a verb. For a noun without verbs, name is ignored. Returns NULL if there is no such
 * verb. */
const struct verb *verb_find(const char *noun, const char *name);
/* Returns the first verb of a noun, or NULL if there is no such noun. */
const struct verb *verb_first(const char *noun);
/* Returns whether the verb takes this option of the common table. */
bool verb_takes(const struct verb *verb, const struct opt *opt);

/* Returns option number i of the verb: its own, then the common ones that it takes. NULL: it has
 * fewer. Without a verb, all common options count. */
const struct opt *verb_opt_at(const struct verb *verb, size_t i);
/* Finds an option among those of the verb, which may be NULL, and then among all common ones. */
const struct opt *verb_opt_find(const struct verb *verb, const char *name, size_t len);

/* Formats "kv put" or "status". The string lasts until the end of the block. */
#define VERB_TITLE(verb) verb_title(verb, (char[BLX_NAME_SIZE]){0})
const char *verb_title(const struct verb *verb, char ret_title[BLX_NAME_SIZE]);

#endif
