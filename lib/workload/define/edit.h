/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An edit defines, changes or removes one service, VM, deployment or job (kinds.h). A call fills
 * in what it asks for, and runs the edit on a cluster or adds it to a transaction. Both ways plan
 * alike, and these rules hold for every kind:
 *
 * - A whole definition is parsed and checked before anything is read.
 * - A definition that changes nothing writes nothing.
 * - The name of another kind is BLX_ECONFLICT, except as blx_service_define() says.
 * - A message begins with the kind and the name, unless the hook check has named the service or VM.
 */
#ifndef BLX_DEFINE_EDIT_H
#define BLX_DEFINE_EDIT_H

#include "client/kit/guarded.h"
#include "store/record/table/fields.h"
#include "workload/define/definition.h"
#include "workload/define/kinds.h"

#include <blixard/definition.h>

enum blx__edit_action {
	BLX__EDIT_DEFINE, /* by a whole definition; the record need not exist */
	BLX__EDIT_SET,    /* single fields */
	BLX__EDIT_REMOVE, /* a record that must exist */
	BLX__EDIT_PRUNE,  /* removes the record, if a definition of this kind has made one */
	BLX__EDIT_COMMAND /* any other change of a record that must exist */
};

struct blx__edit {
	/* What the call asks for. */
	int kind;
	enum blx__edit_action action;
	const char *name;
	const char *text;      /* the JSON of the definition, or of the fields to set */
	const char *by;        /* as in blx_define_opts */
	blx__edit_fn *command; /* plans like the hook merge */
	void *data;            /* for command */
	/* Owned: the fields of the service or VM. A call without text sets them. They own no
	 * memory. Single fields are only here after blx__edit_resolve(). */
	union blx__definition *from;

	/* What the text has. */
	int record;     /* which member of from is used */
	json_t *own;    /* owned: the kind's own fields, as they were given */
	json_t *fields; /* owned: the others */

	/* The plan of an attempt. The record is the first item, and its service the second. */
	struct blx__guarded write;
	bool exists;      /* a definition has made the stored record */
	json_t *diff;     /* owned: as in blx_service_replace() */
	uint64_t version; /* of a deployment */
	bool is_named;    /* the message of the error has the name already */
};

/* ---- for the calls: each frees what the edit owns ---- */

/* Plans and commits, until no other write comes in between. ret_diff is as for
 * blx_service_replace(). */
int blx__edit_run(struct blx__edit *edit, blx_client *client, uint32_t timeout_ms, char **ret_diff,
	blx_error *error);

/* Is blx_txn_define() for any kind. It sets the action by the text. service is the second record of
 * a kind that has a service. */
int blx__edit_add(struct blx__edit *edit, blx_txn *txn, const blx_define_opts *opts,
	const blx_define_opts *service, char **ret_change, blx_error *error);

/* ---- for the hooks ---- */

/* Applies single fields to base, which is a struct of edit->record, and checks the result. Does
 * nothing for a whole definition. After success edit->from has the definition. */
int blx__edit_resolve(struct blx__edit *edit, const void *base, blx_error *error);

/* Returns the state that the own field "wanted" asks for; BLX_SERVICE_UNKNOWN: none. BLX_EINVAL. */
int blx__edit_wanted(const struct blx__edit *edit, blx_error *error);

/* Writes the defined fields of the kind's table into the JSON of its record, without defaults, so
 * that equal definitions have equal records. Strings are parsed as people type them. */
int blx__edit_take_own(const struct blx__edit *edit, json_t *record, blx_error *error);

/* Notes a field in the difference, unless both values are equal. NULL shows as null. BLX_ENOMEM. */
int blx__edit_note(
	struct blx__edit *edit, const char *field, json_t *from, json_t *to, blx_error *error);

/* Notes the defined fields in which two structs differ, and before them the field also, which may
 * be NULL. A struct that is NULL, because the record is added or removed, compares as zero and
 * shows as null. BLX_ENOMEM. */
int blx__edit_compare(struct blx__edit *edit, const struct blx__record *table, const char *also,
	const void *before, const void *after, blx_error *error);

/* Returns the item that has the record of the service or VM. */
static inline struct blx__guarded_item *blx__edit_item(struct blx__edit *edit)
{
	return &edit->write.items[edit->write.count - 1];
}

/* Runs a step on two structs. The first is that item as it is stored, or zeroed. The second is
 * zeroed, and may borrow from the first. */
int blx__edit_decoded(struct blx__edit *edit,
	int (*step)(struct blx__edit *edit, union blx__definition *records, blx_error *error),
	blx_error *error);

/* Plans that item to become after, or with NULL to be deleted, and notes the difference. before is
 * NULL if no definition has made the stored record. */
int blx__edit_store(
	struct blx__edit *edit, const void *before, const void *after, blx_error *error);

/* Refuses what needs a stop first, such as subject "it" and verb "removed". BLX_ECONFLICT. */
int blx__edit_needs_stop(
	const struct blx__edit *edit, const char *subject, const char *verb, blx_error *error);

/* Parses the text, and checks a whole definition. For edit.c. */
int blx__edit_parse(struct blx__edit *edit, blx_error *error);

/* Returns BLX_ENOMEM. */
int blx__edit_no_memory(blx_error *error);

#endif
