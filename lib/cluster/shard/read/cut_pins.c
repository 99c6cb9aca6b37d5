/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/read/cut_pins.h"

#include "cluster/group/group.h"
#include "cluster/group/release.h"
#include "cluster/serve/forward.h"
#include "core/base/assert.h"
#include "core/base/fresh.h"
#include "core/base/mem.h"
#include "core/base/time.h"

#include <stdio.h>

struct pin {
	struct blx__list link;
	uint64_t token;
	uint64_t used_ns;
	unsigned group;
	struct blx__image *image; /* owned */
};

static struct pin *pin_of(struct blx__list *link)
{
	return blx__container_of(link, struct pin, link);
}

static struct pin *find(const struct blx__cut_pins *pins, uint64_t token)
{
	struct blx__list *link;

	blx__list_foreach (link, &pins->all) {
		if (pin_of(link)->token == token) {
			return pin_of(link);
		}
	}
	return NULL;
}

static void touch(struct blx__cut_pins *pins, struct pin *pin)
{
	pin->used_ns = blx__group_now_ns(pins->system);
	blx__list_remove(&pin->link);
	blx__list_push_back(&pins->all, &pin->link);
}

static struct blx__image *take(struct blx__cut_pins *pins, struct pin *pin)
{
	struct blx__image *image = pin->image;

	INVARIANT(pins->count > 0);
	pins->count--;
	blx__list_remove(&pin->link);
	blx__free(pin);
	return image;
}

/* The image may be the last reference to a large state. */
static void drop(struct blx__cut_pins *pins, struct pin *pin)
{
	blx__release_image_later(pins->system, take(pins, pin));
}

void blx__pinned_put(struct blx__buf *buf, const struct blx__pinned *pinned)
{
	blx__put_text(buf, pinned->member);
	blx__put_u64(buf, pinned->token);
	blx__put_u64(buf, pinned->meta.index);
	blx__put_u64(buf, pinned->meta.term);
	blx__put_u64(buf, pinned->meta.revision);
	blx__put_u64(buf, (uint64_t)pinned->meta.time_ms);
}

static void pinned_put(struct blx__buf *buf, const char *member, const struct pin *pin)
{
	struct blx__pinned pinned = {.token = pin->token, .meta = *blx__image_meta(pin->image)};

	(void)snprintf(pinned.member, sizeof pinned.member, "%s", member);
	blx__pinned_put(buf, &pinned);
}

bool blx__pinned_get(const void *data, size_t len, struct blx__pinned *ret_pinned)
{
	struct blx__reader reader = blx__reader_of(data, len);

	*ret_pinned = (struct blx__pinned){.token = 0};
	blx__get_text_into(&reader, ret_pinned->member, sizeof ret_pinned->member);
	ret_pinned->token = blx__get_u64(&reader);
	ret_pinned->meta.index = blx__get_u64(&reader);
	ret_pinned->meta.term = blx__get_u64(&reader);
	ret_pinned->meta.revision = blx__get_u64(&reader);
	ret_pinned->meta.time_ms = (int64_t)blx__get_u64(&reader);
	return blx__reader_done(&reader) && ret_pinned->token != 0;
}

void blx__cut_pins_init(struct blx__cut_pins *pins, struct blx__group *system)
{
	*pins = (struct blx__cut_pins){.system = system};
	blx__list_init(&pins->all);
}

void blx__cut_pins_tick(struct blx__cut_pins *pins)
{
	while (pins->count > 0 &&
		blx__group_now_ns(pins->system) - pin_of(pins->all.next)->used_ns >
			BLX__CUT_PIN_MS * BLX__NS_PER_MS) {
		drop(pins, pin_of(pins->all.next));
	}
}

void blx__cut_pins_stop(struct blx__cut_pins *pins)
{
	while (pins->count > 0) {
		drop(pins, pin_of(pins->all.next));
	}
}

/* Returns NULL if out of memory. */
static struct pin *pin_create(struct blx__cut_pins *pins, struct blx__group *group)
{
	struct pin *pin = blx__malloc(sizeof *pin);
	struct blx__image *image = pin != NULL ? blx__machine_pin(blx__group_machine(group)) : NULL;

	if (image == NULL) {
		blx__free(pin);
		return NULL;
	}
	*pin = (struct pin){.token = blx__random_u64(blx__group_env(group)) | 1,
		.group = blx__group_number(group),
		.image = image};
	blx__list_init(&pin->link);
	touch(pins, pin);
	pins->count++;
	return pin;
}

void blx__cut_pins_add(
	struct blx__cut_pins *pins, struct blx__group *group, struct blx__request *request)
{
	struct blx__reader reader = blx__reader_of(request->body, request->body_len);
	struct blx__fresh fresh = blx__fresh_get(&reader);
	bool is_wanted = blx__get_bool(&reader);
	struct blx__buf body = {0};
	const struct pin *pin;

	if (!blx__reader_done(&reader) || fresh.mode != BLX__FRESH_CONFIRMED) {
		blx__request_fail(request, BLX_EPROTO, "the request for a pin is malformed");
	} else if (!is_wanted) {
		blx__request_finish_buf(request, 0, &body);
	} else if (pins->count == BLX__CUT_PINS_MAX) {
		blx__request_fail(request, BLX_EBUSY, "%s has pinned %d images already",
			blx__group_own_name(group), BLX__CUT_PINS_MAX);
	} else if ((pin = pin_create(pins, group)) == NULL) {
		blx__request_fail(request, BLX_ENOMEM, "out of memory");
	} else {
		pinned_put(&body, blx__group_own_name(group), pin);
		blx__request_finish_buf(request, 0, &body);
	}
}

void blx__cut_pins_read(struct blx__cut_pins *pins, struct blx__request *request)
{
	struct blx__reader reader = blx__reader_of(request->body, request->body_len);
	char member[BLX__NAME_LEN_MAX + 1];
	struct blx__image_place place;
	struct blx__buf body = {0};
	struct pin *pin;

	blx__get_text_into(&reader, member, sizeof member);
	pin = find(pins, blx__get_u64(&reader));
	blx__image_place_get(&reader, &place);
	if (!blx__reader_done(&reader)) {
		blx__request_fail(request, BLX_EPROTO, "the request for a piece is malformed");
		return;
	}
	if (blx__forward_to(pins->system, request, member)) {
		return;
	}
	if (pin == NULL) {
		blx__request_fail(request, BLX_ENOENT, "%s no longer has the image", member);
		return;
	}
	blx__image_piece_put(&body, pin->image, pin->group, &place);
	if (place.stage == BLX__IMAGE_END) {
		drop(pins, pin);
	} else {
		touch(pins, pin);
	}
	blx__request_finish_buf(request, 0, &body);
}

struct blx__image *blx__cut_pins_take(struct blx__cut_pins *pins, uint64_t token)
{
	struct pin *pin = find(pins, token);

	return pin != NULL ? take(pins, pin) : NULL;
}
