/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The one request of a connection. The member sends a line of JSON. The helper sends any number
 * of lines {"progress": ...} and then one line {"code": ..., "message": ..., results}. For a
 * stream, raw bytes follow that line. The member closes the connection to cancel.
 */
#ifndef BLX_HELPER_REQUEST_H
#define BLX_HELPER_REQUEST_H

#include <blixard/error.h>
#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define REQUEST_LINE_MAX    16384 /* with the newline */
#define REQUEST_MESSAGE_MAX 200

struct request {
	int in;
	int out;
	json_t *body;     /* owned; NULL until it is read */
	json_t *results;  /* owned; the verb adds the fields of its answer */
	blx_error error;  /* the message of the answer */
	bool is_answered; /* a verb with a stream answers before it returns */
};

/* Reads the line, and no byte behind it. Call request_finish() also after a failure. */
int request_read(struct request *request, int in, int out);
/* The same for a request from the command line, which nothing cancels. */
int request_parse(struct request *request, const char *line, int out);
void request_finish(struct request *request);

/* Sets the message of the answer, and returns code. */
__attribute__((format(printf, 3, 4))) int request_fail(
	struct request *request, int code, const char *format, ...);

/* Returns the field if it is a text, otherwise NULL. */
const char *request_text(const struct request *request, const char *field);

/* Reads a field that is an integer from 0 to max. A missing field is 0. */
int request_number(struct request *request, const char *field, int64_t max, int64_t *ret_number);

/* Adds a field to the answer. Takes the value; NULL gives BLX_ENOMEM. */
int request_result(struct request *request, const char *field, json_t *value);
/* The same for all fields of an object. */
int request_results(struct request *request, json_t *fields);

/* Sends {"progress": value}. Takes the value. BLX_ECANCELED: the member has gone. */
int request_progress(struct request *request, json_t *value);

/* Sends the answer, unless it was sent before. BLX_ECANCELED: the member has gone. */
int request_answer(struct request *request, int code);

/* Waits; 0 ms only looks. Returns BLX_ECANCELED as soon as the member has closed the connection,
 * or its own direction of it. */
int request_wait(struct request *request, int ms);

/* Locks the open file, whose name is path. Waits for its holder as request_wait() does, and without
 * a limit if wait_ms is negative. BLX_EBUSY: it is still held; the caller words that message. */
int request_lock(struct request *request, int fd, const char *path, int wait_ms);

/* Replaces each byte that is not printable ASCII by "?". */
void make_printable(char *text);

/* Writes all bytes to a blocking descriptor. Returns false on an error. */
bool write_all(int fd, const void *bytes, size_t len);

#endif
