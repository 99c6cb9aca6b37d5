/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/check/published.h"

#include "core/os/thread.h"

#include <netdb.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* As often as the DNS server of discovery resolves the name. */
#define LOOKUP_EVERY_MS 30000
#define FIRST_WAIT_MS   1000

/* It may outlive the member, so it does not come from the library's allocator. */
struct blx__lookup {
	atomic_int holders;
	atomic_bool is_done;
	char name[BLX__DETAIL_MAX];
	struct blx__endpoints found;
};

static void lookup_release(struct blx__lookup *lookup)
{
	if (lookup != NULL && atomic_fetch_sub(&lookup->holders, 1) == 1) {
		free(lookup);
	}
}

static void *lookup_run(void *data)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	struct blx__lookup *lookup = data;
	struct blx__endpoints *found = &lookup->found;
	struct addrinfo *answers = NULL;

	if (getaddrinfo(lookup->name, NULL, &hints, &answers) == 0) {
		for (const struct addrinfo *at = answers;
			at != NULL && found->count < BLX__PUBLISHED_MAX; at = at->ai_next) {
			if (at->ai_addrlen <= sizeof found->list[0]) {
				memcpy(&found->list[found->count++], at->ai_addr, at->ai_addrlen);
			}
		}
		freeaddrinfo(answers);
	}
	atomic_store(&lookup->is_done, true);
	lookup_release(lookup);
	return NULL;
}

/* NULL: no memory or thread. */
static struct blx__lookup *lookup_begin(const char name[BLX__DETAIL_MAX])
{
	struct blx__lookup *lookup = calloc(1, sizeof *lookup);
	pthread_t thread;

	if (lookup == NULL) {
		return NULL;
	}
	atomic_init(&lookup->holders, 2);
	atomic_init(&lookup->is_done, false);
	memcpy(lookup->name, name, sizeof lookup->name);
	if (blx__thread_start(&thread, "blx-lookup", lookup_run, lookup) != 0) {
		free(lookup);
		return NULL;
	}
	(void)pthread_detach(thread);
	return lookup;
}

static void published_resolve(struct blx__published *published, const char *name, int64_t now_ms)
{
	int wait_ms = 0;

	if (strcmp(published->name, name) != 0) {
		blx__published_finish(published);
		(void)snprintf(published->name, sizeof published->name, "%s", name);
		wait_ms = FIRST_WAIT_MS;
	}
	if (published->lookup == NULL && now_ms >= published->due_ms) {
		published->lookup = lookup_begin(published->name);
		published->due_ms = now_ms + LOOKUP_EVERY_MS;
	}
	if (published->lookup == NULL) {
		return;
	}
	for (; wait_ms > 0 && !atomic_load(&published->lookup->is_done); wait_ms--) {
		(void)poll(NULL, 0, 1);
	}
	if (atomic_load(&published->lookup->is_done)) {
		if (published->lookup->found.count > 0) {
			published->resolved = published->lookup->found;
		}
		lookup_release(published->lookup);
		published->lookup = NULL;
	}
}

struct blx__endpoints blx__published_find(
	struct blx__published *published, const char *address, int64_t now_ms)
{
	struct blx__endpoints all = {.count = address[0] != '\0'};
	struct blx__endpoints local = {.count = 0};

	if (all.count > 0 && !blx__endpoint_parse(address, &all.list[0])) {
		published_resolve(published, address, now_ms);
		all = published->resolved;
	}
	for (unsigned i = 0; i < all.count; i++) {
		if (!blx__endpoint_is_wildcard(&all.list[i]) &&
			blx__endpoint_is_local(&all.list[i])) {
			local.list[local.count++] = all.list[i];
		}
	}
	return local;
}

void blx__published_finish(struct blx__published *published)
{
	lookup_release(published->lookup);
	memset(published, 0, sizeof *published);
}
