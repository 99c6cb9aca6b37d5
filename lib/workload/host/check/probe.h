/* SPDX-License-Identifier: Apache-2.0 */
/* One probe, from its first connection to its outcome. For the prober's thread. */
#ifndef BLX_HOST_PROBE_PROBE_H
#define BLX_HOST_PROBE_PROBE_H

#include "core/base/list.h"
#include "workload/host/check/dead_links.h"
#include "workload/host/check/http.h"
#include "workload/host/check/published.h"

#include <stdatomic.h>

/* The published addresses, then 127.0.0.1, ::1 and the member's address. */
#define BLX__PROBE_TARGETS_MAX (BLX__PUBLISHED_MAX + 3)

/* What the probes of a host share. */
struct blx__probe_host {
	union blx__endpoint member; /* AF_UNSPEC: the member's address is no IP address of a link */
	struct blx__published published;
	struct blx__endpoints arrivals; /* at which clients of the next address arrive */
	char arrivals_of[BLX__DETAIL_MAX];
	int64_t arrivals_until_ms;
	struct blx__listeners listeners;
	struct blx__dead_links dead_links;
	struct blx__http_client *http; /* owned; NULL: not needed yet */
	size_t gets_count;
	int64_t now_ms; /* monotonic; the prober sets it before each call */
};

struct blx__probe {
	struct blx__list link; /* in the queue, and then in the list of active probes */
	atomic_int holders;    /* the prober and the caller */
	atomic_bool is_done;
	struct blx__probe_request request;
	/* The rest belongs to the thread until is_done. */
	struct blx__probe_result result;
	bool has_ended;           /* the result is complete, and the probe has no socket */
	struct blx__http_get get; /* has the socket of any probe; -1: none */
	bool is_connected;
	int64_t deadline_ms;
	union blx__endpoint targets[BLX__PROBE_TARGETS_MAX];
	unsigned targets_count;
	unsigned published_count; /* the first targets */
	unsigned tries;           /* targets so far; the last of them is the current one */
	bool has_restarted;       /* the targets were tried from the first again */
	bool is_open;             /* the service has accepted a connection at a published address */
	unsigned redirects;
	char path[BLX__DETAIL_MAX];       /* of the current request */
	char cause[BLX__PROBE_TEXT_SIZE]; /* of the first failure that was no refusal */
};

/* Each of these may end the probe. */
void blx__probe_start(struct blx__probe_host *host, struct blx__probe *probe);
/* Its socket is ready. */
void blx__probe_continue(struct blx__probe_host *host, struct blx__probe *probe);
/* Its deadline has passed. */
void blx__probe_expire(struct blx__probe_host *host, struct blx__probe *probe);
void blx__probe_take_answer(struct blx__probe_host *host, struct blx__probe *probe,
	const struct blx__http_answer *answer);

void blx__probe_end(struct blx__probe_host *host, struct blx__probe *probe,
	enum blx__probe_outcome outcome, const char *text);

/* ---- probe_ports.c ---- */

/* Adds to the result each port, except the probed one, at which the service does not listen at a
 * published address. Returns false and a cause if others have one of its ports, and it has none. */
bool blx__probe_inspect(struct blx__probe_host *host, struct blx__probe *probe,
	char ret_cause[BLX__PROBE_TEXT_SIZE]);

#endif
