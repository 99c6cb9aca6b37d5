/* SPDX-License-Identifier: Apache-2.0 */
/* A verb is declared once, beside its function, and has a line in verbs.def. Parsing, help and
 * completion know only these declarations. */
#ifndef BLX_CLI_VERB_H
#define BLX_CLI_VERB_H

#include "verb_opts.h"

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

struct verb {
	const char *noun;
	const char *name;  /* NULL: the noun is the verb */
	const char *words; /* the arguments, as the usage line shows them */
	size_t words_min;
	size_t words_max;
	unsigned flags; /* enum verb_flags */
	const char *summary;
	const char *notes;           /* more text for its help; may be NULL */
	const struct opt *opts;      /* its own options; may be NULL */
	int (*run)(struct ctx *ctx); /* returns the exit code */
	verb_call call;              /* precedes run; without run, the verb prints nothing else */
	const void *data;            /* for a function that serves several verbs */
	int record;                  /* enum blx_record_kind, if run serves several kinds */
};

/* The data of verbs that differ only in their public call: a pointer to a constant of that type. */
#define VERB_CALL(type, function) (&(const type){function})

#define VERB_WORDS_ANY            ((size_t)-1)

/* Ends with NULL. */
extern const struct verb *const verbs[];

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
