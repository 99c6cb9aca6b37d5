/* SPDX-License-Identifier: Apache-2.0 */
#include "client/handle/session.h"

#include "core/base/assert.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/rng.h"
#include "core/base/time.h"

#include <string.h>

void blx__session_init(struct blx__session *session, uint64_t seed)
{
	memset(session, 0, sizeof *session);
	session->seed = seed;
}

__attribute__((noinline)) static void session_open(struct blx__session *session, int64_t time_ms)
{
	struct blx__rng rng;

	blx__rng_init(&rng, session->seed);
	do {
		session->id = blx__rng_u64(&rng);
	} while (session->id == 0);
	session->seed = blx__rng_u64(&rng);
	session->born_ms = time_ms;
	session->next = 1;
	session->first = 1;
	memset(session->ended, 0, sizeof session->ended);
}

bool blx__session_begin(struct blx__session *session, uint64_t now_ns, int64_t time_ms,
	struct blx__session_slot *ret_slot)
{
	bool room;

	blx__mutex_lock(&session->lock);
	if (session->id == 0 || time_ms - session->born_ms > BLX__SESSION_AGE_MS ||
		(session->first == session->next &&
			now_ns - session->used_ns > BLX__SESSION_IDLE_MS * BLX__NS_PER_MS)) {
		session_open(session, time_ms);
	}
	room = session->next - session->first < BLX__SESSION_CALLS_MAX;
	if (room) {
		*ret_slot = (struct blx__session_slot){.id = session->id,
			.born_ms = session->born_ms,
			.seq = session->next,
			.acked = session->first};
		session->ended[session->next % BLX__SESSION_CALLS_MAX] = 0;
		session->next++;
		session->used_ns = now_ns;
	}
	blx__mutex_unlock(&session->lock);
	return room;
}

void blx__session_end(struct blx__session *session, const struct blx__session_slot *slot)
{
	blx__mutex_lock(&session->lock);
	if (slot->id == session->id) {
		INVARIANT(slot->seq >= session->first && slot->seq < session->next);
		INVARIANT(session->next - session->first <= BLX__SESSION_CALLS_MAX);
		session->ended[slot->seq % BLX__SESSION_CALLS_MAX] = 1;
		while (session->first < session->next &&
			session->ended[session->first % BLX__SESSION_CALLS_MAX]) {
			session->first++;
		}
	}
	blx__mutex_unlock(&session->lock);
}

void blx__session_renew(struct blx__session *session, uint64_t id)
{
	blx__mutex_lock(&session->lock);
	if (session->id == id) {
		session->id = 0;
	}
	blx__mutex_unlock(&session->lock);
}

/* ---- the sessions of a handle ------------------------------------------------------ */

int blx__sessions_init(struct blx__sessions *sessions, unsigned writes_max, uint64_t seed)
{
	struct blx__rng rng;
	unsigned i;

	PRE(writes_max > 0);

	*sessions = (struct blx__sessions){
		.writes_max = writes_max, .count = (writes_max - 1) / BLX__SESSION_CALLS_MAX + 1};
	sessions->all = blx__calloc(sessions->count, sizeof *sessions->all);
	if (sessions->all == NULL) {
		return BLX_ENOMEM;
	}
	blx__rng_init(&rng, seed);
	for (i = 0; i < sessions->count; i++) {
		blx__session_init(&sessions->all[i], blx__rng_u64(&rng));
	}
	return 0;
}

void blx__sessions_finish(struct blx__sessions *sessions)
{
	blx__free(sessions->all);
}

__attribute__((flatten)) bool blx__sessions_begin(struct blx__sessions *sessions, uint64_t now_ns,
	int64_t time_ms, struct blx__session_slot *ret_slot)
{
	bool begun = false;
	unsigned i;

	if (atomic_fetch_add(&sessions->writes, 1) < sessions->writes_max) {
		for (i = 0; i < sessions->count && !begun; i++) {
			begun = blx__session_begin(&sessions->all[i], now_ns, time_ms, ret_slot);
			ret_slot->session = &sessions->all[i];
		}
	}
	if (!begun) {
		(void)atomic_fetch_sub(&sessions->writes, 1);
	}
	return begun;
}

__attribute__((flatten)) void blx__sessions_end(
	struct blx__sessions *sessions, const struct blx__session_slot *slot)
{
	unsigned before = atomic_fetch_sub(&sessions->writes, 1);

	INVARIANT(before > 0);

	blx__session_end(slot->session, slot);
}
