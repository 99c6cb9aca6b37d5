/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/region/greeter.h"

#include "cluster/group/group.h"
#include "cluster/group/own_write.h"
#include "core/base/crc32c.h"
#include "core/base/log.h"
#include "core/base/mem.h"

#include <stdio.h>

/* The pause after a failure doubles from the first time to 64 times as much. */
#define RETRY_NS      (100 * BLX__NS_PER_MS)
#define DOUBLINGS_MAX 6

/* Enough for a handshake and a write on another continent. */
#define BEHIND_NS (4 * BLX__NS_PER_S)

/* A voter that has just been added fails a few times, until another one has introduced it. */
#define FAILURES_TO_LOG 8

/* ---- greeting --------------------------------------------------------------------- */

static uint64_t now_of(const struct blx__greeter *greeter)
{
	return blx__group_now_ns(greeter->system);
}

static bool speaks(struct blx__group *group)
{
	const struct blx__member *self =
		blx__members_find(blx__group_committed(group), blx__group_own_id(group));

	return blx__group_info(group)->caught_up && !blx__group_info(group)->removed &&
	       self != NULL && self->role == BLX__VOTER;
}

static void expect(struct blx__greeter *greeter, unsigned number, const struct blx__pair *pair)
{
	struct blx__greeting *greeting = &greeter->greetings[number];
	uint32_t sum = blx__crc32c(greeter->own_sum, &pair->token, sizeof pair->token);

	if (number < greeter->count && greeting->sum == sum &&
		memcmp(greeting->id, pair->id, sizeof pair->id) == 0) {
		return;
	}
	greeting->sum = sum;
	greeting->is_stored = false;
	greeting->failures = 0;
	greeting->since_ns = now_of(greeter);
	greeting->retry_ns = 0;
	memcpy(greeting->id, pair->id, sizeof pair->id);
	blx__link_hang_up(&greeting->link, false); /* its answer is about the former list */
}

/* Finds out which greetings are due. Returns false if this member has nothing to say now. */
static bool look(struct blx__greeter *greeter, struct blx__pair *ret_own)
{
	struct blx__group *group = greeter->system;
	uint64_t hash = blx__tree_hash(blx__group_inside(group).tree);
	bool is_known = greeter->count > 0 && hash == greeter->tree_hash &&
			now_of(greeter) - greeter->parsed_ns < BEHIND_NS;
	struct blx__pair pair;
	unsigned count = 0;
	uint32_t sum;

	if (greeter->is_stopped || !(is_known || blx__pairs_at(group, 0, &pair)) ||
		!speaks(group)) {
		greeter->count = 0;
		return false;
	}
	if (!blx__pairs_own(group, ret_own)) {
		return false;
	}
	sum = blx__crc32c(0, ret_own->hosts, ret_own->count * sizeof ret_own->hosts[0]);
	if (is_known && sum == greeter->own_sum) {
		return true; /* so an idle member parses no pairs */
	}
	if (is_known && !blx__pairs_at(group, 0, &pair)) {
		return false; /* out of memory */
	}
	greeter->tree_hash = hash;
	greeter->own_sum = sum;
	greeter->parsed_ns = now_of(greeter);
	do {
		expect(greeter, count, &pair);
	} while (++count < BLX__PAIRS_MAX && blx__pairs_at(group, count, &pair));
	greeter->count = count;
	return true;
}

static void set_back(struct blx__greeting *greeting, const char *why, size_t len)
{
	unsigned doublings =
		greeting->failures < DOUBLINGS_MAX ? greeting->failures : DOUBLINGS_MAX;
	char id[BLX__CLUSTER_ID_TEXT];

	greeting->retry_ns = blx__mono_ns(greeting->link.env) + ((uint64_t)RETRY_NS << doublings);
	if (++greeting->failures == FAILURES_TO_LOG) {
		blx__cluster_id_text(greeting->id, id);
		blx__log(BLX__LOG_WARN, "region", "%s: cannot tell cluster %s of the voters: %.*s",
			blx__group_own_name(greeting->link.system), id, (int)len,
			len > 0 ? why : "");
	}
}

static void on_answer(struct blx__link *link, const struct blx__response *response)
{
	struct blx__greeting *greeting = blx__container_of(link, struct blx__greeting, link);

	if (response->code == 0) {
		greeting->is_stored = true;
	} else {
		set_back(greeting, response->message, response->message_len);
	}
	blx__link_hang_up(link, false);
}

static void greet(struct blx__greeting *greeting, const struct blx__pair *own)
{
	char source[sizeof BLX__PAIR_SOURCE + BLX__CLUSTER_ID_TEXT] = BLX__PAIR_SOURCE;
	BLX__CLEANUP_FREE char *text = blx__pair_text(own);
	blx_error why = BLX_ERROR_INIT;
	struct blx__buf body = {0};

	if (text == NULL) {
		return; /* the next tick tries again */
	}
	blx__cluster_id_text(greeting->id, source + strlen(source));
	blx__buf_append(&body, text, strlen(text));
	greeting->link.turn = greeting->failures;
	if (blx__link_call(&greeting->link, source, BLX__OP_REGION_GREET, &body, &why) != 0) {
		set_back(greeting, why.message, strlen(why.message));
	}
	blx__buf_finish(&body);
}

