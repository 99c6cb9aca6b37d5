/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One call of blx_service_obstacles(). Each definition is a subject, and passes these steps:
 *
 *	subjects.c   reads it from the question or the store
 *	names.c      what it names must exist: nodes, services, secrets and files
 *	ports.c      its ports must be free on enough nodes
 *	nodes.c      the nodes that its constraints allow, and those that have the capacity
 *	hosts.c      what those hosts lack: lines of their lists, keys, units, programs and users
 *	nodes.c      whether enough nodes remain
 *
 * node_fields.c judges the fields of nodes, and waits.c asks the leader. inquiry.c has the reads
 *and the result.
 */
#ifndef BLX_API_INQUIRY_H
#define BLX_API_INQUIRY_H

#include "placement/model.h"
#include "store/record/service/preflight.h"
#include "workload/api/place_model_dirs.h"

#include <blixard/client.h>
#include <jansson.h>

/* What is known of a node for a subject, as bits. */
enum standing {
	STANDING_ALLOWED = 1, /* by its constraints and its data */
	STANDING_FULL = 2,    /* it lacks the capacity or a port */
	STANDING_UNFIT = 4,   /* its host lacks something */
	STANDING_UNLISTED = 8 /* that is a line of the host's list */
};

/* All pointers but target are owned. */
struct subject {
	char name[BLX_NAME_SIZE];
	json_t *definition;
	bool is_kept;
	const char *target;        /* the node of a move; NULL: none */
	char owner[BLX_NAME_SIZE]; /* that runs it, or has the data to move; empty: none */

	size_t nodes_needed; /* SIZE_MAX: each allowed node */
	bool lacks_names;    /* a constraint names what does not exist */
	bool lacks_ports;    /* ports.c has named that */
	bool is_unchecked;   /* a host has not been asked about the run */
	bool is_script;      /* the program of the run is the interpreter of its command */
	struct blx__preflight_run *run; /* for the hosts to check; NULL: none */
	json_t *keys;                   /* by public key: a secret that needs it; may be NULL */
	uint8_t *standings;             /* for each node of the model; NULL: not judged */
	json_t *of_capacity;            /* obstacles that count only if too few nodes remain */
	json_t *of_hosts;               /* obstacles that then block */
};

/* All pointers but client are owned. */
struct inquiry {
	blx_client *client;  /* NULL: only the question is judged */
	uint32_t timeout_ms; /* of each request */
	int consistency;
	int64_t version; /* of the cluster */
	json_t *question;
	bool is_of_all; /* the question is about all stored definitions */

	struct subject *subjects;
	size_t count;
	size_t cap;
	json_t *by_name;              /* the index of each subject */
	struct blx__service *service; /* the subject that is being judged */
	json_t *values;               /* by path: the results of blx__inquiry_get() */
	blx_place_model *model;       /* NULL: there is no cluster, or its nodes cannot be read */

	json_t *obstacles;
	json_t *fits;
	json_t *unasked;
	size_t silent;   /* hosts that have let a question time out */
	blx_error error; /* of the first failure, after which nothing is read */
};

static inline const char *blx__string_at(const json_t *object, const char *key)
{
	const char *string = json_string_value(json_object_get(object, key));

	return string != NULL ? string : "";
}

static inline bool blx__string_is(const json_t *object, const char *key, const char *string)
{
	return strcmp(blx__string_at(object, key), string) == 0;
}

static inline const char *blx__inquiry_node(const struct inquiry *inquiry, size_t index)
{
	return blx__word_text(&inquiry->model->words, inquiry->model->nodes[index].name);
}

/* ---- inquiry.c ---- */

/* Notes a failure, unless the code is 0 or says that the client may not read something. */
void blx__inquiry_note(struct inquiry *inquiry, int code);
/* Takes the result of a setter of jansson. */
void blx__inquiry_note_json(struct inquiry *inquiry, int rv);

/* Returns the value below dir as {"size", "record"}, borrowed. A file has no record. JSON's null:
 * there is none. NULL: that is not known. */
const json_t *blx__inquiry_get(struct inquiry *inquiry, const char *dir, const char *name);

/* As blx__dir_each(). False: the directory was not read whole. */
bool blx__inquiry_list(struct inquiry *inquiry, const char *dir, blx__entry_cb *cb, void *data);

/* Returns a new obstacle that blocks, and has no nodes. name is empty for one of a node. */
__attribute__((format(printf, 3, 4))) json_t *blx__obstacle_create(
	const char *name, const char *kind, const char *format, ...);

/* Takes the obstacle, and adds it to the result. key may be NULL; else it gets that string too. */
void blx__inquiry_add(
	struct inquiry *inquiry, json_t *obstacle, const char *key, const char *value);

/* Takes the obstacle of a node, and merges it with an equal one in *list, which may be NULL. */
void blx__inquiry_add_on(
	struct inquiry *inquiry, json_t **list, const char *node, json_t *obstacle);

/* ---- waits.c ---- */

/* Adds "waits" to the result, if the question has that key. */
void blx__obstacles_of_waits(struct inquiry *inquiry, json_t *result);

/* ---- subjects.c ---- */

void blx__subjects_read(struct inquiry *inquiry);
void blx__subjects_finish(struct inquiry *inquiry);

/* NULL: the question does not have that name. */
struct subject *blx__subject_find(const struct inquiry *inquiry, const char *name);
/* Returns whether the question removes what has that name. */
bool blx__subject_is_removed(const struct inquiry *inquiry, const char *name);

/* Returns the stored definition of that name, as a question has it. *ret_is_known: if the result is
 * NULL, there is none. Free it with json_decref(). */
json_t *blx__subject_load(struct inquiry *inquiry, const char *name, bool *ret_is_known);

/* Fills inquiry->service. False: the definition is not valid. */
bool blx__subject_decode(struct inquiry *inquiry, const struct subject *subject);

static inline bool blx__definition_has_copies(const json_t *definition)
{
	return json_object_get(definition, "copies") != NULL;
}

bool blx__definition_is_to_run(const json_t *definition);

/* ---- the steps; those with a subject need inquiry->service ---- */

void blx__obstacles_of_names(struct inquiry *inquiry, struct subject *subject);
void blx__obstacles_of_inputs(struct inquiry *inquiry, struct subject *subject);
void blx__obstacles_of_ports(struct inquiry *inquiry);

/* Reads the model, and makes it what it would be with the question's changes. */
void blx__inquiry_read_model(struct inquiry *inquiry);
void blx__obstacles_of_nodes(struct inquiry *inquiry, struct subject *subject);
void blx__obstacles_of_hosts(struct inquiry *inquiry);
/* Needs no inquiry->service. */
void blx__obstacles_conclude(struct inquiry *inquiry, struct subject *subject);
void blx__obstacles_of_overbooked(struct inquiry *inquiry);

void blx__obstacles_of_node_fields(struct inquiry *inquiry);

/* ---- hosts.c ---- */

/* Asks a node a question of store/record/service/preflight.h, and takes the question. Free
 * *ret_answer with json_decref(). BLX_EBUSY: ask again. */
int blx__inquiry_ask(
	struct inquiry *inquiry, const char *node, json_t *question, json_t **ret_answer);

#endif
