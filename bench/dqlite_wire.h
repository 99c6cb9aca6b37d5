/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A blocking client for version 1 of dqlite's wire protocol, because libdqlite exports none. The
 * calls return 0, or print the cause and return -1.
 */
#ifndef BLX_BENCH_DQLITE_WIRE_H
#define BLX_BENCH_DQLITE_WIRE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

#define WIRE_PARAMS_MAX 255

struct wire {
	int fd;
	uint32_t database;
	size_t len; /* of the message; more than fits: the request is too large */
	uint8_t message[1 << 20];
};

int wire_open(struct wire *wire, const char *address, const char *database);
void wire_close(struct wire *wire);
int wire_prepare(struct wire *wire, const char *sql, uint32_t *ret_statement);

/* The parameters are blobs. Fails unless the statement changes that many rows; -1: any number. */
int wire_exec(struct wire *wire, uint32_t statement, const struct iovec *params, size_t count,
	int64_t rows);

/* For a statement with one column, whose name has at most 7 bytes. Fails if it finds no row. */
int wire_query(struct wire *wire, uint32_t statement, const struct iovec *params, size_t count);

#endif
