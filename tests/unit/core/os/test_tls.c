/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Two ends with a key each, over one net of streams in memory. The net hands over all bytes in
 * odd pieces, and a tap sees them.
 */
#include "core/os/tls/tls.h"

#include "core/base/buf.h"
#include "core/os/tls/keys.h"
#include "core/os/tls/tls_impl.h"
#include "support/pipe_net.h"
#include "support/seed.h"
#include "support/test.h"

#include <openssl/ssl.h>
#include <stdio.h>
#include <string.h>

#define ADDRESS "10.0.0.1:7000"

struct end {
	struct blx__env env;
	struct blx__tls *tls;
	struct blx__keypair key;
	struct blx__stream *stream;
	bool connected;
	unsigned written;
	unsigned closed;
	int status;
	char text[256];
	struct blx__buf in;
	struct blx__far_end seen; /* by is_trusted() */
};

static struct pipe_net pipe_net;
static struct end dials;
static struct end listens;
static struct blx__listener *listener;
static bool trusts;
static blx_error error;

static const struct blx__net_ops *ops_of(struct end *end)
{
	return end->env.net->ops;
}

/* ---- the ends ---- */

static void on_connect(struct blx__stream *stream, void *data)
{
	((struct end *)data)->connected = true;
}

static void on_read(struct blx__stream *stream, const uint8_t *bytes, size_t len, void *data)
{
	blx__buf_append(&((struct end *)data)->in, bytes, len);
}

static void on_written(struct blx__stream *stream, void *data)
{
	((struct end *)data)->written++;
}

static void on_close(struct blx__stream *stream, int status, const char *text, void *data)
{
	struct end *end = data;

	end->stream = NULL;
	end->closed++;
	end->status = status;
	(void)snprintf(end->text, sizeof end->text, "%s", text);
}

static const struct blx__stream_cbs cbs = {.on_connect = on_connect,
	.on_read = on_read,
	.on_written = on_written,
	.on_close = on_close};

static void on_accept(struct blx__listener *from, struct blx__stream *stream, void *data)
{
	listens.stream = stream;
	ops_of(&listens)->accept(stream, &cbs, &listens);
}

static bool is_trusted(const struct blx__far_end *peer, void *data)
{
	listens.seen = *peer;
	return trusts;
}

/* ---- the fixture ---- */

static void end_begin(struct end *end, const char *name)
{
	struct blx__tls_texts texts = {.key = NULL};

	memset(end, 0, sizeof *end);
	blx__buf_init(&end->in);
	end->env = pipe_net.env;
	cr_assert_eq(blx__keypair_make(&end->key, &error), 0, "%s", error.message);
	texts.key = end->key.text;
	cr_assert_eq(blx__tls_create(&end->env, &texts, &end->tls, &error), 0, "%s", error.message);
}

static void begin(void)
{
	struct blx__trust trust = {.is_trusted = is_trusted};

	error = (blx_error)BLX_ERROR_INIT;
	pipe_net_init(&pipe_net, seed_any());
	pipe_net.piece_max = 700;
	end_begin(&dials, "dials");
	end_begin(&listens, "listens");
	trusts = true;
	ops_of(&listens)->set_trust(listens.env.net, &trust);
	cr_assert_eq(ops_of(&listens)->listen(
			     listens.env.net, ADDRESS, on_accept, NULL, &listener, &error),
		0);
}

static void end_finish(struct end *end)
{
	if (end->stream != NULL) {
		ops_of(end)->close(end->stream);
	}
	pipe_net_run(&pipe_net);
	blx__tls_destroy(end->tls);
	blx__keypair_finish(&end->key);
	blx__buf_finish(&end->in);
}

static void end(void)
{
	pipe_net.stalled = false;
	ops_of(&listens)->listener_close(listener);
	end_finish(&dials);
	end_finish(&listens);
	pipe_net_finish(&pipe_net);
}

#define TLS_TEST(name) Test(tls, name, .init = begin, .fini = end, .timeout = 60)

/* Connects, expecting a key at the other end. NULL: in plain. */
static void connect_to(const char *address, const struct blx__pin *pin)
{
	struct blx__channel channel = {.protocol = BLX__PROTOCOL_PEER, .pins = {.count = 1}};

	if (pin != NULL) {
		channel.pins.list[0] = *pin;
	}
	cr_assert_eq(ops_of(&dials)->connect(dials.env.net, address, pin != NULL ? &channel : NULL,
			     &cbs, &dials, &dials.stream, &error),
		0, "%s", error.message);
	pipe_net_run(&pipe_net);
}

static void write_to(struct end *end, const void *bytes, size_t len)
{
	ops_of(end)->write(end->stream, bytes, len);
}

