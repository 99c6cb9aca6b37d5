/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/serve/queries.h"

#include "cluster/group/group.h"
#include "cluster/group/release.h"
#include "cluster/sql/query.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/machine/access/access.h"
#include "store/request/account.h"

#include <stdatomic.h>
#include <string.h>

/* A statement. While it runs it belongs to the worker, except for stop. */
struct query_work {
	struct blx__list link;
	struct blx__work work;
	struct blx__queries *queries;
	struct blx__request *request; /* borrowed; NULL: ended */
	struct blx__subject subject;  /* who asks */
	uint64_t round;               /* each subject has one statement in a round */
	struct blx__image *image;     /* owned */
	bool has_cut;                 /* image is that of a cut */
	struct blx__permit permit;    /* owned; the rights of the subject */
	uint8_t *body;                /* owned; query points into it */
	struct blx__query query;
	struct blx__query_head head;
	struct blx__buf rows;
	atomic_bool stop; /* ANY THREAD */
	int code;
	blx_error error;
};

static void work_free(struct query_work *work)
{
	blx__image_unref(work->image);
	blx__permit_end(&work->permit);
	blx__buf_finish(&work->rows);
	blx__free(work->body);
	blx__free(work);
}

static bool is_to_stop(void *data)
{
	struct query_work *work = data;

	return atomic_load(&work->stop);
}

static void work_run(struct blx__work *job)
{
	struct query_work *work = job->data;
	struct blx__query_opts opts = {
		.image = work->image, .pass = &work->permit.pass, .stop = is_to_stop, .data = work};

	if (!is_to_stop(work)) {
		work->code =
			blx__query_run(&work->query, &opts, &work->head, &work->rows, &work->error);
	}
	/* On this thread, because this may be the last reference and free a large state. */
	blx__image_unref(work->image);
	work->image = NULL;
}

static void answer(struct query_work *work)
{
	struct blx__request *request = work->request;
	struct blx__response response = {.revision = work->head.revision};
	struct blx__buf body;

	if (work->code == BLX__EMOVED) {
		work->queries->want_cut(work->queries, request);
		return;
	}
	if (work->code != 0) {
		blx__request_fail(request, work->code, "%s", work->error.message);
		return;
	}
	blx__buf_init(&body);
	work->head.age_ms = blx__group_age_ms(work->queries->group);
	blx__query_head_put(&body, &work->head);
	blx__buf_append(&body, work->rows.data, work->rows.len);
	if (blx__buf_ok(&body)) {
		response.body = body.data;
		response.body_len = body.len;
		blx__request_finish(request, &response);
	} else {
		blx__request_fail(request, BLX_ENOMEM, "sql: out of memory");
	}
	blx__buf_finish(&body);
}

/* ---- turns ------------------------------------------------------------------------- */

static struct query_work *work_of(struct blx__list *link)
{
	return blx__container_of(link, struct query_work, link);
}

/* Returns the round for the next statement of the subject. */
static uint64_t next_round(const struct blx__queries *queries, const struct blx__subject *subject)
{
	const struct blx__list *works = &queries->works;
	uint64_t round = blx__list_empty(works) ? 0 : work_of(works->next)->round;
	struct blx__list *link;

	blx__list_foreach (link, works) {
		if (blx__subject_equal(&work_of(link)->subject, subject)) {
			round = work_of(link)->round + 1;
		}
	}
	return round;
}

/* Inserts the statement after the others of its round. A subject with many statements therefore
 * delays those of another subject by only one. */
static void line_up(struct blx__queries *queries, struct query_work *work)
{
	struct blx__list *works = &queries->works;
	struct blx__list *link = works->next;

	work->round = next_round(queries, &work->subject);
	while (link != works && work_of(link)->round <= work->round) {
		link = link->next;
	}
	blx__list_insert_before(link, &work->link);
	POST(works->next != &work->link || works->prev == &work->link); /* the first one runs */
}

/* Drops the last statement if its round is later than that of the subject's next one. A subject
 * with many statements therefore cannot keep out others. Returns false if no subject has more
 * statements than this one. */
