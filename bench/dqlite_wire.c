/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A message consists of little-endian words of 8 bytes. The first has the number of further words
 * in its lower half, and then the type. dqlite's src/protocol.h and src/tuple.h define the rest.
 */
#include "dqlite_wire.h"

#include "loopback.h"

#include <endian.h>
#include <stdio.h>
#include <sys/time.h>

#define WORD      ((size_t)8)
#define VERSION   1
#define TYPE_BLOB 4
#define ROWS_DONE UINT64_MAX
#define TIMEOUT_S 30

enum { REQUEST_OPEN = 3, REQUEST_PREPARE = 4, REQUEST_EXEC = 5, REQUEST_QUERY = 6 };
enum { RESPONSE_FAILURE = 0 };

static int fail(const char *cause)
{
	(void)fprintf(stderr, "bench: dqlite: %.200s\n", cause);
	return -1;
}

static void add_padded(struct wire *wire, const void *bytes, size_t len)
{
	size_t padded = (len + WORD - 1) / WORD * WORD;

	if (wire->len + padded <= sizeof wire->message) {
		memset(mempcpy(wire->message + wire->len, bytes, len), 0, padded - len);
	}
	wire->len += padded;
}

static void add_word(struct wire *wire, uint64_t word)
{
	add_padded(wire, &(uint64_t){htole64(word)}, WORD);
}

static uint64_t word_at(const struct wire *wire, size_t index)
{
	uint64_t word;

	memcpy(&word, wire->message + index * WORD, WORD);
	return le64toh(word);
}

/* Sends the message, whose first word is still free, and replaces it by the response. */
static int round_trip(struct wire *wire, uint64_t type)
{
	if (wire->len > sizeof wire->message) {
		return fail("the request is too large for this client");
	}
	memcpy(wire->message, &(uint64_t){htole64(type << 32 | (wire->len / WORD - 1))}, WORD);
	if (send(wire->fd, wire->message, wire->len, MSG_NOSIGNAL) != (ssize_t)wire->len) {
		return fail("the connection is lost");
	}
	for (wire->len = 0; wire->len < WORD || wire->len / WORD <= (uint32_t)word_at(wire, 0);) {
		ssize_t got =
			read(wire->fd, wire->message + wire->len, sizeof wire->message - wire->len);

		if (got <= 0) {
			return fail("no complete response");
		}
		wire->len += (size_t)got;
	}
	return wire->message[4] == RESPONSE_FAILURE ? fail((char *)wire->message + 2 * WORD) : 0;
}

int wire_open(struct wire *wire, const char *address, const char *database)
{
	struct timeval timeout = {.tv_sec = TIMEOUT_S};

	wire->fd = bench_connect_loopback(address);
	if (wire->fd < 0) {
		return fail("cannot connect; the address must be 127.0.0.1:PORT");
	}
	(void)setsockopt(wire->fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
	(void)send(wire->fd, &(uint64_t){htole64(VERSION)}, WORD, MSG_NOSIGNAL);
	wire->len = WORD;
	add_padded(wire, database, strlen(database) + 1);
	add_word(wire, 0);       /* flags */
	add_padded(wire, "", 1); /* the VFS */
	if (round_trip(wire, REQUEST_OPEN) != 0) {
		wire_close(wire);
		return -1;
	}
	wire->database = (uint32_t)word_at(wire, 1);
	return 0;
}

void wire_close(struct wire *wire)
{
	(void)close(wire->fd);
}

int wire_prepare(struct wire *wire, const char *sql, uint32_t *ret_statement)
{
	wire->len = WORD;
	add_word(wire, wire->database);
	add_padded(wire, sql, strlen(sql) + 1);
	if (round_trip(wire, REQUEST_PREPARE) != 0) {
		return -1;
	}
	*ret_statement = (uint32_t)(word_at(wire, 1) >> 32);
	return 0;
}

static void encode_statement(
	struct wire *wire, uint32_t statement, const struct iovec *params, size_t count)
{
	uint8_t types[1 + WIRE_PARAMS_MAX] = {(uint8_t)count};

	wire->len = WORD;
	add_word(wire, (uint64_t)statement << 32 | wire->database);
	if (count > 0) {
		memset(types + 1, TYPE_BLOB, count);
		add_padded(wire, types, 1 + count);
	}
	for (size_t i = 0; i < count; i++) {
		add_word(wire, params[i].iov_len);
		add_padded(wire, params[i].iov_base, params[i].iov_len);
	}
}

int wire_exec(struct wire *wire, uint32_t statement, const struct iovec *params, size_t count,
	int64_t rows)
{
	encode_statement(wire, statement, params, count);
	if (round_trip(wire, REQUEST_EXEC) != 0) {
		return -1;
	}
	return rows < 0 || word_at(wire, 2) == (uint64_t)rows ? 0 : fail("a row was not written");
}

int wire_query(struct wire *wire, uint32_t statement, const struct iovec *params, size_t count)
{
	encode_statement(wire, statement, params, count);
	if (round_trip(wire, REQUEST_QUERY) != 0) {
		return -1;
	}
	if (word_at(wire, wire->len / WORD - 1) != ROWS_DONE) {
		return fail("the result is too large for this client");
	}
	/* The number of columns and the name come before the rows. */
	return word_at(wire, 3) != ROWS_DONE ? 0 : fail("the key does not exist");
}