static void got(const struct end *end, const char *text)
{
	cr_assert_eq(end->in.len, strlen(text));
	cr_assert_arr_eq(end->in.data, text, end->in.len);
}

/* ---- between friends ---- */

TLS_TEST(both_ends_know_each_other_by_key_and_agree_on_the_stream)
{
	struct blx__far_end far;
	struct blx__far_end near;

	connect_to(ADDRESS, &listens.key.pin);
	cr_assert(dials.connected);
	write_to(&dials, "hello", 5);
	pipe_net_run(&pipe_net);
	got(&listens, "hello");

	ops_of(&dials)->far_end(dials.stream, &far);
	ops_of(&listens)->far_end(listens.stream, &near);
	cr_assert_eq(far.kind, BLX__FAR_KEY);
	cr_assert_eq(near.kind, BLX__FAR_KEY);
	cr_assert_eq(near.protocol, BLX__PROTOCOL_PEER);
	cr_assert(blx__pin_equal(&far.pin, &listens.key.pin));
	cr_assert(blx__pin_equal(&near.pin, &dials.key.pin));
	cr_assert_arr_eq(far.binding, near.binding, BLX__BINDING_LEN);
	cr_assert_eq(listens.seen.protocol, BLX__PROTOCOL_PEER);
	cr_assert(blx__pin_equal(&listens.seen.pin, &dials.key.pin));
}

static uint8_t big[3 * 1024 * 1024 + 17];

TLS_TEST(long_writes_in_both_directions_arrive_whole)
{
	size_t i;

	for (i = 0; i < sizeof big; i++) {
		big[i] = (uint8_t)(i * 31 + i / 256);
	}
	pipe_net.piece_max = 100000;
	connect_to(ADDRESS, &listens.key.pin);
	write_to(&dials, big, sizeof big);
	write_to(&listens, big, sizeof big);
	pipe_net_run(&pipe_net);

	cr_assert_eq(dials.written, 1);
	cr_assert_eq(listens.written, 1);
	cr_assert_eq(dials.in.len, sizeof big);
	cr_assert_eq(listens.in.len, sizeof big);
	cr_assert_eq(memcmp(dials.in.data, big, sizeof big), 0);
	cr_assert_eq(memcmp(listens.in.data, big, sizeof big), 0);
}

static struct blx__buf wire;

static void on_wire(uint8_t *bytes, size_t len, void *data)
{
	blx__buf_append(&wire, bytes, len);
}

TLS_TEST(nothing_readable_is_on_the_wire)
{
	blx__buf_init(&wire);
	pipe_net.tap = on_wire;
	connect_to(ADDRESS, &listens.key.pin);
	write_to(&dials, "attack at dawn", 14);
	pipe_net_run(&pipe_net);
	got(&listens, "attack at dawn");

	cr_assert_gt(wire.len, 500);
	cr_assert_null(memmem(wire.data, wire.len, "attack", 6));
	cr_assert_null(memmem(wire.data, wire.len, "listens", 7), "nor who talks");
	cr_assert_null(memmem(wire.data, wire.len, "dials", 5), "nor who talks");
	blx__buf_finish(&wire);
}

TLS_TEST(close_after_a_write_ends_the_other_side_after_the_last_byte)
{
	connect_to(ADDRESS, &listens.key.pin);
	write_to(&dials, "last", 4);
	pipe_net_run(&pipe_net);
	ops_of(&dials)->close(dials.stream);
	pipe_net_run(&pipe_net);

	got(&listens, "last");
	cr_assert_eq(dials.status, BLX_ECANCELED);
	cr_assert_eq(listens.closed, 1);
	cr_assert_eq(listens.status, BLX_OK);
}

TLS_TEST(paused_end_reads_nothing_until_it_resumes)
{
	connect_to(ADDRESS, &listens.key.pin);
	ops_of(&listens)->read_pause(listens.stream, true);
	write_to(&dials, "later", 5);
	pipe_net_run(&pipe_net);
	cr_assert_eq(listens.in.len, 0);

	ops_of(&listens)->read_pause(listens.stream, false);
	pipe_net_run(&pipe_net);
	got(&listens, "later");
}

static int set_key(const char *key)
{
	struct blx__tls_texts texts = {.key = key};

	return blx__tls_set(listens.tls, &texts, &error);
}

/* Returns whether new streams show the key with this pin. */
static bool shows(const struct blx__pin *pin)
{
	return listens.env.net->has_key && blx__pin_equal(&listens.env.net->key, pin);
}

