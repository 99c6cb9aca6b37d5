/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Byte streams as a table. The plain ones are those of the system (os/uv_stream.h). Encrypted
 * ones use another net below them, and the simulator has its own. Loop thread only. An address
 * is "HOST:PORT" (TCP; HOST is an IPv4 address, an IPv6 address in brackets, or a name) or
 * "unix:PATH". To listen it may also be "fd:N", a listening socket that this process was started
 * with.
 */
#ifndef BLX_SYS_STREAM_H
#define BLX_SYS_STREAM_H

#include "core/base/error.h"
#include "core/base/pin.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct blx__net;
struct blx__stream;
struct blx__listener;

/* What an encrypted stream is for. Both ends agree on it before they send anything else. */
enum blx__protocol {
	BLX__PROTOCOL_PEER = 1,   /* between members */
	BLX__PROTOCOL_CLIENT = 2, /* from a program that uses the cluster */
	BLX__PROTOCOL_JOIN = 3    /* from a program that becomes a member or a client */
};

#define BLX__BINDING_LEN 32

/* Size of a name in a certificate, with its NUL. */
#define BLX__FAR_NAME_SIZE    64
#define BLX__FAR_ADDRESS_SIZE 56 /* "[IPv6]:PORT" */

struct blx__far_end;

/* A status for on_close: the other host has answered that nobody listens at the address. To callers
 * of the library this is BLX_ECONNECT. */
#define BLX__ENOBODY (-1000)

/* What the dialing side asks of an encrypted stream. */
struct blx__channel {
	enum blx__protocol protocol;
	struct blx__pins pins; /* the keys that the other end may have */
	/* or the name in its certificate, if a CA has signed it; empty: that of any member */
	char name[BLX__FAR_NAME_SIZE];
	/* or any end that this function accepts, as in struct blx__trust; NULL: no other */
	bool (*is_trusted)(const struct blx__far_end *far_end, void *data);
	void *data;
};

/* Stands for all users that have no number in this process's user namespace. No access rule can
 * name it. */
#define BLX__UID_NONE UINT32_MAX

/* Who is at the other end of a stream. */
struct blx__far_end {
	enum {
		BLX__FAR_UNKNOWN = 0, /* a plain TCP stream */
		BLX__FAR_USER = 1,    /* of this host, at a unix stream */
		BLX__FAR_KEY = 2      /* the owner of a key, at an encrypted stream */
	} kind;
	uint32_t uid;                        /* of a USER; or BLX__UID_NONE */
	uint32_t pid;                        /* likewise; 0: in another namespace */
	char address[BLX__FAR_ADDRESS_SIZE]; /* of a TCP stream; empty: unknown */
	bool is_scarce; /* the process had few descriptors left when it made the stream */
	/* Of a KEY: */
	enum blx__protocol protocol;
	struct blx__pin pin;
	struct blx__pin own; /* of the key that this end has shown */
	/* The name in its certificate, if this end trusts the CA that signed it; otherwise empty.
	 * Only an end with a certificate for servers can be a member. */
	char name[BLX__FAR_NAME_SIZE];
	/* The same at both ends, and different for each stream (RFC 9266). A signature of it
	 * proves something for this stream only. */
	uint8_t binding[BLX__BINDING_LEN];
};

/* What TCP has done with the bytes that this end wrote. The counts are of segments with data, start
 * at 0 with the stream, and wrap. */
struct blx__stream_stats {
	uint32_t sent;          /* includes the retransmitted ones */
	uint32_t retransmitted; /* a segment counts each time */
	uint32_t duplicates;    /* retransmissions that the other host already had (RFC 2883) */
	uint32_t segment_bytes; /* the data in a full segment */
	uint32_t header_bytes;  /* what TCP and IP add to it */
	bool is_ipv6;
	bool is_pending; /* the other host has not acknowledged all bytes */
	bool is_stalled; /* a retransmission timeout has passed since the last progress */
};

