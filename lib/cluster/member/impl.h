/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Internals of a member, shared only by the files of node/. Loop thread only, except for
 * fields marked otherwise.
 */
#ifndef BLX_NODE_IMPL_H
#define BLX_NODE_IMPL_H

#include "cluster/group/group.h"
#include "cluster/member/timeouts.h"
#include "cluster/net/server.h"
#include "core/os/tls/keys.h"
#include "core/os/tls/tls_files.h"
#include "cluster/member/access_commit.h"
#include "cluster/member/audit.h"
#include "cluster/member/backup_stats.h"
#include "cluster/member/heard.h"
#include "cluster/member/lagging.h"
#include "cluster/member/links.h"
#include "cluster/member/module.h"
#include "cluster/member/node.h"
#include "cluster/member/own_zone.h"
#include "cluster/member/readdress.h"
#include "cluster/member/recent.h"
#include "cluster/member/related.h"
#include "cluster/member/rotation.h"
#include "cluster/region/regions.h"
#include "store/request/tally.h"
#include "cluster/serve/answer.h"
#include "cluster/serve/channels.h"
#include "cluster/serve/functions.h"
#include "cluster/serve/keeper.h"
#include "cluster/serve/queries.h"
#include "cluster/serve/turns.h"
#include "cluster/shard/read/cut.h"
#include "cluster/shard/integrity.h"
#include "cluster/shard/run.h"
#include "cluster/shard/scheduling.h"

#include <pthread.h>
#include <stdbool.h>

/* Size of the text that lists what was unfinished at the shutdown deadline. */
#define BLX__LEFT_SIZE 96

struct blx__node {
	struct blx__env *env; /* borrowed */
	struct blx__node_opts opts;
	char *data_dir;    /* owned */
	char *socket_path; /* owned, may be NULL */
	char *listen;      /* owned */
	struct blx__identity identity;
	uint8_t *secret; /* owned; the cluster's secret for plain connections; NULL: none */
	struct blx__known *known; /* owned */
	struct blx__peers *peers; /* owned; NULL until the member begins */
	struct blx__tls_watch tls_watch;
	struct blx__rotation rotation;
	struct blx__own_zone own_zone;
	struct blx__access_commit access_commit;
	struct blx__readdress readdress;
	struct blx__pilot *pilot; /* owned; NULL: autopilot does not run here */
	struct blx__file *lock;
	uint64_t tick_due_ns;
	struct blx__timer tick;

	/* The replica of the system group, which holds the membership and the system's records. Its
	 * desk accepts the requests. */
	struct blx__replica system;
	struct blx__group *group;  /* that of system */
	struct blx__shards shards; /* the other groups */
	struct blx__integrity integrity;

	struct blx__server *server;
	struct blx__clients clients; /* of other hosts */

	/* Parts that answer requests. */
	struct blx__keeper keeper;
	struct blx__queries queries;
	struct blx__cuts cuts;
	struct blx__regions regions;
	struct blx__turns turns;
	struct blx__functions functions;
	struct blx__channels channels;

	struct blx__timeouts timeouts;
	struct blx__heard heard;
	struct blx__lagging lagging;
	struct blx__links links;
	struct blx__related related;
	struct blx__audit audit;

	struct blx__module *modules; /* owned; the first of a list */
	bool has_scheduler;          /* one of them has */
	struct blx__scheduling scheduling;

	/* The latest status for subjects that are not administrators. NULL: not requested yet. */
	char *status; /* owned */
	uint64_t status_ns;

	struct blx__tally tally;
	struct blx__recent recent;
	struct blx__backup_stats backups; /* ANY THREAD */

	bool settling; /* a transaction for due conditions is under way (machine/keeps.h) */

	/* Shutdown. */
	bool peers_closed; /* closed, or closing */
	blx_error failure; /* under view_lock */
	struct blx__post fail_post;
	struct blx__timer hand_timer; /* polls the handover, which ends with shut_cb too */
	struct blx__timer shut_timer;
	int shut_step; /* enum shut_step in end.c */
	uint32_t shut_timeout_ms;
	uint64_t shut_deadline_ns;
	uint64_t transfer_deadline_ns; /* deadline for the leadership transfer */
	struct blx__timer left_timer;  /* checks the deadline */
	/* the deadline has passed; nothing of the node may be freed */
	bool left;
	blx_error left_why;
	struct blx__module *shut_module; /* borrowed; the next one to stop */
	void (*shut_cb)(void *data);
	void *shut_data;

	pthread_mutex_t view_lock;
	struct blx__node_view view; /* ANY THREAD, under view_lock */
	const char *lack;           /* likewise; see blx__node_lack() */
};

static inline struct blx__node *blx__node_of(struct blx__shards *shards)
{
	return blx__container_of(shards, struct blx__node, shards);
}

/* Checks raft after anything may have changed it, and acts on the changes. */
void blx__node_poll(struct blx__node *node);

/* Call on each tick. */
void blx__node_note_lack(struct blx__node *node);

/* Prepares failure and shutdown, which may happen from here on. */
void blx__node_end_init(struct blx__node *node);

/* Stops the member after a fatal failure. The stop is deferred; only the first reason counts. */
void blx__node_fail(struct blx__node *node, const blx_error *why);

/* In network.c: creates the peers and the server, and listens. */
int blx__node_begin_network(struct blx__node *node, blx_error *error);

/* In expire.c: ends a request whose deadline has passed. */
void blx__node_expire(struct blx__desk *desk, struct blx__request *request);

/* In dispatch.c. */
extern const struct blx__desk_ops blx__node_desk_ops;

/* Returns whether the request changes the members. */
bool blx__node_is_change(const struct blx__request *request);

/* Prepares the cuts, and the requests that need them. */
void blx__node_cuts_init(struct blx__node *node);

/* Answers a request now, if its subject may ask for it. data is the node. */
void blx__node_answer(struct blx__request *request, void *data);

/* Answers a request from the replica, which is current enough for it. */
void blx__node_answer_local(struct blx__node *node, struct blx__request *request);

/* Dispatches the requests again that wait at the replica. Fails its reads that wait for a leader,
 * if there has been none for long. */
void blx__node_wake_waiting(struct blx__replica *replica);

/* In modules.c. */
void blx__modules_lead(struct blx__node *node, struct blx__request *request);
void blx__modules_answer(struct blx__node *node, struct blx__request *request);
bool blx__modules_are_halted(void *data); /* data is the node */
bool blx__modules_are_idle(struct blx__node *node);
void blx__modules_add_status(struct blx__node *node, struct json_t *root);
void blx__modules_free(struct blx__node *node);

#define blx__modules_foreach(module, node)                                                         \
	for (struct blx__module *module = (node)->modules; (module) != NULL;                       \
		(module) = (module)->next)

static inline void blx__modules_poll(struct blx__node *node)
{
	blx__modules_foreach (module, node) {
		if (module->ops->poll != NULL) {
			module->ops->poll(module);
		}
	}
}

/* In health.c. Leader only: answers BLX__OP_HEALTH. */
void blx__node_answer_health(struct blx__node *node, struct blx__request *request);

/* In metrics.c. */
void blx__node_answer_metrics(struct blx__node *node, struct blx__request *request);
void blx__node_metrics_tick(struct blx__node *node);

/* In status.c: answers BLX__OP_STATUS. */
void blx__node_answer_status(struct blx__node *node, struct blx__request *request);

#endif