TLS_TEST(new_key_is_for_new_streams)
{
	struct blx__keypair next;
	struct blx__far_end far_end;

	connect_to(ADDRESS, &listens.key.pin);
	cr_assert_eq(blx__keypair_make(&next, &error), 0);
	cr_assert_eq(set_key(next.text), 0, "%s", error.message);
	cr_assert(shows(&next.pin));
	ops_of(&listens)->far_end(listens.stream, &far_end);
	cr_assert(blx__pin_equal(&far_end.own, &listens.key.pin), "the stream keeps its key");
	write_to(&dials, "old", 3);
	pipe_net_run(&pipe_net);
	got(&listens, "old");

	ops_of(&dials)->close(dials.stream);
	pipe_net_run(&pipe_net);
	connect_to(ADDRESS, &next.pin);
	cr_assert_not_null(dials.stream, "%s", dials.text);
	cr_assert_eq(set_key("no key"), BLX_ECORRUPT);
	blx__keypair_finish(&next);
}

TLS_TEST(net_without_a_key_is_plain_until_it_gets_one)
{
	struct blx__tls_texts texts = {.key = listens.key.text};
	struct blx__trust trust = {.is_trusted = is_trusted};
	struct blx__env env = pipe_net.env;
	struct blx__listener *late;
	struct blx__tls *tls;

	cr_assert_eq(blx__tls_create(&env, NULL, &tls, &error), 0);
	cr_assert_not(env.net->has_key);
	env.net->ops->set_trust(env.net, &trust);
	cr_assert_eq(env.net->ops->listen(env.net, "h:2", on_accept, NULL, &late, &error), 0);
	connect_to("h:2", &listens.key.pin);
	cr_assert_not(dials.connected);
	connect_to("h:2", NULL);
	write_to(&dials, "plain", 5);
	pipe_net_run(&pipe_net);
	got(&listens, "plain");
	ops_of(&dials)->close(dials.stream);
	pipe_net_run(&pipe_net);

	cr_assert_eq(blx__tls_set(tls, &texts, &error), 0);
	cr_assert(env.net->has_key);
	connect_to("h:2", &listens.key.pin);
	cr_assert(dials.connected);

	ops_of(&dials)->close(dials.stream);
	pipe_net_run(&pipe_net);
	env.net->ops->listener_close(late);
	blx__tls_destroy(tls);
}

/* ---- between strangers ---- */

TLS_TEST(other_key_than_the_expected_one_is_refused_by_the_dialing_side)
{
	connect_to(ADDRESS, &dials.key.pin);

	cr_assert_not(dials.connected);
	cr_assert_eq(dials.status, BLX_EPERM);
	cr_assert_str_eq(
		dials.text, ADDRESS ": the other end has another key than the one expected");
	cr_assert_eq(listens.closed, 1);
	cr_assert_eq(listens.status, BLX_EPERM);
}

TLS_TEST(unknown_key_is_refused_by_the_accepting_side)
{
	trusts = false;
	connect_to(ADDRESS, &listens.key.pin);
	pipe_net_run(&pipe_net);

	cr_assert_eq(listens.status, BLX_EPERM);
	cr_assert_str_eq(
		listens.text, "an incoming connection: the key of the other end is not known here");
	cr_assert_eq(listens.in.len, 0);
	cr_assert_eq(dials.closed, 1);
	cr_assert_eq(dials.status, BLX_ENOTMEMBER, "%s", dials.text);
	cr_assert_str_eq(
		dials.text, ADDRESS ": the other end does not know the key of this member");
}

TLS_TEST(without_an_owner_that_decides_everybody_is_refused)
{
	struct blx__trust none = {.is_trusted = NULL};

	ops_of(&listens)->set_trust(listens.env.net, &none);
	connect_to(ADDRESS, &listens.key.pin);

	cr_assert_eq(listens.status, BLX_EPERM);
	cr_assert_eq(dials.status, BLX_ENOTMEMBER);
}

TLS_TEST(plain_stream_is_accepted_only_if_allowed)
{
	struct blx__trust trust = {.is_trusted = is_trusted, .plain = true};
	struct blx__far_end far;

	connect_to(ADDRESS, NULL);
	write_to(&dials, "plain", 5);
	pipe_net_run(&pipe_net);
	cr_assert_eq(listens.in.len, 0);
	cr_assert_eq(listens.status, BLX_EPERM);
	cr_assert_str_eq(listens.text, "an incoming connection: the other end does not encrypt");

	ops_of(&listens)->set_trust(listens.env.net, &trust);
	connect_to(ADDRESS, NULL);
	write_to(&dials, "plain", 5);
	pipe_net_run(&pipe_net);
	got(&listens, "plain");
	ops_of(&listens)->far_end(listens.stream, &far);
	cr_assert_eq(far.kind, BLX__FAR_UNKNOWN);
	write_to(&listens, "also", 4);
	pipe_net_run(&pipe_net);
	got(&dials, "also");
	cr_assert_eq(listens.written, 1);
}

