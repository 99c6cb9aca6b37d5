/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/uv_lookup.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/os/fd.h"
#include "core/os/thread.h"

#include <errno.h>
#include <string.h>

struct blx__lookup {
	struct blx__address address;
	pthread_t thread;
	struct addrinfo *found; /* owned, from libc */
	int status;             /* of getaddrinfo() */

	pthread_mutex_t lock;
	struct blx__env *env; /* under lock; NULL: abandoned, and the thread frees the lookup */
	bool is_posted;       /* under lock */
	struct blx__post post;

	struct blx__list link; /* in blx__lookups until the post has run */
	struct blx__list reqs; /* that wait for their callback */
	unsigned refs;         /* one for each request, and one until the post has run */
};

static void lookup_destroy(struct blx__lookup *lookup)
{
	if (lookup->found != NULL) {
		freeaddrinfo(lookup->found);
	}
	(void)pthread_mutex_destroy(&lookup->lock);
	blx__free(lookup);
}

static void lookup_unref(struct blx__lookup *lookup)
{
	INVARIANT(lookup->refs > 0);
	if (--lookup->refs == 0) {
		lookup_destroy(lookup);
	}
}

static void lookup_resolve(struct blx__lookup *lookup)
{
	BLX__RESERVE_STDIO; /* the resolver opens files and sockets */
	struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_family = AF_UNSPEC};
	struct addrinfo *found = NULL;

	lookup->status = getaddrinfo(lookup->address.host, lookup->address.port, &hints, &found);
	lookup->found = lookup->status == 0 ? found : NULL;
}

static void *lookup_main(void *data)
{
	struct blx__lookup *lookup = data;
	bool is_abandoned;

	lookup_resolve(lookup);
	(void)pthread_mutex_lock(&lookup->lock);
	is_abandoned = lookup->env == NULL;
	if (!is_abandoned) {
		lookup->is_posted = true;
		blx__env_post(lookup->env, &lookup->post);
	}
	(void)pthread_mutex_unlock(&lookup->lock);
	if (is_abandoned) {
		lookup_destroy(lookup);
	}
	return NULL;
}

static const char *lookup_failure(const struct blx__lookup *lookup)
{
	if (lookup->found != NULL) {
		return NULL;
	}
	return lookup->status == EAI_NONAME ? "unknown node or service"
					    : gai_strerror(lookup->status);
}

static void on_resolved(struct blx__post *post)
{
	struct blx__lookup *lookup = post->data;
	struct blx__list *link;

	(void)pthread_join(lookup->thread, NULL); /* the thread is about to end */
	blx__list_remove(&lookup->link);
	while ((link = blx__list_pop_front(&lookup->reqs)) != NULL) {
		struct blx__lookup_req *req = blx__container_of(link, struct blx__lookup_req, link);

		req->cb(req, lookup->found, lookup_failure(lookup));
	}
	lookup_unref(lookup);
}

static struct blx__lookup *lookups_find(
	struct blx__lookups *lookups, const struct blx__address *address)
{
	struct blx__list *link;

	for (link = lookups->list.next; link != &lookups->list; link = link->next) {
		struct blx__lookup *lookup = blx__container_of(link, struct blx__lookup, link);

		if (strcmp(lookup->address.host, address->host) == 0 &&
			strcmp(lookup->address.port, address->port) == 0) {
			return lookup;
		}
	}
	return NULL;
}

static int lookups_add(struct blx__lookups *lookups, const struct blx__address *address,
	struct blx__lookup **ret_lookup)
{
	struct blx__lookup *lookup = blx__calloc(1, sizeof *lookup);
	int rv;

	if (lookup == NULL) {
		return ENOMEM;
	}
	lookup->address = *address;
	lookup->env = lookups->env;
	lookup->refs = 1;
	(void)pthread_mutex_init(&lookup->lock, NULL);
	blx__post_init(&lookup->post, on_resolved, lookup);
	blx__list_init(&lookup->reqs);
	rv = blx__thread_start(&lookup->thread, "blixard-lookup", lookup_main, lookup);
	if (rv != 0) {
		lookup_destroy(lookup);
		return rv;
	}
	blx__list_push_back(&lookups->list, &lookup->link);
	*ret_lookup = lookup;
	return 0;
}

void blx__lookups_init(struct blx__lookups *lookups, struct blx__env *env)
{
	lookups->env = env;
	blx__list_init(&lookups->list);
}

void blx__lookups_abandon(struct blx__lookups *lookups)
{
	struct blx__list *link;

	while ((link = blx__list_pop_front(&lookups->list)) != NULL) {
		struct blx__lookup *lookup = blx__container_of(link, struct blx__lookup, link);

		PRE(lookup->refs == 1);
		(void)pthread_mutex_lock(&lookup->lock);
		if (!lookup->is_posted) {
			lookup->env = NULL;
			(void)pthread_detach(lookup->thread);
		}
		(void)pthread_mutex_unlock(&lookup->lock);
	}
}

int blx__lookup_start(struct blx__lookups *lookups, const struct blx__address *address,
	struct blx__lookup_req *req)
{
	struct blx__lookup *lookup = lookups_find(lookups, address);
	int rv = lookup == NULL ? lookups_add(lookups, address, &lookup) : 0;

	PRE(req->lookup == NULL);

	if (rv != 0) {
		return rv;
	}
	lookup->refs++;
	req->lookup = lookup;
	blx__list_push_back(&lookup->reqs, &req->link);
	return 0;
}

void blx__lookup_release(struct blx__lookup_req *req)
{
	if (req->lookup != NULL) {
		blx__list_remove(&req->link);
		lookup_unref(req->lookup);
		req->lookup = NULL;
	}
}
