/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/dashboard/sampler.h"

#include "core/base/thread_create.h"
#include "ops/base/json.h"
#include "ops/base/utc.h"
#include "ops/doctor/scrape.h"

#include "core/base/error.h"

#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define ASK_MS 1000

static const char *const metrics[] = {"commands_applied_total", "requests_total",
	"log_sync_duration_seconds_sum", "log_sync_duration_seconds_count", "service_starts_total",
	"service_failures_total", "resident_memory_bytes"};

#define METRICS (sizeof metrics / sizeof metrics[0])

struct sample {
	int64_t time_ms;
	double values[METRICS];
};

struct sampler {
	blx_client *own; /* borrowed */
	int stop_fd;
	pthread_t thread;
	pthread_mutex_t lock; /* for the rest */
	uint64_t taken;
	struct sample ring[SAMPLER_SAMPLES_MAX];
};

static int take_sample(blx_client *client, struct sample *ret_sample, blx_error *error)
{
	char *text = NULL;
	json_t *scrape;
	int rv = blx_metrics_text(client, NULL, ASK_MS, &text, error);

	*ret_sample = (struct sample){.time_ms = blx__utc_now_ms()};
	if (rv != 0) {
		return rv;
	}
	scrape = blx__scrape_parse(text);
	blx_free(text);
	if (scrape == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "convert the metrics");
	}
	for (size_t i = 0; i < METRICS; i++) {
		const json_t *series = blx__scrape_samples(scrape, metrics[i]);

		for (size_t k = 0; k < json_array_size(series); k++) {
			ret_sample->values[i] +=
				blx__field_number(json_array_get(series, k), "value");
		}
	}
	json_decref(scrape);
	return 0;
}

static void *run_sampler(void *data)
{
	struct sampler *sampler = data;
	struct pollfd stop = {.fd = sampler->stop_fd, .events = POLLIN};
	struct sample sample;

	while (poll(&stop, 1, SAMPLER_EVERY_MS) <= 0) {
		if (take_sample(sampler->own, &sample, NULL) == 0) {
			(void)pthread_mutex_lock(&sampler->lock);
			sampler->ring[sampler->taken++ % SAMPLER_SAMPLES_MAX] = sample;
			(void)pthread_mutex_unlock(&sampler->lock);
		}
	}
	return NULL;
}

static void free_sampler(struct sampler *sampler)
{
	if (sampler->stop_fd >= 0) {
		(void)close(sampler->stop_fd);
	}
	(void)pthread_mutex_destroy(&sampler->lock);
	free(sampler);
}

struct sampler *blx__sampler_create(blx_client *own)
{
	struct sampler *sampler = calloc(1, sizeof *sampler);

	if (sampler == NULL) {
		return NULL;
	}
	sampler->own = own;
	sampler->stop_fd = eventfd(0, EFD_CLOEXEC);
	(void)pthread_mutex_init(&sampler->lock, NULL);
	if (sampler->stop_fd < 0 ||
		blx__thread_create(&sampler->thread, NULL, run_sampler, sampler) != 0) {
		free_sampler(sampler);
		return NULL;
	}
	return sampler;
}

void blx__sampler_destroy(struct sampler *sampler)
{
	if (sampler != NULL) {
		(void)eventfd_write(sampler->stop_fd, 1);
		(void)pthread_join(sampler->thread, NULL);
		free_sampler(sampler);
	}
}

static void add_sample(json_t *samples, const struct sample *sample)
{
	json_t *root = json_pack("{s:I}", "time_ms", (json_int_t)sample->time_ms);

	for (size_t i = 0; i < METRICS; i++) {
		(void)json_object_set_new(root, metrics[i], json_real(sample->values[i]));
	}
	(void)json_array_append_new(samples, root);
}

int blx__sampler_read(
	struct sampler *sampler, blx_client *client, json_t **ret_samples, blx_error *error)
{
	struct sample now;
	uint64_t first;
	int rv = take_sample(client, &now, error);

	if (rv != 0) {
		return rv;
	}
	*ret_samples = json_array();
	(void)pthread_mutex_lock(&sampler->lock);
	first = sampler->taken > SAMPLER_SAMPLES_MAX ? sampler->taken - SAMPLER_SAMPLES_MAX : 0;
	for (uint64_t i = first; i < sampler->taken; i++) {
		add_sample(*ret_samples, &sampler->ring[i % SAMPLER_SAMPLES_MAX]);
	}
	(void)pthread_mutex_unlock(&sampler->lock);
	add_sample(*ret_samples, &now);
	return 0;
}
