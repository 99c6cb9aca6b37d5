/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Limits the time and the memory that the input of a subject takes before it becomes calls. One
 * turn of the loop could otherwise read 10,000 frames from each of its connections, and the leader
 * would miss its heartbeats. Pings and refused calls count like all other frames.
 */
#include "cluster/net/server_impl.h"
#include "core/base/assert.h"

/* To read and decrypt this much takes about as long as a small call. */
#define BYTES_PER_FRAME 4096

/* How many waiting connections of a subject continue in one turn. Each reads at least once. */
#define RESUMED_MAX 8

/* Returns what the guest's subject has used of this turn. NULL: it has no limit. */
static struct blx__share *share_of(struct guest *guest)
{
	struct blx__server *server = guest->server;
	struct blx__share *share = &server->joiners_share;

	if (guest->account != NULL) {
		share = &guest->account->share;
	} else if (guest->role != BLX__ROLE_JOINER) {
		return NULL;
	}
	if (share->turn != server->turn) {
		*share = (struct blx__share){.turn = server->turn};
	}
	return share;
}

static bool is_waiting(const struct guest *guest)
{
	return !blx__list_empty(&guest->waiting);
}

void blx__guest_update_pause(struct guest *guest)
{
	blx__conn_pause(guest->conn, guest->has_large_calls || is_waiting(guest));
}

/* The loop reads all other connections before the timer fires. False: out of memory. */
static bool end_turn_soon(struct blx__server *server)
{
	if (!server->is_turn_ending) {
		server->is_turn_ending =
			blx__timer_start_ms(server->opts.env, &server->turn_timer, 0) == 0;
	}
	return server->is_turn_ending;
}

void blx__server_on_turn(struct blx__timer *timer)
{
	struct blx__server *server = timer->data;
	struct blx__list *link;
	struct blx__list *tmp;

	server->is_turn_ending = false;
	server->turn++;
	blx__list_foreach_safe (link, tmp, &server->waiting) {
		struct guest *guest = blx__container_of(link, struct guest, waiting);

		INVARIANT(guest->conn != NULL);
		if (share_of(guest)->resumed++ < RESUMED_MAX || !end_turn_soon(server)) {
			blx__list_remove(link);
			blx__guest_update_pause(guest);
		}
	}
}

/* Starts the timer at half of the limit. So a single call needs no timer, and calls that add up
 * over a long time never wait. */
static void count_time(struct guest *guest, size_t frames)
{
	struct blx__share *share = share_of(guest);

	if (share == NULL) {
		return;
	}
	share->frames += frames;
	if (share->frames < BLX__SERVER_TURN_FRAMES / 2 || !end_turn_soon(guest->server)) {
		return;
	}
	if (share->frames >= BLX__SERVER_TURN_FRAMES && !is_waiting(guest)) {
		blx__list_push_back(&guest->server->waiting, &guest->waiting);
		blx__guest_update_pause(guest);
	}
}

void blx__guest_count_input(struct guest *guest, unsigned frames, size_t bytes)
{
	size_t before = guest->input_bytes;

	PRE(guest->role != 0); /* it has its account */

	guest->input_bytes = blx__conn_buffered(guest->conn);
	if (blx__account_buffer(guest->account, BLX__USE_INPUT, before, guest->input_bytes)) {
		count_time(guest, frames + bytes / BYTES_PER_FRAME);
	} else {
		blx__conn_close(guest->conn);
	}
}

void blx__guest_input_end(struct guest *guest)
{
	blx__list_remove(&guest->waiting);
	(void)blx__account_buffer(guest->account, BLX__USE_INPUT, guest->input_bytes, 0);
}
