/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The doors of a member that is played, and somebody who connects. Requests come to the test, which
 * answers them.
 */
#ifndef BLX_TESTS_NET_DOORS_H
#define BLX_TESTS_NET_DOORS_H

#include "support/test.h"

#include "cluster/net/server.h"
#include "core/os/tls/keys.h"
#include "core/os/tls/tls.h"
#include "support/pipe_net.h"

#define LOCAL  "unix:/m.sock"
#define REMOTE "127.0.0.1:7"

struct played {
	struct blx__identity identity;
	struct blx__desk desk;
	struct blx__peers *peers;
	struct blx__server *server;
	bool failed;
	bool rules;      /* access rules are enabled */
	bool lacks_peer; /* the configuration does not have the member that connects */
	int client_code; /* why it does not say who is a client; 0: it does */
};

/* Who has a key. Without keys, both are on the plain net. */
struct owner {
	struct blx__env env;
	struct blx__tls *tls;
	struct blx__keypair key;
};

struct caller {
	struct blx__conn *conn; /* NULL: gone */
	bool open;
	struct blx__hello hello;
	blx_error why;
	unsigned replies;
	uint64_t reply_id;
	int code;
	int outcome;
	uint64_t revision;
	char body[32];
	uint64_t seen_call; /* of the latest BLX__KIND_SEEN */
	uint64_t seen;
};

extern struct pipe_net net;
extern struct played node;
extern struct owner own;
extern struct owner guest;   /* who connects */
extern bool is_client_known; /* the guest's key is that of known_client */
extern struct blx__client_known known_client;
extern struct caller caller;

extern struct blx__list asked; /* requests that are not answered */
extern unsigned asked_count;
extern unsigned canceled_count;
extern bool closed;

int server_create(struct blx__server **ret_server);
void server_close(void);
void begin(void);
void answer(int code, const void *body, size_t len);
struct blx__request *first_asked(void);
void dial(struct caller *from, const char *address, uint8_t role);
void ask_body(const struct blx__call_head *head, uint64_t id, const void *body, size_t body_len);
void ask_head(const struct blx__call_head *head, uint64_t id);
void ask_with(uint8_t op, uint8_t flags, uint32_t timeout_ms, uint64_t id);
void ask(uint8_t op, uint64_t id);
void ask_as(uint8_t op, uint8_t flags, uint64_t id);
void hang_up(struct caller *who);
void end_with_caller(void);
void begin_with_keys(void);
void dial_for(enum blx__protocol protocol, uint8_t role);

#define SERVER_TEST(name) Test(server, name, .init = begin, .fini = end_with_caller)

#define KEYS_TEST(name)                                                                            \
	Test(server_keys, name, .init = begin_with_keys, .fini = end_with_caller, .timeout = 60)

#endif