static bool make_room(struct blx__queries *queries, const struct blx__subject *subject)
{
	struct query_work *last = work_of(queries->works.prev);

	PRE(queries->count > 1);

	if (last->round <= next_round(queries, subject)) {
		return false;
	}
	blx__request_fail(last->request, BLX_EBUSY,
		"sql: given up in favour of another user's statement; run fewer at the same time");
	POST(queries->count < BLX__QUERIES_MAX);
	return true;
}

/* Begins the first statement. */
static void run_first(struct blx__queries *queries)
{
	struct query_work *work = work_of(queries->works.next);

	PRE(!blx__list_empty(&queries->works));

	if (work->request != NULL && work->request->account != NULL) {
		/* Out of memory: it may run until its deadline. */
		(void)blx__timer_start_ms(
			blx__group_env(queries->group), &queries->turn, BLX__ACCOUNT_TURN_MS);
	}
	blx__env_submit(blx__group_env(queries->group), BLX__QUEUE_READ, &work->work);
}

static bool keeps_others_waiting(const struct blx__queries *queries, const struct query_work *work)
{
	struct blx__list *link;

	blx__list_foreach (link, &queries->works) {
		if (work_of(link)->request != NULL &&
			!blx__subject_equal(&work_of(link)->subject, &work->subject)) {
			return true;
		}
	}
	return false;
}

static void on_turn(struct blx__timer *timer)
{
	struct blx__queries *queries = timer->data;
	struct query_work *work = work_of(queries->works.next);

	INVARIANT(queries->count > 0); /* the timer stops with the statement */

	if (work->request == NULL) {
		return; /* it is stopping already */
	}
	if (keeps_others_waiting(queries, work)) {
		blx__request_fail(work->request, BLX_EBUSY,
			"sql: stopped, because it kept others waiting for %d ms; read less at "
			"once, or try again later",
			BLX__ACCOUNT_TURN_MS);
		return;
	}
	(void)blx__timer_start_ms(blx__group_env(queries->group), timer, BLX__ACCOUNT_TURN_MS);
}

static void on_done(struct blx__work *job)
{
	struct query_work *work = job->data;
	struct blx__queries *queries = work->queries;

	INVARIANT(queries->count > 0);
	INVARIANT(queries->works.next == &work->link);
	queries->count--;
	queries->done++;
	blx__timer_stop(blx__group_env(queries->group), &queries->turn);
	blx__list_remove(&work->link);
	if (queries->count > 0) {
		run_first(queries);
	} else {
		INVARIANT(blx__list_empty(&queries->works));
	}
	if (work->request != NULL) {
		blx__request_release(work->request);
		answer(work);
	}
	work_free(work);
}

/* ---- requests ---------------------------------------------------------------------- */

/* image NULL: that of the replica. Returns NULL when out of memory. */
static struct query_work *work_create(
	struct blx__queries *queries, const struct blx__request *request, struct blx__image *image)
{
	struct query_work *work = blx__calloc(1, sizeof *work);

	if (work == NULL) {
		return NULL;
	}
	blx__list_init(&work->link);
	blx__buf_init(&work->rows);
	blx_error_init(&work->error);
	atomic_init(&work->stop, false);
	work->queries = queries;
	work->subject = request->subject;
	work->has_cut = image != NULL;
	blx__permit_begin(blx__group_machine(queries->group), &request->subject, &work->permit);
	work->image = image != NULL ? blx__image_ref(image)
				    : blx__machine_pin(blx__group_machine(queries->group));
	work->body = blx__memdup(request->body, request->body_len);
	if (work->image == NULL || work->body == NULL) {
		work_free(work);
		return NULL;
	}
	work->work = (struct blx__work){.run = work_run, .done = on_done, .data = work};
	blx__list_init(&work->work.link);
	return work;
}

