/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Placement: which nodes can run a service or a machine. blx_place() compares a request
 * with the free resources of each node, as the store's records show them at one revision.
 * It is a pure function: the same model and the same request give the same answer on every
 * member.
 *
 * A node that does not fit is rejected with every reason, not only the first: missing
 * resources, its status, its taints, each constraint. The strategy chooses among the nodes
 * that fit. Equal nodes are ordered by name.
 *
 * Here and below, cpu is in thousandths of a processor and memory in MiB.
 */
#ifndef BLIXARD_PLACEMENT_H
#define BLIXARD_PLACEMENT_H

#include <blixard/client.h>
#include <blixard/error.h>
#include <blixard/record.h>
#include <blixard/store.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- the model: nodes, and what is on them ------------------------------------------- */

typedef struct blx_place_model blx_place_model;

/* Creates a model without nodes. Free it with blx_place_model_free(). BLX_ENOMEM. */
BLX_API int blx_place_model_create(blx_place_model **ret_model);
BLX_API void blx_place_model_free(blx_place_model *model); /* Frees the model. NULL is allowed. */

/* Reads the model from the store, at one revision: the nodes, and the reservations,
 * services and machines on them. opts may be NULL. BLX_ETOOBIG: the records are larger than
 * BLX_SQL_BYTES_MAX. */
BLX_API int blx_place_model_read(blx_client *client, const blx_read_opts *opts,
	blx_place_model **ret_model, blx_error *error);

/*
 * Brings the model up to date: it then gives the answers of a model from blx_place_model_read().
 * The cost is that of the changes since its revision. Changes that the program made to the model
 * are discarded. Plans, moves and texts that borrow from the model become invalid.
 *
 * The call reads all records instead if this client has not read the model, the program has added,
 * set or removed a node, access rules have changed, or the member no longer keeps the changes
 * (watch.h). It always does so for a client without the right to BLX_WATCH_AUDIT; audits then show
 * one refused request for the model. Do not update a model after its client was freed.
 *
 * Fails as blx_place_model_read(). The model is then outdated or empty, and can be updated again.
 */
BLX_API int blx_place_model_update(
	blx_client *client, const blx_read_opts *opts, blx_place_model *model, blx_error *error);

/* Adds a node; host is a record of kind BLX_RECORD_HOST. All arguments are copied. Replaces a
 * node of the same name, including its uses. */
BLX_API int blx_place_model_add_node(
	blx_place_model *model, const char *name, const blx_record *host, blx_error *error);

/* Like blx_place_model_add_node(), but a node of the same name keeps its uses. */
BLX_API int blx_place_model_set_node(
	blx_place_model *model, const char *name, const blx_record *host, blx_error *error);

/* A use of a node's resources. Uses of the same name on a node, such as a reservation and
 * the service it was made for, are merged, taking the larger amounts. BLX_ENOENT: no such
 * node. */
typedef struct blx_place_use {
	size_t size;
	const char *name;
	const char *group; /* for spreading; NULL: none */
	int64_t cpu;
	int64_t memory;
	const char *constraints; /* JSON (record.h), for blx_place_what_if(); NULL: none */
} blx_place_use;

#define BLX_PLACE_USE_INIT                                                                         \
	{                                                                                          \
		sizeof(blx_place_use), NULL, NULL, 0, 0, NULL                                      \
	}
BLX_API void blx_place_use_init(blx_place_use *use);
/* Adds a use to a node. Copies all arguments. BLX_ENOENT: no such node. BLX_EINVAL: overflow. */
BLX_API int blx_place_model_add_use(
	blx_place_model *model, const char *node, const blx_place_use *use, blx_error *error);

/* Removes the use of that name from a node, which frees its resources. To shrink a use, remove it
 * and add it again. Plans and moves of the model become invalid, and so do the borrowed strings of
 * nodes and uses that it no longer has. BLX_ENOENT: no such node or use. */
BLX_API int blx_place_model_remove_use(
	blx_place_model *model, const char *node, const char *name, blx_error *error);

/* Returns use number i of a node. The order is arbitrary, and changes when a use is added. The
 * strings are borrowed from the model, and constraints is NULL. The caller must set ret_use->size.
 * BLX_ENOENT: no such node. BLX_EINVAL: i is out of range. */
BLX_API int blx_place_model_use_at(
	const blx_place_model *model, const char *node, size_t i, blx_place_use *ret_use);

/* Removes a node and its uses from the model. BLX_ENOENT: no such node. */
BLX_API int blx_place_model_remove_node(blx_place_model *model, const char *node);

