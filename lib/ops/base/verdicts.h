/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gathers what blx_service_verdict() needs for many services: each node's record is read once.
 * The command uses the inline functions too. One thread.
 */
#ifndef BLX_OPS_BASE_VERDICTS_H
#define BLX_OPS_BASE_VERDICTS_H

#include "../../client/kit/group_age.h"

#include <blixard/blixard.h>
#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Set the first two fields, and leave the others zero. */
struct verdicts {
	blx_client *client;         /* borrowed */
	blx_read_opts opts;         /* for the records of nodes */
	uint32_t flags;             /* enum blx_verdict_flags, for all services */
	char lapsed[BLX_NAME_SIZE]; /* the asked member, if its host lease has expired */
	/* The age at which a replica is outdated, if one of a group with services is. Else 0. */
	uint64_t group_limit_ms;
	bool is_checked;    /* flags say whether the replica is outdated */
	bool has_outdated;  /* a service was judged whose group has such a replica */
	bool is_absent;     /* the last read has found no record */
	json_t *indexes;    /* owned; into nodes, by name. null: the node has no record */
	blx_record **nodes; /* owned, like each item; NULL: a node without a readable record */
	size_t count;
	blx_error error; /* of the first read that has failed */
};

struct verdict {
	int verdict;      /* enum blx_verdict */
	bool is_starting; /* it is Down only because a start takes its time */
	char cause[BLX_CAUSE_SIZE];
};

/* Initializes them for local reads, and checks the replica. After a failure of that check, the
 * replica counts as current. */
blx_staleness blx__verdicts_begin(struct verdicts *verdicts, blx_client *client);

static inline const char *blx__verdicts_name(int verdict)
{
	static const char *const names[] = {[BLX_VERDICT_READY] = "Ready",
		[BLX_VERDICT_IDLE] = "Idle",
		[BLX_VERDICT_UNCONFIRMED] = "Unconfirmed",
		[BLX_VERDICT_PENDING] = "Pending",
		[BLX_VERDICT_DOWN] = "Down"};

	return names[verdict];
}

static inline bool blx__verdicts_is_well(int verdict)
{
	return verdict == BLX_VERDICT_READY || verdict == BLX_VERDICT_IDLE;
}

/* The same for an object that has a verdict. */
static inline bool blx__verdicts_object_is_well(const json_t *object)
{
	const char *name = json_string_value(json_object_get(object, "verdict"));

	return name == NULL || strcmp(name, blx__verdicts_name(BLX_VERDICT_READY)) == 0 ||
	       strcmp(name, blx__verdicts_name(BLX_VERDICT_IDLE)) == 0;
}

/* Returns the word for people about an object that has a verdict. */
static inline const char *blx__verdicts_word(const json_t *object)
{
	const char *name = json_string_value(json_object_get(object, "verdict"));

	return json_is_true(json_object_get(object, "starting")) ? "Starting"
	       : name != NULL                                    ? name
								 : "";
}

/* Notes how current the replicas are. status is that of the asked member, and may be NULL. */
static inline void blx__verdicts_note(
	struct verdicts *verdicts, const blx_staleness *staleness, const json_t *status)
{
	const char *name = json_string_value(json_object_get(status, "name"));

	verdicts->is_checked = verdicts->opts.consistency != BLX_READ_LINEARIZABLE;
	verdicts->group_limit_ms = blx__group_age_limit_ms(status);
	verdicts->flags = staleness->is_stale ? BLX_VERDICT_OUTDATED : 0;
	(void)snprintf(verdicts->lapsed, sizeof verdicts->lapsed, "%s",
		staleness->host_lease_expired && name != NULL ? name : "");
}