/* Decides about a peer that connects with a key. uid and binding are not known yet. */
struct blx__trust {
	bool (*is_trusted)(const struct blx__far_end *peer, void *data);
	void *data;
	bool plain; /* accept also plain TCP streams */
};

/* The events of a stream. on_close is called once, as the last one, also after close(). It
 * is never called inside a call. The stream is gone after it. */
struct blx__stream_cbs {
	void (*on_connect)(struct blx__stream *stream, void *data);
	/* Bytes came in. They are borrowed until return. */
	void (*on_read)(struct blx__stream *stream, const uint8_t *bytes, size_t len, void *data);
	/* The buffer passed to write() may be reused. */
	void (*on_written)(struct blx__stream *stream, void *data);
	/* status: BLX_OK if the peer closed, BLX_ECANCELED if this side closed, else a
	 * failure. */
	void (*on_close)(struct blx__stream *stream, int status, const char *text, void *data);
};

/* A peer has connected. Set the stream's callbacks with accept() inside this call, or close
 * the stream. */
typedef void (*blx__accept_cb)(
	struct blx__listener *listener, struct blx__stream *stream, void *data);

struct blx__net_ops {
	/* BLX_EINUSE: the address is taken. A unix path that a dead process left is
	 * replaced; a path that answers is not. BLX_EUNAVAILABLE: the host lacks the address. A
	 * name that does not resolve is tried again; the listener's address is empty until then. */
	int (*listen)(struct blx__net *net, const char *address, blx__accept_cb cb, void *data,
		struct blx__listener **ret_listener, blx_error *error);
	/* Returns the address at which it listens. If port 0 was given, it has the port that
	 * the system chose. */
	const char *(*listener_address)(struct blx__listener *listener);
	/* Sets the function that decides who may connect with a key. Before this, nobody may.
	 * Ignored if the net has no key. */
	void (*set_trust)(struct blx__net *net, const struct blx__trust *trust);
	/* No callback comes after this has returned. */
	void (*listener_close)(struct blx__listener *listener);
	/* channel: what an encrypted stream must have, copied; NULL: the stream is plain. Fails
	 * at once only if the address is malformed, memory runs out, or the net has no key. All
	 * other failures go to on_close. */
	int (*connect)(struct blx__net *net, const char *address,
		const struct blx__channel *channel, const struct blx__stream_cbs *cbs, void *data,
		struct blx__stream **ret_stream, blx_error *error);
	void (*accept)(struct blx__stream *stream, const struct blx__stream_cbs *cbs, void *data);
	/* One write at a time: the bytes are borrowed until on_written or on_close. */
	void (*write)(struct blx__stream *stream, const uint8_t *bytes, size_t len);
	/* Stops or resumes on_read. This bounds the memory that a fast peer can take. */
	void (*read_pause)(struct blx__stream *stream, bool pause);
	/* For a stream that is connected. A key is known once something has come in. */
	void (*far_end)(struct blx__stream *stream, struct blx__far_end *ret_far_end);
	/* Returns the shortest recent round trip of a stream that is connected; 0: not known. NULL
	 * in a net that measures none. */
	uint64_t (*trip_ns)(struct blx__stream *stream);
	/* For a stream that is connected. False: not known. NULL in a net without packets. */
	bool (*stats)(struct blx__stream *stream, struct blx__stream_stats *ret_stats);
	/* Prepares a connected stream for a long link. NULL in a net that has nothing to do. */
	void (*tune_far)(struct blx__stream *stream);
	/* Starts closing; on_close follows. May be called twice. */
	void (*close)(struct blx__stream *stream);
};

struct blx__net {
	const struct blx__net_ops *ops;
	bool has_key;        /* it can make and accept encrypted streams */
	struct blx__pin key; /* that new ones show */
	bool has_ca;         /* it also identifies other ends by names in certificates */
	int64_t expires_s;   /* of its own certificate, since 1970; only matters with a CA */
	/* The earliest end of a revocation list, and of a CA, likewise. INT64_MAX: there is none.
	 */
	int64_t crl_expires_s;
	int64_t ca_expires_s;
	void *impl;
};

#endif
