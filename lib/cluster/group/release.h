/* SPDX-License-Identifier: Apache-2.0 */
/* Frees or prepares memory on a worker, where that would hold the loop for too long. Loop thread
 * only. */
#ifndef BLX_GROUP_RELEASE_H
#define BLX_GROUP_RELEASE_H

struct blx__group;
struct blx__image;

/* Calls release(garbage) once: on the worker, or at once if that is not possible. A member that
 * stops waits for it. */
void blx__release_later(struct blx__group *group, void (*release)(void *garbage), void *garbage);

/* The same, but at once if much waits already. The worker may be busy with a snapshot, and memory
 * must not pile up behind that. */
void blx__release_soon(struct blx__group *group, void (*release)(void *garbage), void *garbage);

/* Drops a reference in that way. An image that was pinned for long may be the last owner of
 * millions of deleted values. NULL is allowed. */
void blx__release_image(struct blx__group *group, struct blx__image *image);

/* Drops a reference by blx__release_later(), however much waits. */
void blx__release_image_later(struct blx__group *group, struct blx__image *image);

/* Has a worker map the next chunk of base/pool, if the store will soon need it. */
void blx__prepare_memory(struct blx__group *group);

#endif
