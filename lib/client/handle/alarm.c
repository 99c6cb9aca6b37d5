/* SPDX-License-Identifier: Apache-2.0 */
#include "client/handle/alarm.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/os/thread.h"

/* The time of an alarm that has fired. It keeps its place, so that no later call needs memory. */
#define NEVER UINT64_MAX

struct blx__alarms {
	pthread_t thread;
	pthread_mutex_t lock; /* for the fields below, and the items of the alarms */
	pthread_cond_t changed;
	pthread_cond_t returned; /* a cb has */
	struct blx__heap heap;
	const struct blx__alarm *firing; /* borrowed; NULL: no cb runs */
	bool is_closing;
};

static void alarm_move(struct blx__alarms *alarms, struct blx__alarm *alarm, uint64_t at_ns)
{
	bool has_room;

	blx__heap_remove(&alarms->heap, &alarm->item);
	has_room = blx__heap_insert(&alarms->heap, &alarm->item, at_ns);
	INVARIANT(has_room);
}

/* Releases the lock meanwhile. cb may free the alarm. */
static void alarm_fire(struct blx__alarms *alarms, struct blx__alarm *alarm)
{
	alarm_move(alarms, alarm, NEVER);
	alarms->firing = alarm;
	(void)pthread_mutex_unlock(&alarms->lock);
	alarm->cb(alarm);
	(void)pthread_mutex_lock(&alarms->lock);
	alarms->firing = NULL;
	(void)pthread_cond_broadcast(&alarms->returned);
}

static void *alarms_run(void *data)
{
	struct blx__alarms *alarms = data;

	(void)pthread_mutex_lock(&alarms->lock);
	while (!alarms->is_closing) {
		struct blx__heap_item *first = blx__heap_min(&alarms->heap);

		if (first == NULL || first->key == NEVER) {
			(void)pthread_cond_wait(&alarms->changed, &alarms->lock);
		} else if (first->key > blx__client_now_ns()) {
			struct timespec until = blx__deadline(first->key);

			(void)pthread_cond_timedwait(&alarms->changed, &alarms->lock, &until);
		} else {
			alarm_fire(alarms, blx__container_of(first, struct blx__alarm, item));
		}
	}
	(void)pthread_mutex_unlock(&alarms->lock);
	return NULL;
}

static void alarms_free(struct blx__alarms *alarms)
{
	blx__heap_finish(&alarms->heap);
	(void)pthread_cond_destroy(&alarms->returned);
	(void)pthread_cond_destroy(&alarms->changed);
	(void)pthread_mutex_destroy(&alarms->lock);
	blx__free(alarms);
}

void blx__alarms_destroy(struct blx__alarms *alarms)
{
	if (alarms == NULL) {
		return;
	}
	(void)pthread_mutex_lock(&alarms->lock);
	alarms->is_closing = true;
	(void)pthread_cond_signal(&alarms->changed);
	(void)pthread_mutex_unlock(&alarms->lock);
	(void)pthread_join(alarms->thread, NULL);
	alarms_free(alarms);
}

static int alarms_create(blx_client *client)
{
	struct blx__alarms *alarms = blx__calloc(1, sizeof *alarms);
	struct blx__alarms *none = NULL;

	if (alarms == NULL) {
		return BLX_ENOMEM;
	}
	(void)pthread_mutex_init(&alarms->lock, NULL);
	blx__cond_init(&alarms->changed);
	blx__cond_init(&alarms->returned);
	blx__heap_init(&alarms->heap);
	if (blx__thread_start(&alarms->thread, "blixard-alarm", alarms_run, alarms) != 0) {
		alarms_free(alarms);
		return BLX_EBUSY;
	}
	if (!atomic_compare_exchange_strong(&client->alarms, &none, alarms)) {
		blx__alarms_destroy(alarms); /* another thread was faster */
	}
	return 0;
}

static void alarms_wake_for(struct blx__alarms *alarms, const struct blx__alarm *alarm)
{
	if (blx__heap_min(&alarms->heap) == &alarm->item) {
		(void)pthread_cond_signal(&alarms->changed);
	}
}

int blx__alarm_add(blx_client *client, struct blx__alarm *alarm, uint64_t at_ns)
{
	int rv = atomic_load(&client->alarms) == NULL ? alarms_create(client) : 0;
	struct blx__alarms *alarms = atomic_load(&client->alarms);

	if (rv != 0) {
		return rv;
	}
	(void)pthread_mutex_lock(&alarms->lock);
	if (alarm->item.at == 0) {
		rv = blx__heap_insert(&alarms->heap, &alarm->item, at_ns) ? 0 : BLX_ENOMEM;
		alarms_wake_for(alarms, alarm);
	}
	(void)pthread_mutex_unlock(&alarms->lock);
	return rv;
}

void blx__alarm_advance(blx_client *client, struct blx__alarm *alarm, uint64_t at_ns)
{
	struct blx__alarms *alarms = atomic_load(&client->alarms);

	if (alarms == NULL) {
		return;
	}
	(void)pthread_mutex_lock(&alarms->lock);
	if (alarm->item.at != 0 && at_ns < alarm->item.key) {
		alarm_move(alarms, alarm, at_ns);
		alarms_wake_for(alarms, alarm);
	}
	(void)pthread_mutex_unlock(&alarms->lock);
}

void blx__alarm_remove(blx_client *client, struct blx__alarm *alarm)
{
	struct blx__alarms *alarms = atomic_load(&client->alarms);

	if (alarms == NULL) {
		return;
	}
	(void)pthread_mutex_lock(&alarms->lock);
	blx__heap_remove(&alarms->heap, &alarm->item);
	while (alarms->firing == alarm && pthread_equal(alarms->thread, pthread_self()) == 0) {
		(void)pthread_cond_wait(&alarms->returned, &alarms->lock);
	}
	(void)pthread_mutex_unlock(&alarms->lock);
}