static void forget(const struct blx__holder *holder, struct blx__request *request)
{
	struct query_work *work = request->place;

	(void)holder;
	INVARIANT(work->request == request);
	work->request = NULL;
	atomic_store(&work->stop, true);
	if (work->queries->works.next != &work->link) {
		/* It does not run yet. */
		blx__list_remove(&work->link);
		work->queries->count--;
		/* This may be the last reference to the image of a cut. */
		blx__release_image_later(work->queries->group, work->image);
		work->image = NULL;
		work_free(work);
	}
}

static const struct blx__holder holder = {.forget = forget};

/* Refuses the request if its subject may read nothing. Its statements would have no rows, but would
 * delay others. Returns whether the request may continue. */
static bool may_ask(const struct blx__queries *queries, struct blx__request *request)
{
	struct blx__permit permit;
	blx_error why = BLX_ERROR_INIT;
	enum blx__right missing;
	bool ok;

	blx__permit_begin(blx__group_machine(queries->group), &request->subject, &permit);
	missing = blx__pass_reaches(&permit.pass, BLX__RIGHT_READ, NULL, 0) ? BLX__RIGHT_LIST
									    : BLX__RIGHT_READ;
	ok = blx__pass_reaches(&permit.pass, missing, NULL, 0);
	blx__permit_end(&permit);
	if (!ok) {
		(void)blx__access_refuse(&request->subject, missing, NULL, 0, &why);
		blx__request_fail(request, BLX_EPERM, "sql: %s", why.message);
	}
	return ok;
}

/* Each cut is a copy of all groups. The statements that wait for the thread take the newest one, so
 * that only the running one keeps another. They also take the rights of now. */
static void share_cut(struct blx__queries *queries, struct blx__image *image)
{
	struct blx__list *link;

	blx__list_foreach (link, &queries->works) {
		struct query_work *work = work_of(link);

		if (link != queries->works.next && work->has_cut && work->image != image) {
			blx__release_image_later(queries->group, work->image);
			work->image = blx__image_ref(image);
			blx__permit_end(&work->permit);
			blx__permit_begin(
				blx__group_machine(queries->group), &work->subject, &work->permit);
		}
	}
}

void blx__queries_add(struct blx__queries *queries, struct blx__request *request)
{
	blx__queries_add_cut(queries, request, NULL);
}

void blx__queries_add_cut(
	struct blx__queries *queries, struct blx__request *request, struct blx__image *image)
{
	struct query_work *work;

	if (image != NULL) {
		share_cut(queries, image);
	}
	if (!may_ask(queries, request)) {
		return;
	}
	if (queries->count >= BLX__QUERIES_MAX && !make_room(queries, &request->subject)) {
		blx__request_fail(request, BLX_EBUSY,
			"sql: %u statements are under way here; try again when some have ended",
			queries->count);
		return;
	}
	work = work_create(queries, request, image);
	if (work == NULL) {
		blx__request_fail(request, BLX_ENOMEM, "sql: out of memory");
		return;
	}
	if (blx__query_get(work->body, request->body_len, &work->query) != 0) {
		work_free(work);
		blx__request_fail(request, BLX_EPROTO, "sql: the request is malformed");
		return;
	}
	work->request = request;
	blx__request_hold(request, BLX__REQUEST_WORKING, &request->desk->working, &holder, work);
	line_up(queries, work);
	queries->count++;
	INVARIANT(queries->count <= BLX__QUERIES_MAX);
	if (queries->count == 1) {
		run_first(queries);
	}
}

/* ---- creation and destruction ------------------------------------------------------ */

void blx__queries_init(struct blx__queries *queries, struct blx__group *group)
{
	*queries = (struct blx__queries){.group = group};
	blx__list_init(&queries->works);
	blx__timer_init(&queries->turn, on_turn, queries);
}

void blx__queries_finish(struct blx__queries *queries)
{
	struct blx__list *link;

	blx__list_foreach (link, &queries->works) {
		atomic_store(&work_of(link)->stop, true);
	}
}

bool blx__queries_idle(const struct blx__queries *queries)
{
	return queries->count == 0;
}
