/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Definitions of services and VMs as JSON, for programs that change several of them in one
 * transaction, or that show their fields without knowing each one. A definition is the part of a
 * record (record.h) that an operator chooses. kind is BLX_RECORD_SERVICE or BLX_RECORD_VM.
 */
#ifndef BLIXARD_DEFINITION_H
#define BLIXARD_DEFINITION_H

#include <blixard/error.h>
#include <blixard/record.h>
#include <blixard/txn.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Lists the fields of a definition as a JSON object, each with its default. With field, such as
 * "disks", it lists those of an item of that list instead, and with "check" those of that object;
 * field may be NULL. Free *ret_json with blx_free(). BLX_ENOENT: field has no such fields.
 *
 * Pass the result to blx_record_create() to begin a definition as the command does. The default of
 * a VM's failures_max is 3 here, but a record that lacks the field has 0, and never moves.
 */
BLX_API int blx_definition_defaults(int kind, const char *field, char **ret_json, blx_error *error);

/* Kinds beside those of records, for blx_definition_fields() and blx_parse_field(): the fields that
 * a deployment (deployment.h) or a job (job.h) has in addition to those of its service. */
enum blx_definition_kind { BLX_DEFINITION_DEPLOYMENT = 100, BLX_DEFINITION_JOB = 101 };

/*
 * Describes the fields of a definition, for programs that read, show or check them. kind may also
 * be an enum blx_definition_kind. Free *ret_json with blx_free().
 *
 * The result has an object for each field, in the order in which a file has them:
 *
 *	type      "string", "name", "boolean", "integer", "list" (of strings), "command" (a list
 *	          of words), "map" (of strings), "ports", "object" or "objects" (a list of them)
 *	default   the value in a definition that lacks the field; missing: it has none
 *	min, max  the bounds of an integer. Else, max bounds the items, and min 1 forbids ""
 *	bytes     the greatest length of a string, or of an item
 *	quantity  of an integer: enum blx_quantity (parse.h)
 *	names     the values of a name, or the words that an integer takes too
 *	fields    of an object, or of each in a list: a description like this one
 *	parsed    true: blx_parse_field() reads it from a string; else a string is taken as it is
 *	jobs      false: the service of a job cannot have it
 *	option    the command's option, unless that has the name of the field
 *	help      for people, like example, which shows a mapping in YAML
 *
 * Only type is always there. Later releases may add fields, keys and types.
 */
BLX_API int blx_definition_fields(int kind, char **ret_json, blx_error *error);

typedef struct blx_define_opts {
	size_t size;
	const char *stored; /* the JSON of the record as it was read; NULL: there is none */
	uint64_t revision;  /* of that record */
	const char *by;     /* who starts a VM, for people; NULL: this host and process */
} blx_define_opts;

#define BLX_DEFINE_OPTS_INIT                                                                       \
	{                                                                                          \
		sizeof(blx_define_opts), NULL, 0, NULL                                             \
	}
BLX_API void blx_define_opts_init(blx_define_opts *opts);

/*
 * Adds a definition to a transaction: a guard that the record is still opts->stored, and the write
 * if there is a change. The rules are those of blx_service_define() and blx_vm_define(). opts may
 * be NULL for a new service or VM.
 *
 * definition is a JSON object with any of the fields of blx_definition_defaults(). A field that is
 * missing or null gets that default, except that local disks keep their home. "wanted": "Running"
 * or "Stopped" also starts or stops the service or VM. definition NULL removes the record, unless
 * it is the service of a VM or a job, or a VM that the cluster does not run.
 *
 * *ret_change is NULL if nothing changes, and otherwise JSON such as {"action": "change", "kind":
 * "service", "name": "web", "fields": {"cpu": {"from": 0, "to": 5}}, "bytes": 120}. Other actions
 * are "add" and "remove". bytes counts against BLX_TXN_RECORDS_MAX. Free it with blx_free().
 * ret_change may be NULL.
 *
 * BLX_ECONFLICT: the service or VM must be stopped first, or a VM has the service's name. Such
 * errors, and BLX_EINVAL, leave txn as it was. If txn is full, its commit reports that.
 */
BLX_API int blx_txn_define(blx_txn *txn, int kind, const char *name, const char *definition,
	const blx_define_opts *opts, char **ret_change, blx_error *error);

/*
 * A checker tries transactions on settings, services and VMs without a cluster. It holds a private
 * copy of some values, and applies the code by which members refuse an administrator's transaction.
 * It does not know access rules, shards, regions or the leader's election timeout.
 */
typedef struct blx_checker blx_checker;

/* Creates a checker without values, at the newest cluster version. store_bytes and store_keys are
 * the size of the whole store, which counts against its quota; 0: it has only the loaded values.
 * Free *ret_checker with blx_checker_free(). */
BLX_API int blx_checker_create(
	uint64_t store_bytes, uint64_t store_keys, blx_checker **ret_checker, blx_error *error);
BLX_API void blx_checker_free(blx_checker *checker); /* Frees the checker. NULL is allowed. */

/* Copies a value of the cluster into the checker, without any check. Load the children of
 * /:config, /:nodes, /:services and /:vms before the first transaction. */
BLX_API int blx_checker_load(
	blx_checker *checker, const char *path, const void *value, size_t len, blx_error *error);

/* Applies a transaction to the checker's values, as if all of its guards held. Returns 0, or the
 * error that its commit would have; the values are then unchanged. */
BLX_API int blx_checker_try(blx_checker *checker, const blx_txn *txn, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