/* Returns the number of nodes. */
BLX_API size_t blx_place_model_nodes(const blx_place_model *model);
/* Returns the revision at which the model was read. 0: it was not read from a store. */
BLX_API uint64_t blx_place_model_revision(const blx_place_model *model);

/* The capacity of a node and what is free; never negative. Nodes are ordered by name. */
typedef struct blx_place_node {
	size_t size;
	const char *name; /* borrowed from the model */
	int64_t cpu;
	int64_t memory;
	int64_t cpu_free;
	int64_t memory_free;
	size_t uses;
} blx_place_node;

#define BLX_PLACE_NODE_INIT                                                                        \
	{                                                                                          \
		sizeof(blx_place_node), NULL, 0, 0, 0, 0, 0                                        \
	}
BLX_API void blx_place_node_init(blx_place_node *node);
/* Returns node number i. The caller must set ret_node->size. BLX_EINVAL: i is out of range. */
BLX_API int blx_place_model_node_at(
	const blx_place_model *model, size_t i, blx_place_node *ret_node);

/* ---- a request, and its plan ------------------------------------------------------------ */

enum blx_place_strategy {
	BLX_PLACE_LEAST_ALLOCATED = 0, /* most free resources, averaged over cpu and memory */
	BLX_PLACE_BIN_PACK = 1,        /* fewest free resources */
	BLX_PLACE_FIRST_FIT = 2        /* first by name */
};

typedef struct blx_place_request {
	size_t size;
	/* Name of the service or machine to place. Its own use of a node does not count
	 * against it. */
	const char *name;
	const char *group; /* for spreading; NULL: none */
	int64_t cpu;
	int64_t memory;
	int strategy;
	/* JSON (record.h), such as [{"kind": "spread", "key": "zone", "limit": 1}]. NULL:
	 * none. This and all other pointers are borrowed until return. */
	const char *constraints;
	/* JSON, as of a service: {"http": 8080}. A node does not fit if a service has one of them
	 * there. A reservation does not keep them free. NULL: none. */
	const char *ports;
} blx_place_request;

#define BLX_PLACE_REQUEST_INIT                                                                     \
	{                                                                                          \
		sizeof(blx_place_request), NULL, NULL, 0, 0, 0, NULL, NULL                         \
	}
BLX_API void blx_place_request_init(blx_place_request *request);
#define blx_place_request_init(request)                                                            \
	BLX_GROWN_INIT(blx_place_request, BLX_PLACE_REQUEST_INIT, request)

/*
 * Reads a model for one request. Unlike blx_place_model_read(), it needs no memory for uses that
 * the request does not depend on, and has no limit. Each node has one use "/" with their sum.
 *
 * The model gives this request the same verdicts and reasons as a whole one, and has the same free
 * resources. Scores may differ. The records are read in pages, so the model may mix revisions, and
 * its own is 0. opts may be NULL. BLX_EINVAL: the request is invalid.
 */
BLX_API int blx_place_model_read_for(blx_client *client, const blx_place_request *request,
	const blx_read_opts *opts, blx_place_model **ret_model, blx_error *error);

typedef struct blx_place_plan blx_place_plan;

/*
 * Chooses a node for a request. Returns a plan both on success and with BLX_ENOPLACE: no
 * node fits, and the plan lists the reasons. Free the plan in both cases with
 * blx_place_plan_free(). It borrows from the model. There is no plan with BLX_EINVAL (the
 * request is invalid) or if memory runs out.
 */
BLX_API int blx_place(const blx_place_model *model, const blx_place_request *request,
	blx_place_plan **ret_plan, blx_error *error);

/* Returns the chosen node; NULL: none. */
BLX_API const char *blx_place_plan_node(const blx_place_plan *plan);

typedef struct blx_place_verdict {
	size_t size;
	const char *node;
	int fits;
	int64_t score;  /* for nodes that fit: higher is better */
	size_t reasons; /* number of reasons against the node */
} blx_place_verdict;

#define BLX_PLACE_VERDICT_INIT                                                                     \
	{                                                                                          \
		sizeof(blx_place_verdict), NULL, 0, 0, 0                                           \
	}
BLX_API void blx_place_verdict_init(blx_place_verdict *verdict);

/* Return the number of verdicts, and verdict i. Each node has one, in the order of the model.
 * Verdicts and reasons are computed from the model, so read them before you change it. */
BLX_API size_t blx_place_plan_count(const blx_place_plan *plan);
BLX_API int blx_place_plan_at(const blx_place_plan *plan, size_t i, blx_place_verdict *ret_verdict);

#define BLX_PLACE_REASON_SIZE 256

/* Returns reason number k against node i as text. BLX_EINVAL: i or k is out of range. */
BLX_API int blx_place_plan_reason(
	const blx_place_plan *plan, size_t i, size_t k, char ret_text[BLX_PLACE_REASON_SIZE]);