TLS_TEST(unix_stream_stays_plain_and_has_a_user)
{
	struct blx__listener *local;
	struct blx__far_end far;

	pipe_net.uid = 1000;
	cr_assert_eq(ops_of(&listens)->listen(
			     listens.env.net, "unix:/sock", on_accept, NULL, &local, &error),
		0);
	connect_to("unix:/sock", NULL);
	write_to(&dials, "x", 1);
	pipe_net_run(&pipe_net);

	got(&listens, "x");
	ops_of(&listens)->far_end(listens.stream, &far);
	cr_assert_eq(far.kind, BLX__FAR_USER);
	cr_assert_eq(far.uid, 1000);
	ops_of(&listens)->listener_close(local);
}

static bool tampers;

static void on_tamper(uint8_t *bytes, size_t len, void *data)
{
	if (tampers) {
		bytes[len - 1] ^= 1;
		tampers = false;
	}
}

TLS_TEST(changed_byte_ends_the_stream)
{
	pipe_net.piece_max = 0; /* the last byte is then the one of the record */
	connect_to(ADDRESS, &listens.key.pin);
	pipe_net.tap = on_tamper;
	tampers = true;
	write_to(&dials, "hello", 5);
	pipe_net_run(&pipe_net);

	cr_assert_eq(listens.in.len, 0);
	cr_assert_eq(listens.closed, 1);
	cr_assert_eq(dials.closed, 1);
}

TLS_TEST(noise_ends_the_stream_without_a_word_to_the_owner)
{
	/* The noise may hold the header of a second record. The zeros behind it complete that. */
	enum { NOISE_LEN = 300, RECORD_MAX = 18 * 1024 };
	uint8_t noise[NOISE_LEN + RECORD_MAX] = {0x16, 0x03, 0x01};
	unsigned round;
	size_t i;

	for (round = 0; round < 200; round++) {
		for (i = 3; i < NOISE_LEN; i++) {
			noise[i] = (uint8_t)blx__rng_u64(&pipe_net.loop.rng);
		}
		noise[3] = 0; /* the length of a record that is complete */
		if (round == 0) {
			memcpy(noise + 4, "\x01\x53\x82\x03\x10\x0d\x3c",
				7); /* has such a header */
		}
		connect_to(ADDRESS, NULL);
		write_to(&dials, noise, sizeof noise);
		pipe_net_run(&pipe_net);
		cr_assert_eq(listens.in.len, 0);
		cr_assert_null(listens.stream, "round %u", round);
	}
}

TLS_TEST(flood_of_connections_is_bounded_and_passes)
{
	unsigned i;

	for (i = 0; i < BLX__TLS_ACCEPT_BURST; i++) {
		connect_to(ADDRESS, &listens.key.pin);
		cr_assert(dials.connected);
		ops_of(&dials)->close(dials.stream);
		pipe_net_run(&pipe_net);
	}
	dials.connected = false;
	connect_to(ADDRESS, &listens.key.pin);
	cr_assert_not(dials.connected);
	cr_assert_eq(listens.status, BLX_EBUSY);

	pipe_net_pass(&pipe_net, 1 + 1000 / BLX__TLS_ACCEPT_PER_S);
	connect_to(ADDRESS, &listens.key.pin);
	cr_assert(dials.connected);
}

TLS_TEST(connections_close_at_any_moment)
{
	struct blx__channel channel = {.protocol = BLX__PROTOCOL_PEER, .pins = {.count = 1}};
	unsigned steps;

	channel.pins.list[0] = listens.key.pin;
	for (steps = 1; steps < 60; steps++) {
		pipe_net.steps_max = steps;
		cr_assert_eq(ops_of(&dials)->connect(dials.env.net, ADDRESS, &channel, &cbs, &dials,
				     &dials.stream, &error),
			0);
		pipe_net_run(&pipe_net);
		pipe_net.steps_max = 0;
		if (steps % 2 == 0 && listens.stream != NULL) {
			ops_of(&listens)->close(listens.stream);
		} else {
			ops_of(&dials)->close(dials.stream);
		}
		pipe_net_run(&pipe_net);
		if (dials.stream != NULL) { /* closed before there was another end */
			ops_of(&dials)->close(dials.stream);
			pipe_net_run(&pipe_net);
		}
		cr_assert_null(dials.stream);
		cr_assert_null(listens.stream);
	}
}