/* Checks the replica if a read has found it old, and the caller has not checked it. */
static inline void blx__verdicts_check_age(struct verdicts *verdicts, uint64_t age_ms)
{
	blx_staleness staleness = BLX_STALENESS_INIT;
	blx_error why = BLX_ERROR_INIT;
	int rv;

	if (verdicts->is_checked || age_ms <= BLX__AGE_SUSPECT_MS) {
		return;
	}
	verdicts->is_checked = true;
	rv = blx_staleness_get(verdicts->client, NULL, verdicts->opts.timeout_ms, &staleness, &why);
	if (rv != 0 || staleness.is_stale) {
		verdicts->flags |= BLX_VERDICT_OUTDATED;
	}
	if (rv == BLX_ECANCELED && verdicts->error.code == 0) {
		verdicts->error = why;
	}
}

/* Returns NULL if there is no valid record. Unlike blx_record_get(), this does not ask the member
 * for the last heartbeat of a node. */
static inline blx_record *blx__verdicts_read(
	struct verdicts *verdicts, int kind, const char *dir, const char *name)
{
	blx_read_info info = BLX_READ_INFO_INIT;
	blx_error why = BLX_ERROR_INIT;
	char path[BLX_NAME_SIZE + 32];
	blx_record *record = NULL;
	blx_value *value = NULL;
	int rv;

	(void)snprintf(path, sizeof path, "%s/%s", dir, name);
	rv = blx_get(verdicts->client, path, &verdicts->opts, &value, &info, &why);
	if (rv == 0) {
		blx__verdicts_check_age(verdicts, info.age_ms);
		rv = blx_record_create(
			kind, blx_value_data(value), blx_value_len(value), &record, &why);
	}
	blx_value_free(value);
	verdicts->is_absent = rv == BLX_ENOENT || rv == BLX_ENOVALUE;
	if (rv != 0 && rv != BLX_ENOENT && rv != BLX_ENOVALUE && rv != BLX_EINVAL &&
		verdicts->error.code == 0) {
		verdicts->error = why;
	}
	return record;
}

/* Returns the borrowed record of a node; NULL: it has none, or it cannot be read. */
static inline const blx_record *blx__verdicts_node(struct verdicts *verdicts, const char *name)
{
	const json_t *index = json_object_get(verdicts->indexes, name);
	blx_record **nodes;

	if (index != NULL) {
		/* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): an index has its node */
		return json_is_null(index) ? NULL : verdicts->nodes[json_integer_value(index)];
	}
	if (name[0] == '\0') {
		return NULL;
	}
	verdicts->indexes = verdicts->indexes != NULL ? verdicts->indexes : json_object();
	nodes = (blx_record **)realloc(
		(void *)verdicts->nodes, (verdicts->count + 1) * sizeof(blx_record *));
	verdicts->nodes = nodes != NULL ? nodes : verdicts->nodes;
	if (nodes == NULL || json_object_set_new_nocheck(verdicts->indexes, name,
				     json_integer((json_int_t)verdicts->count)) != 0) {
		verdicts->error = (blx_error)BLX_ERROR_INIT;
		verdicts->error.code = BLX_ENOMEM;
		(void)snprintf(verdicts->error.message, sizeof verdicts->error.message,
			"read a node: out of memory");
		return NULL;
	}
	nodes[verdicts->count] = blx__verdicts_read(verdicts, BLX_RECORD_HOST, "/:nodes", name);
	if (verdicts->is_absent) {
		(void)json_object_set_new_nocheck(verdicts->indexes, name, json_null());
	}
	return nodes[verdicts->count++];
}

/* Returns BLX_VERDICT_OUTDATED if the replica of this service's group is outdated, and else 0. */
static inline uint32_t blx__verdicts_check_group(struct verdicts *verdicts, const char *name)
{
	if (blx__group_age_check(
		    verdicts->client, &verdicts->opts, name, verdicts->group_limit_ms) == 0) {
		return 0;
	}
	verdicts->has_outdated = true;
	return BLX_VERDICT_OUTDATED;
}

