/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A virtual network between hosts, behind the table of os/stream.h. A stream
 * delivers in order what it delivers at all, as TCP does; a link has a latency
 * in each direction, may be cut in one or both, and what was on its way waits
 * for it to come back, or for TCP to give up. A lost packet holds up its stream
 * until it is sent again. Connections are reset, accepted late, and half of one
 * may outlive the other.
 *
 * Nothing is encrypted. A host only declares its key, and can declare that of
 * another only if it has that.
 */
#ifndef BLX_SIM_NET_H
#define BLX_SIM_NET_H

#include "core/base/list.h"
#include "core/os/stream.h"
#include "sim/world/world.h"

#define SIM_HOSTS_MAX 16

/* Hosts are at 10.0.0.1 and up. What comes to any of their ports reaches the first, so that the
 * address of a member can change while it runs. */
#define SIM_ADDRESS "10.0.0.%u:7000"

/* The unix socket of a host, from 1. Others reach it over their links, as through a tunnel. */
#define SIM_SOCKET "/run/%u"

struct sim_link {
	bool cut;
	uint64_t latency_ns;
	uint64_t jitter_ns;
	unsigned loss;       /* per mille of its packets, which TCP sends again */
	uint64_t arrived_ns; /* when its receiver last took something from it; 0: never */
};

struct sim_net {
	struct sim_world *world; /* borrowed */
	struct blx__rng rng;
	struct sim_host *hosts[SIM_HOSTS_MAX];               /* borrowed */
	struct sim_link links[SIM_HOSTS_MAX][SIM_HOSTS_MAX]; /* from, to */
	struct blx__list conns;
	const struct sim_host *diverted; /* who dials it reaches another host; NULL: none */
	unsigned diverted_to;
	uint64_t give_up_ns; /* a TCP that gets nothing through ends after this */
	bool tells_trips;    /* otherwise members take each other for near, as behind a proxy */
	uint64_t messages;   /* counters */
	uint64_t bytes;
	/* Chooses how many of the len bytes in flight one read gets, at least 1. NULL: a read gets
	 * one write, or by chance a part of it. */
	size_t (*read_len)(struct sim_net *net, size_t len);
};

/* What the network needs to know of a host; inside of what a host is. */
struct sim_host {
	struct blx__net table; /* impl is this struct */
	struct blx__net_ops ops;
	struct sim_net *net; /* borrowed */
	unsigned number;
	unsigned key; /* the number of the host whose key it has: its own, unless that was stolen */
	const char *name; /* borrowed */
	struct blx__list listeners;
	struct blx__trust trust; /* of its process */
	bool up;                 /* there is a kernel to answer */
	bool lacks_address;      /* so far, and nothing can listen at it */
	bool is_severed;         /* its process sends nothing any more */
	/* What follows is done as the host's process, until leave; false: it is paused
	 * now, and the event comes again. */
	bool (*enter)(struct sim_host *host, struct sim_event *event);
	void (*leave)(struct sim_host *host);
};

void sim_net_init(struct sim_net *net, struct sim_world *world);
void sim_net_finish(struct sim_net *net);

void sim_host_init(struct sim_host *host, struct sim_net *net, unsigned number, const char *name);

/* The key that was made for the host with that number. */
struct blx__pin sim_host_pin(unsigned number);

/* Its process ended. Polite: the kernel tells the others; not: power went. */
void sim_host_end(struct sim_host *host, bool polite);

/* The same for a process that still runs, until sim_host_end(). Call as that process: each of its
 * streams gets its last callback. */
void sim_host_sever(struct sim_host *host, bool polite);

/* Power is back. */
void sim_host_up(struct sim_host *host);

/* Nothing is open. */
bool sim_host_idle(const struct sim_host *host);

void sim_net_cut(struct sim_net *net, unsigned from, unsigned to, bool cut);

/* From the first loss on, all hosts have the counters of TCP. Members then measure and probe their
 * links, which a run without losses is spared. */
void sim_net_lose(struct sim_net *net, unsigned from, unsigned to, unsigned per_mille);

/* Resets what connects the two now. */
void sim_net_reset(struct sim_net *net, unsigned a, unsigned b);

#endif
