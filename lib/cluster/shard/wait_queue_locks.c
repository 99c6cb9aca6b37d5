/* SPDX-License-Identifier: Apache-2.0 */
/* The locks of the wait queue: who holds each, and who is next. */
#include "cluster/group/group.h"
#include "cluster/shard/wait_queue_impl.h"
#include "core/base/mem.h"

/* Exists while it has claims. First come those of the contenders that have all their locks. The
 * others follow, oldest first. That order is the same for all locks, so the contenders of one group
 * cannot deadlock. The granted claims are a prefix. */
struct lock {
	struct blx__table_link link;
	struct blx__list claims;
};

static struct claim *claim_of(struct blx__list *link)
{
	return blx__container_of(link, struct claim, link);
}

static uint64_t hash_of(const struct blx__wait_queue *queue, const struct blx__txn_line *line)
{
	return blx__holdings_lock(
		blx__group_inside(queue->group).holdings, line->key, line->key_len);
}

/* Finds or creates the lock. NULL: out of memory. */
static struct lock *ensure_lock(struct blx__wait_queue *queue, uint64_t hash)
{
	struct blx__table_link *link = blx__table_find(&queue->locks, hash);
	struct lock *lock;

	if (link != NULL) {
		return blx__container_of(link, struct lock, link);
	}
	lock = blx__calloc(1, sizeof *lock);
	if (lock == NULL || blx__table_add(&queue->locks, &lock->link, hash) != 0) {
		blx__free(lock);
		return NULL;
	}
	blx__list_init(&lock->claims);
	return lock;
}

static bool are_of_one_batch(const struct contender *a, const struct contender *b)
{
	return a->attempt.id != 0 &&
	       blx__attempt_first_id(&a->attempt) == blx__attempt_first_id(&b->attempt);
}

/* Readers share a lock. So do passing writers, because each is done when it is logged. */
static bool may_share(const struct claim *a, const struct claim *b)
{
	return a->writes == b->writes &&
	       (!a->writes || (a->contender->is_passing && b->contender->is_passing));
}

static bool may_grant(const struct claim *claim)
{
	const struct claim *before;

	if (claim->link.prev == &claim->lock->claims) {
		return true;
	}
	before = claim_of(claim->link.prev);
	return before->is_granted &&
	       (may_share(before, claim) || are_of_one_batch(before->contender, claim->contender));
}

/* It shares each lock with all claims before its own, which may be of contenders that still wait.
 */
static void make_holder(struct contender *contender)
{
	for (unsigned i = 0; i < contender->count; i++) {
		struct claim *claim = &contender->claims[i];

		blx__list_remove(&claim->link);
		blx__list_insert_before(claim->lock->claims.next, &claim->link);
	}
	move_to(&contender->queue->ready, contender);
}

static void grant_from(struct lock *lock, struct blx__list *link)
{
	while (link != &lock->claims) {
		struct claim *claim = claim_of(link);

		link = link->next;
		if (claim->is_granted || !may_grant(claim)) {
			return;
		}
		claim->is_granted = true;
		if (--claim->contender->missing == 0) {
			make_holder(claim->contender);
		}
	}
}

/* Takes a lock back from the younger contenders that follow a new claim. */
static void revoke_after(const struct claim *older)
{
	for (struct blx__list *link = older->link.next;
		link != &older->lock->claims && claim_of(link)->is_granted; link = link->next) {
		struct claim *claim = claim_of(link);

		if (claim->contender->missing > 0) {
			claim->is_granted = false;
			claim->contender->missing++;
		}
	}
}

static bool waits_behind(const struct contender *contender, const struct contender *other)
{
	return contender->missing > 0 && contender->born_ns > other->born_ns;
}

/* Returns the link after which the contender queues. A batch stays together, because its first part
 * keeps the lock until the last part has voted. */
static struct blx__list *place_for(struct lock *lock, struct contender *contender)
{
	struct blx__list *link = lock->claims.prev;

	for (; contender->attempt.position > 0 && link != &lock->claims; link = link->prev) {
		if (are_of_one_batch(claim_of(link)->contender, contender)) {
			contender->born_ns = claim_of(link)->contender->born_ns;
			return link;
		}
	}
	link = lock->claims.prev;
	while (link != &lock->claims && waits_behind(claim_of(link)->contender, contender)) {
		link = link->prev;
	}
	return link;
}

int blx__contender_claim(void *data, const struct blx__txn_line *line)
{
	struct contender *contender = data;
	struct lock *lock = ensure_lock(contender->queue, hash_of(contender->queue, line));
	struct blx__list *link;

	if (lock == NULL) {
		return BLX_ENOMEM;
	}
	link = place_for(lock, contender);
	if (link == &lock->claims || claim_of(link)->contender != contender) {
		struct claim *claim = &contender->claims[contender->count++];

		*claim = (struct claim){.lock = lock, .contender = contender};
		contender->missing++;
		blx__list_insert_before(link->next, &claim->link);
		revoke_after(claim);
		link = &claim->link;
	}
	claim_of(link)->writes |= blx__txn_writes(line->kind);
	return 0;
}

static void release_claim(struct blx__wait_queue *queue, struct claim *claim)
{
	struct blx__list *next = claim->link.next;

	blx__list_remove(&claim->link);
	grant_from(claim->lock, next);
	if (blx__list_empty(&claim->lock->claims)) {
		blx__table_remove(&queue->locks, &claim->lock->link);
		blx__free(claim->lock);
	}
}

void blx__contender_grant(struct contender *contender)
{
	for (unsigned i = 0; i < contender->count; i++) {
		grant_from(contender->claims[i].lock, &contender->claims[i].link);
	}
}

void blx__contender_release(struct contender *contender)
{
	for (unsigned i = 0; i < contender->count; i++) {
		release_claim(contender->queue, &contender->claims[i]);
	}
}

bool blx__wait_queue_has_lock(const struct blx__wait_queue *queue, const struct blx__txn_line *line)
{
	return blx__table_find(&queue->locks, hash_of(queue, line)) != NULL;
}
