/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/heap.h"

#include "core/base/array.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

void blx__heap_init(struct blx__heap *heap)
{
	*heap = (struct blx__heap){0};
}

void blx__heap_finish(struct blx__heap *heap)
{
	blx__free(heap->items);
	*heap = (struct blx__heap){0};
}

static bool before(struct blx__heap_place a, struct blx__heap_place b)
{
	return a.key != b.key ? a.key < b.key : a.item->seq < b.item->seq;
}

static void place(struct blx__heap *heap, size_t at, struct blx__heap_place moved)
{
	PRE(at < heap->count);

	heap->items[at] = moved;
	moved.item->at = at + 1;
}

static void sift_up(struct blx__heap *heap, size_t at)
{
	struct blx__heap_place item = heap->items[at];

	while (at > 0 && before(item, heap->items[(at - 1) / 2])) {
		place(heap, at, heap->items[(at - 1) / 2]);
		at = (at - 1) / 2;
	}
	place(heap, at, item);
}

static void sift_down(struct blx__heap *heap, size_t at)
{
	struct blx__heap_place item = heap->items[at];

	for (;;) {
		size_t child = 2 * at + 1;

		if (child >= heap->count) {
			break;
		}
		if (child + 1 < heap->count) { /* no branch: the processor cannot predict it */
			child += before(heap->items[child + 1], heap->items[child]);
		}
		if (!before(heap->items[child], item)) {
			break;
		}
		place(heap, at, heap->items[child]);
		at = child;
	}
	place(heap, at, item);
}

bool blx__heap_insert(struct blx__heap *heap, struct blx__heap_item *item, uint64_t key)
{
	PRE(item->at == 0);
	INVARIANT(heap->count <= heap->cap);

	if (!BLX__ARRAY_RESERVE(heap->items, heap->count, heap->cap, 16)) {
		return false;
	}
	item->key = key;
	item->seq = heap->seq++;
	place(heap, heap->count++, (struct blx__heap_place){.key = key, .item = item});
	sift_up(heap, heap->count - 1);
	POST(heap->items[0].key <= key); /* the smallest is the first */
	return true;
}

void blx__heap_remove(struct blx__heap *heap, struct blx__heap_item *item)
{
	size_t at = item->at;
	struct blx__heap_place last;

	if (at == 0) {
		return;
	}
	at--;
	INVARIANT(at < heap->count);
	INVARIANT(heap->items[at].item == item); /* not in another heap */
	last = heap->items[--heap->count];
	item->at = 0;
	if (last.item != item) {
		place(heap, at, last);
		sift_up(heap, at);
		sift_down(heap, last.item->at - 1);
	}
}

struct blx__heap_item *blx__heap_min(const struct blx__heap *heap)
{
	return heap->count > 0 ? heap->items[0].item : NULL;
}
