/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One connection of the virtual network: its two ends, and the bytes on their way between them.
 * world/net.c has the hosts, their listeners and the links.
 */
#ifndef BLX_SIM_CONN_H
#define BLX_SIM_CONN_H

#include "sim/world/net.h"

enum chunk_kind { CHUNK_DATA, CHUNK_CONNECTED, CHUNK_END, CHUNK_RESET, CHUNK_NOBODY, CHUNK_ALERT };

/* What is on its way to one end of a connection. */
struct pipe {
	struct conn *conn;
	unsigned side; /* that it goes to */
	struct blx__list chunks;
	struct sim_event event;
	struct sim_event give_up;
	size_t bytes;
	uint64_t last_ns;
	uint64_t stalled_ns; /* until when a lost chunk holds up the others */
	struct blx__stream_stats stats;
	bool stuck;
};

struct conn {
	struct blx__list link;
	struct sim_net *net;
	unsigned hosts[2];
	struct blx__stream *ends[2]; /* 0 dialed; NULL: gone, or not there yet */
	struct pipe pipes[2];        /* to that end */
	struct sim_event syn;
	uint64_t syn_until_ns;
	char *address; /* owned */
	bool is_unix;
	bool has_keys; /* both ends show theirs */
	struct blx__channel channel;
};

struct blx__stream {
	struct conn *conn;
	unsigned side;
	struct sim_host *host;
	const struct blx__stream_cbs *cbs; /* NULL: not accepted yet */
	void *data;
	bool connected;
	bool closing;
	bool paused;
	bool writing;
	int close_status;
	const char *close_text;
	struct sim_event close_event;
	struct sim_event written_event;
};

/* The link towards that side. */
struct sim_link *sim_conn_link_to(struct conn *conn, unsigned side);

/* Draws the time for the way to that side. */
uint64_t sim_conn_latency(struct conn *conn, unsigned side);

/* Does what is sent to this end get there at all? */
bool sim_conn_reaches(struct conn *conn, unsigned side);

/* Has no end yet. The caller sets up the event syn. */
struct conn *sim_conn_create(struct sim_net *net, unsigned from, unsigned to, bool is_unix);

/* The process of that side has ended. Frees the connection with its last end. */
void sim_conn_end(struct conn *conn, unsigned side, bool polite);

/* Copies the bytes. */
void sim_pipe_put(struct pipe *pipe, enum chunk_kind kind, const void *bytes, size_t len);

/* Lets the first chunk arrive when it is due. */
void sim_pipe_wake(struct pipe *pipe);

/* Of what was on its way from a process that ended, some last part is lost. */
void sim_pipe_cut_short(struct sim_net *net, struct pipe *pipe);

/* Makes the end of that side. */
struct blx__stream *sim_stream_create(struct conn *conn, unsigned side);

/* Its last callback comes soon. The first call decides the status. */
void sim_stream_end(struct blx__stream *stream, int status, const char *text);

/* A writer goes on when its kernel has room. */
void sim_stream_room(struct blx__stream *stream);

#endif