/* ---- what costs much more time than bytes ---- */

#define RECORDS 1000

/* They arrive in one read. Timers do not fire in pipe_net_run(), so that is one turn of a loop. */
static void send_tiny_records(void)
{
	unsigned i;

	connect_to(ADDRESS, &listens.key.pin);
	pipe_net.piece_max = 0;
	for (i = 0; i < RECORDS; i++) {
		cr_assert_eq(blx__tls_send(&dials.stream->codec, &(uint8_t){(uint8_t)i}, 1), 0);
	}
	write_to(&dials, "", 1);
	pipe_net_run(&pipe_net);
}

TLS_TEST(tiny_records_take_many_turns_and_arrive_before_the_end)
{
	unsigned i;

	send_tiny_records();
	ops_of(&dials)->close(dials.stream);
	pipe_net_run(&pipe_net);
	cr_assert_lt(listens.in.len, 2 * BLX__TLS_RECORDS_MAX);

	pipe_net_pass(&pipe_net, 0);

	cr_assert_eq(listens.in.len, RECORDS + 1);
	for (i = 0; i < RECORDS; i++) {
		cr_assert_eq(listens.in.data[i], (uint8_t)i);
	}
	cr_assert_eq(listens.closed, 1);
}

/* The second round cuts the long record, whose rest then arrives with the tiny ones. */
TLS_TEST(long_record_brings_few_of_the_tiny_ones_behind_it)
{
	static const uint8_t body[16000];
	struct blx__tls_codec *from;
	struct blx__tls_codec *to;
	struct blx__buf plain = {0};

	connect_to(ADDRESS, &listens.key.pin);
	write_to(&dials, "", 1);
	pipe_net_run(&pipe_net);
	from = &dials.stream->codec;
	to = &listens.stream->codec;
	for (size_t cut = 0; cut < sizeof body; cut += sizeof body - 100) {
		cr_assert_eq(blx__tls_send(from, body, sizeof body), 0);
		for (unsigned i = 0; i < RECORDS; i++) {
			cr_assert_eq(blx__tls_send(from, body, 1), 0);
		}
		cr_assert_eq(blx__tls_receive(to, from->out.data, cut, &plain, NULL), 0);
		cr_assert_eq(blx__tls_receive(
				     to, from->out.data + cut, from->out.len - cut, &plain, NULL),
			0);

		cr_assert_geq(plain.len, sizeof body);
		cr_assert_lt(plain.len - sizeof body, 2 * (size_t)BLX__TLS_RECORDS_MAX);
		while (blx__tls_has_rest(to)) {
			cr_assert_eq(blx__tls_receive(to, NULL, 0, &plain, NULL), 0);
		}
		cr_assert_eq(plain.len, sizeof body + RECORDS);
		blx__buf_reset(&from->out);
		blx__buf_reset(&plain);
	}
	blx__buf_finish(&plain);
}

TLS_TEST(pause_also_holds_records_that_were_read)
{
	send_tiny_records();

	ops_of(&listens)->read_pause(listens.stream, true);
	pipe_net_pass(&pipe_net, 0);
	cr_assert_lt(listens.in.len, 2 * BLX__TLS_RECORDS_MAX);
	ops_of(&listens)->read_pause(listens.stream, false);
	pipe_net_pass(&pipe_net, 0);

	cr_assert_eq(listens.in.len, RECORDS + 1);
}

TLS_TEST(too_many_key_updates_end_the_stream)
{
	unsigned i;

	connect_to(ADDRESS, &listens.key.pin);
	for (i = 0; i <= BLX__TLS_UPDATES_MAX; i++) {
		cr_assert_eq(listens.in.len, i);
		cr_assert_eq(
			SSL_key_update(dials.stream->codec.ssl, SSL_KEY_UPDATE_NOT_REQUESTED), 1);
		write_to(&dials, "x", 1);
		pipe_net_run(&pipe_net);
	}

	cr_assert_eq(listens.status, BLX_EPROTO);
}

TLS_TEST(long_chain_of_certificates_is_refused_unread)
{
	SSL_CTX *context = dials.tls->context;
	X509 *cert = SSL_CTX_get0_certificate(context);
	int len;

	for (len = 0; len < BLX__TLS_CHAIN_MAX; len += i2d_X509(cert, NULL)) {
		cr_assert_eq(SSL_CTX_add1_chain_cert(context, cert), 1);
	}

	connect_to(ADDRESS, &listens.key.pin);

	cr_assert_not_null(strstr(listens.text, "more than 8 KiB"), "%s", listens.text);
	cr_assert_eq(listens.seen.kind, BLX__FAR_UNKNOWN);
}