void blx__greeter_tick(struct blx__greeter *greeter)
{
	struct blx__pair own;
	bool has_own = look(greeter, &own);
	unsigned i;

	for (i = 0; i < BLX__PAIRS_MAX; i++) {
		struct blx__greeting *greeting = &greeter->greetings[i];

		if (greeting->link.conn != NULL) {
			blx__link_tick(&greeting->link);
		}
		if (has_own && i < greeter->count && !greeting->is_stored &&
			blx__link_is_free(&greeting->link) &&
			now_of(greeter) >= greeting->retry_ns) {
			greet(greeting, &own);
		}
	}
}

bool blx__greeter_is_behind(struct blx__greeter *greeter)
{
	struct blx__pair own;
	unsigned i;

	(void)look(greeter, &own);
	for (i = 0; i < greeter->count; i++) {
		const struct blx__greeting *greeting = &greeter->greetings[i];

		if (!greeting->is_stored && now_of(greeter) - greeting->since_ns < BEHIND_NS) {
			return true;
		}
	}
	return false;
}

/* ---- being greeted ---------------------------------------------------------------- */

/* A write under way. */
struct storing {
	struct blx__greeter *greeter;
	struct blx__request *request; /* borrowed; NULL: it has ended */
};

static void forget(const struct blx__holder *holder, struct blx__request *request)
{
	struct storing *storing = request->place;

	(void)holder;
	storing->request = NULL;
}

/* The pair may have changed meanwhile, so the stored one decides again. */
static void on_written(int code, void *data, uint64_t number)
{
	struct storing storing = *(struct storing *)data;

	(void)number;
	blx__free(data);
	if (storing.request == NULL) {
		return;
	}
	blx__request_release(storing.request);
	if (code == 0 || code == BLX_ECONFLICT) {
		blx__greeter_hear(storing.greeter, storing.request);
	} else {
		blx__request_fail(
			storing.request, code, "store the voters: %s", blx_strerror(code));
	}
}

static void store(struct blx__greeter *greeter, struct blx__request *request,
	const struct blx__pair *pair, uint64_t revision)
{
	struct storing *storing = blx__malloc(sizeof *storing);
	struct blx__own_write_opts opts = {.here_only = true, .cb = on_written, .data = storing};
	struct blx__txn txn;

	blx__txn_init(&txn);
	if (storing != NULL && blx__pairs_put(&txn, pair, revision) == 0 &&
		blx__own_write(greeter->system, &txn, &opts) == 0) {
		*storing = (struct storing){.greeter = greeter, .request = request};
		request->maybe_applied = true;
		blx__request_hold(request, BLX__REQUEST_WORKING, &greeter->storing,
			&greeter->holder, storing);
	} else {
		blx__free(storing);
		blx__request_fail(request, BLX_ENOMEM, "store the voters: out of memory");
	}
	blx__txn_finish(&txn);
}

/* A key that a CA has signed changes without an entry in the log. */
static bool is_news(const struct blx__pair *told, const struct blx__pair *stored)
{
	if (told->index != stored->index) {
		return told->index > stored->index;
	}
	return told->count != stored->count ||
	       memcmp(told->hosts, stored->hosts, told->count * sizeof told->hosts[0]) != 0;
}

void blx__greeter_hear(struct blx__greeter *greeter, struct blx__request *request)
{
	char name[BLX__SUBJECT_NAME_SIZE];
	struct blx__pair stored;
	struct blx__pair told;
	uint64_t revision;

	if (!blx__pair_parse(request->body, request->body_len, &told)) {
		blx__request_fail(request, BLX_EPROTO, "region: the greeting is malformed");
		return;
	}
	blx__subject_pair_name(told.id, name);
	revision = blx__pairs_find(greeter->system, told.id, &stored);
	if (revision == 0 || !blx__subject_is_pair(&request->subject) ||
		strcmp(name, request->subject.name) != 0) {
		blx__request_fail(request, BLX_EPERM, "only a paired cluster can name its voters");
	} else if (!is_news(&told, &stored)) {
		blx__request_finish(request, &(struct blx__response){.code = 0});
	} else {
		told.token = stored.token;
		store(greeter, request, &told, revision);
	}
}

void blx__greeter_init(struct blx__greeter *greeter, struct blx__group *system)
{
	unsigned i;

	*greeter = (struct blx__greeter){.system = system, .holder.forget = forget};
	blx__list_init(&greeter->storing);
	for (i = 0; i < BLX__PAIRS_MAX; i++) {
		blx__link_init(&greeter->greetings[i].link, system, on_answer);
	}
}

void blx__greeter_stop(struct blx__greeter *greeter)
{
	unsigned i;

	greeter->is_stopped = true;
	blx__requests_fail(&greeter->storing, BLX_ECANCELED, "the member is stopping");
	for (i = 0; i < BLX__PAIRS_MAX; i++) {
		blx__link_hang_up(&greeter->greetings[i].link, false);
	}
}

bool blx__greeter_idle(const struct blx__greeter *greeter)
{
	unsigned i = 0;

	while (i < BLX__PAIRS_MAX && greeter->greetings[i].link.conn == NULL) {
		i++;
	}
	return i == BLX__PAIRS_MAX;
}

void blx__greeter_finish(struct blx__greeter *greeter)
{
	unsigned i;

	for (i = 0; i < BLX__PAIRS_MAX; i++) {
		blx__link_finish(&greeter->greetings[i].link);
	}
}