/* Returns the index of the node with the fewest reasons against it, which shows what would
 * have to change. Nodes with the data, and those that a constraint "node" names, come first.
 * -1: a node fits, or there are no nodes. */
BLX_API int64_t blx_place_plan_nearest(const blx_place_plan *plan);
BLX_API void blx_place_plan_free(blx_place_plan *plan); /* Frees the plan. NULL is allowed. */

/* ---- what if ------------------------------------------------------------------------------- */

typedef struct blx_place_moves blx_place_moves;

/* Where a use of a removed node goes. All texts are borrowed from the model and the moves. */
typedef struct blx_place_move {
	size_t size;
	const char *name;
	const char *from;
	const char *to;      /* NULL: no node fits */
	const char *nearest; /* if no node fits: the node with the fewest reasons */
	/* The first reason against nearest. If nearest is NULL: why no node can ever fit.
	 * Both are NULL if to is set, or if no node is left. */
	const char *why;
	/* 1: a service that the cluster moves when its node is lost. 0: not moved by the
	 * cluster: a machine, a reservation, or a service that is being migrated or is not
	 * meant to run. */
	int moves;
} blx_place_move;

#define BLX_PLACE_MOVE_INIT                                                                        \
	{                                                                                          \
		sizeof(blx_place_move), NULL, NULL, NULL, NULL, NULL, 0                            \
	}
BLX_API void blx_place_move_init(blx_place_move *move);

/*
 * Shows where everything would go if the given nodes were lost. The records in the store do
 * not change. The model does: the nodes are removed, and their uses are placed on other
 * nodes or nowhere, each by its own constraints.
 *
 * Services that the cluster moves come first, in the order in which the cluster moves them:
 * shared services, then those with the shortest time to stop, and of these the largest.
 * With BLX_PLACE_LEAST_ALLOCATED the result is therefore what the cluster does, unless
 * something else changes in the meantime. Everything else follows, the largest first. A
 * reservation without a service or machine of the same name has no constraints.
 *
 * Returns 0 even if something fits nowhere. BLX_ENOENT: no such node. BLX_EINVAL: invalid
 * arguments. After these two the model is unchanged. BLX_ENOMEM: it is incomplete; free it.
 */
BLX_API int blx_place_what_if(blx_place_model *model, const char *const *nodes, size_t count,
	int strategy, blx_place_moves **ret_moves, blx_error *error);

/* Return the number of moves, and move i. They are in the order of placement. */
BLX_API size_t blx_place_moves_count(const blx_place_moves *moves);
BLX_API int blx_place_moves_at(const blx_place_moves *moves, size_t i, blx_place_move *ret_move);
BLX_API void blx_place_moves_free(blx_place_moves *moves); /* Frees the moves. NULL is allowed. */

/* ---- reservations ------------------------------------------------------------------------ */

/*
 * Chooses a node for the request and reserves its resources. The reservation is a record at
 * /:reservations/<name>, in state Pending, bound to the lease. ret_node receives the name
 * of the node.
 *
 * The transaction fails if the node or its reservations have changed since the model was
 * read. The function then reads a new model and retries. Reservations on a node therefore
 * never exceed its capacity.
 *
 * BLX_ENOPLACE "No suitable nodes available". BLX_ERESERVED: a reservation of that name
 * exists. BLX_ENOENT: the lease has ended. BLX_EBUSY, BLX_ETIMEOUT: others were faster each
 * time; try again. BLX_EINVAL: invalid arguments; the request needs a name.
 */
BLX_API int blx_reserve(blx_client *client, const blx_place_request *request, uint64_t lease_id,
	uint32_t timeout_ms, char ret_node[BLX_NAME_SIZE], blx_error *error);

/* Like blx_reserve(), which reads all records in each call. This function updates the caller's
 * model before each attempt instead, as blx_place_model_update() does. The model may be empty. It
 * shows the new reservation after its next update. The request must not borrow from the model. */
BLX_API int blx_reserve_with(blx_client *client, blx_place_model *model,
	const blx_place_request *request, uint64_t lease_id, uint32_t timeout_ms,
	char ret_node[BLX_NAME_SIZE], blx_error *error);

/* Changes a reservation from Pending to Bound: it stays when the lease ends. BLX_ECONFLICT:
 * the reservation belongs to another lease. */
BLX_API int blx_reservation_bind(blx_client *client, const char *name, uint64_t lease_id,
	uint32_t timeout_ms, blx_error *error);

/* Removes a reservation. BLX_ENOENT: no reservation has that name. */
BLX_API int blx_reservation_release(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