/* As the next function, but as if none of the flags in ignored were set. */
static inline int blx__verdicts_of_record_without(struct verdicts *verdicts,
	const blx_record *record, uint32_t flags, uint32_t ignored, char ret_cause[BLX_CAUSE_SIZE])
{
	bool is_vm = blx_record_kind_of(record) == BLX_RECORD_VM;
	const char *host = blx_record_text(record, is_vm ? "host_node" : "owner");
	const blx_record *node;
	int verdict = BLX_VERDICT_DOWN;

	host = host[0] != '\0' || is_vm ? host : blx_record_text(record, "seen_node");
	node = blx__verdicts_node(verdicts, host);
	flags |= verdicts->flags;
	if (json_is_null(json_object_get(verdicts->indexes, host))) {
		flags |= BLX_VERDICT_NO_NODE;
	}
	if (host[0] != '\0' && strcmp(host, verdicts->lapsed) == 0) {
		flags |= BLX_VERDICT_LEASE_EXPIRED;
	}
	flags &= ~ignored;
	if (blx_service_verdict(record, node, flags, &verdict, ret_cause, NULL) == BLX_ENOMEM) {
		(void)blx_service_verdict(record, node, flags, &verdict, NULL, NULL);
		(void)snprintf(ret_cause, BLX_CAUSE_SIZE, "out of memory");
	}
	return verdict;
}

/* Returns the enum blx_verdict of this very record. flags are added to those of all services.
 * ret_cause may be NULL. */
static inline int blx__verdicts_of_record(struct verdicts *verdicts, const blx_record *record,
	uint32_t flags, char ret_cause[BLX_CAUSE_SIZE])
{
	return blx__verdicts_of_record_without(verdicts, record, flags, 0, ret_cause);
}

/* Returns whether that verdict of this very record is Down only because a start takes its time. */
static inline bool blx__verdicts_is_start(
	struct verdicts *verdicts, const blx_record *record, int verdict)
{
	return verdict == BLX_VERDICT_DOWN &&
	       blx__verdicts_of_record(verdicts, record, BLX_VERDICT_ALLOW_START, NULL) ==
		       BLX_VERDICT_PENDING;
}

/* Judges a service or a VM. A VM that is to run gets the verdict of its service. */
static inline void blx__verdicts_ask(struct verdicts *verdicts, const char *name,
	const blx_record *record, struct verdict *ret_verdict)
{
	blx_record *service =
		blx_record_kind_of(record) == BLX_RECORD_VM &&
				blx_record_integer(record, "wanted") == BLX_SERVICE_RUNNING
			? blx__verdicts_read(verdicts, BLX_RECORD_SERVICE, "/:services", name)
			: NULL;
	bool is_derived = blx_record_integer(service, "vm") == 1 &&
			  blx_record_integer(service, "wanted") == BLX_SERVICE_RUNNING;

	ret_verdict->verdict = blx__verdicts_of_record(verdicts, is_derived ? service : record,
		blx__verdicts_check_group(verdicts, name), ret_verdict->cause);
	ret_verdict->is_starting = blx__verdicts_is_start(
		verdicts, is_derived ? service : record, ret_verdict->verdict);
	blx_record_free(service);
}

/* Sets the keys "verdict", "starting" and "cause" of an object. Returns -1 if out of memory. */
static inline int blx__verdicts_put(json_t *object, const struct verdict *verdict)
{
	return json_object_set_new(
		       object, "verdict", json_string(blx__verdicts_name(verdict->verdict))) |
	       json_object_set_new(object, "starting", json_boolean(verdict->is_starting)) |
	       json_object_set_new(object, "cause", json_string(verdict->cause));
}

static inline void blx__verdicts_finish(struct verdicts *verdicts)
{
	for (size_t i = 0; i < verdicts->count; i++) {
		blx_record_free(verdicts->nodes[i]);
	}
	free((void *)verdicts->nodes);
	json_decref(verdicts->indexes);
	verdicts->nodes = NULL;
	verdicts->indexes = NULL;
	verdicts->count = 0;
}

#endif
