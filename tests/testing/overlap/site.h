/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Three members in virtual time, whose workloads take a while to start and to stop. The service
 * "web" runs on n1, and the deployment "app" has two copies.
 */
#ifndef TESTS_OVERLAP_SITE_H
#define TESTS_OVERLAP_SITE_H

#include <blixard/blixard.h>
#include <blixard/testcluster.h>
#include <jansson.h>
#include <stdbool.h>

#define SITE_NODES   3
#define SITE_TICK_MS 10
/* After an abort or the loss of its target, a drain pauses for 30 s. */
#define SITE_WAIT_MS 40000

/* Which runs to count. A zero matches all. */
struct site_filter {
	const char *prefix; /* of the name */
	unsigned node;
	const char *argument;
	uint64_t since_ms; /* when it started, at the earliest */
	bool is_up;        /* it has finished its start, and has not begun to stop */
};

extern struct site {
	blx_testcluster *cluster;
	blx_client *client; /* at n3, which no verb removes */
	uint64_t now_ms;
	uint32_t wait_ms;                    /* for the call of a verb */
	uint64_t started_ms[SITE_NODES + 1]; /* of the last run on each node */
	char fault[512];                     /* the first one; empty: none */
} site;

void site_begin(bool is_sharded);
void site_end(void);
void site_tick(void);

/* Runs a call of the setup while time passes. Exits if the call fails. */
void site_run(int (*call)(blx_client *client, void *data, blx_error *error), void *data);
void site_must(int code, const blx_error *error);

__attribute__((format(printf, 1, 2))) void site_fail(const char *format, ...);

unsigned site_count(struct site_filter filter);

/* Return a field of a stored record in static memory, "" if there is none; and the ids of the
 * migrations in progress, which the caller frees. */
const char *site_field(const char *dir, const char *name, const char *field);
json_t *site_migrations(blx_client *client);

#endif
