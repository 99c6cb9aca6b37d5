/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/member/saves.h"

#include "cluster/member/impl.h"
#include "cluster/offline/fold.h"
#include "store/machine/shard/ledger.h"

#include <string.h>

static bool is_stale(const struct blx__request *request)
{
	return request->body_len == 1 && request->body[0] == BLX__SAVE_STALE;
}

struct blx__fresh blx__saves_fresh(const struct blx__request *request)
{
	return (struct blx__fresh){
		.mode = is_stale(request) ? BLX__FRESH_LOCAL : BLX__FRESH_CONFIRMED};
}

/* Returns false if the cluster is a primary. */
static bool read_other_role(const struct blx__node *node, struct blx__region *ret_region)
{
	const struct blx__item *item = blx__ledger_get(
		blx__group_inside(node->group).ledger, blx__ledger_key(BLX__LEDGER_REGION));

	return item != NULL &&
	       blx__region_get(blx__item_value(item), item->value_len, ret_region) &&
	       ret_region->role != BLX__REGION_PRIMARY;
}

/* Returns whether the cluster follows a source of whose data it has nothing. */
static bool lacks_first_copy(const struct blx__node *node)
{
	struct blx__region region;

	return read_other_role(node, &region) && region.role == BLX__REGION_FOLLOWER &&
	       region.position.revision == 0 &&
	       ((region.flags & BLX__REGION_BOUND) == 0 ||
		       !blx__region_id_equal(region.family, region.claim.family));
}

static enum blx__snapshot_consistency confirmed_as(const struct blx__node *node)
{
	struct blx__region region;

	return read_other_role(node, &region) ? BLX__SNAPSHOT_NOT_PRIMARY : BLX__SNAPSHOT_CONFIRMED;
}

/* Runs on a worker. A backup with a hole would pass for a whole one, so any loss fails it. */
static int fold_replicas(
	struct blx__image *const *images, struct blx__image **ret_image, blx_error *error)
{
	struct blx__fold_input input = {0};
	struct blx__fold_report report = {0};
	struct blx__image *image = NULL;
	int rv;

	memcpy(input.images, images, sizeof input.images);
	rv = blx__fold(&input, &report, &image);
	if (rv != 0) {
		(void)blx__error_set(error, rv, "%s", blx_strerror(rv));
	} else if (report.losses.len > 0) {
		const char *loss = (const char *)report.losses.data;
		const char *end = memchr(loss, '\n', report.losses.len);

		loss += strspn(loss, " ");
		rv = blx__error_set(error, BLX_ENOQUORUM,
			"this member alone has no whole copy; save at another member, or stop the "
			"members and run \"blixard recover\" on their directories: %.*s",
			(int)(end - loss), loss);
		blx__image_unref(image);
	} else {
		*ret_image = image;
	}
	blx__buf_finish(&report.losses);
	return rv;
}

static void save_replicas(struct blx__node *node, struct blx__request *request, bool has_shards)
{
	struct blx__save_source source = {.join = has_shards ? fold_replicas : NULL,
		.consistency = is_stale(request) ? BLX__SNAPSHOT_STALE : confirmed_as(node)};
	bool is_pinned = true;
	unsigned i;

	for (i = 0; i < (has_shards ? BLX__GROUPS_MAX : 1); i++) {
		const struct blx__replica *replica =
			i == BLX__SYSTEM_GROUP ? &node->system
					       : blx__shards_replica(&node->shards, i);

		if (replica != NULL) {
			source.images[i] = blx__machine_pin(blx__group_machine(replica->group));
			is_pinned = is_pinned && source.images[i] != NULL;
		}
	}
	if (is_pinned) {
		blx__images_save(&node->system.images, request, &source);
	} else {
		blx__request_fail(request, BLX_ENOMEM, "out of memory");
	}
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		blx__image_unref(source.images[i]);
	}
}

void blx__saves_answer(struct blx__node *node, struct blx__request *request)
{
	bool has_shards = blx__group_inside(node->group).holdings->count > 0;

	if (!is_stale(request) && lacks_first_copy(node)) {
		blx__request_fail(request, BLX_EBUSY,
			"this cluster is a follower that has no copy of its source yet; wait until "
			"\"blixard region status\" shows streaming, or save at the primary");
	} else if (!is_stale(request) && has_shards) {
		blx__cuts_add(&node->cuts, request);
	} else {
		save_replicas(node, request, has_shards);
	}
}

void blx__saves_answer_cut(
	struct blx__node *node, struct blx__request *request, struct blx__image *image)
{
	blx__images_save(&node->system.images, request,
		&(struct blx__save_source){.images = {image}, .consistency = confirmed_as(node)});
}
