/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the uses of service/use.h in step with sharded services, and gives each unit to one of
 * them.
 */
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "workload/leader/decide/deciders.h"
#include "workload/leader/decide/scene/settled.h"
#include "workload/leader/decide/scene/scene_index.h"
#include "workload/leader/decide/service/situation.h"
#include "store/kv/path.h"
#include "store/record/deployment/copy.h"
#include "store/record/service/unit_of.h"
#include "store/record/service/use.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Two steps that take units conflict if these fall into the same one of these keys. */
#define UNIT_KEYS 4096

/* ---- the use of one service ----------------------------------------------------- */

static const struct blx__scene_use *use_named(const struct blx__scene *scene, const char *name)
{
	return blx__roll_find(&scene->rolls[BLX__SCENE_USES], name);
}

/* Needs no guard: each step that writes a use depends on the record of its service. */
static void write_use(struct blx__hand *hand, const struct blx__service_use *use)
{
	bool exists = blx__use_digest(use) != 0;
	BLX__CLEANUP_FREE char *text =
		exists ? blx__record_encode(&blx__use_record, use, NULL) : NULL;
	struct blx__key key;
	int rv = blx__key_child("a use", BLX__USES_DIR, hand->name, &key, NULL);
	struct blx__txn_line line = {.kind = exists ? BLX__TXN_PUT : BLX__TXN_DELETE,
		.key = key.bytes,
		.key_len = key.len,
		.value = (const uint8_t *)text,
		.value_len = text != NULL ? strlen(text) : 0};

	if (rv == 0) {
		rv = exists && text == NULL ? BLX_ENOMEM : blx__txn_add(&hand->txn, &line);
	}
	blx__hand_note(hand, rv);
}

/* For decide/boot.h. The digest omits it, so that uses of older cluster versions stay right. */
static int64_t stop_to_use(const struct blx__hand *hand, const struct blx__service_use *use)
{
	bool is_needed =
		use->host[0] != '\0' && !hand->service->shared &&
		blx__setting_of(hand->scene->tree, BLX__SETTING_VERSION) >= BLX__FORMAT_BOOTS;

	return is_needed ? blx__stop_agreed_ms(hand->service) : 0;
}

void blx__hand_use(struct blx__hand *hand)
{
	const struct blx__scene_use *stored = use_named(hand->scene, hand->name);
	const struct blx__scene_service *before = blx__scene_service_of(hand->scene, hand->name);
	bool is_sharded = hand->scene->share.is_sharded;
	struct blx__service_use use = {.cpu = 0};
	uint64_t digest;

	if (is_sharded && hand->service != NULL) {
		blx__use_of(hand->name, hand->service, &use);
		if (hand->scene->has_use_ports) {
			blx__use_add_ports(&use, hand->service);
		}
		use.stop_agreed = stop_to_use(hand, &use);
	}
	digest = blx__use_digest(&use);
	/* The scene may have an old use. It has the service as the step depends on it. */
	if ((stored != NULL ? stored->digest : 0) != digest ||
		(stored != NULL && stored->ports_digest != blx__use_ports_digest(&use)) ||
		(is_sharded && (before == NULL || before->use_digest != digest)) ||
		(use.stop_agreed != 0 && before->stop_agreed != use.stop_agreed)) {
		write_use(hand, &use);
	}
}

/* ---- units ---------------------------------------------------------------------- */

/* Sets the unit that the service names, also if it does not have it. */
static int read_service(
	const struct blx__scene *scene, const char *name, struct blx__service_use *ret_use)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	uint64_t revision;
	int rv = service != NULL
			 ? blx__scene_read(scene, BLX_RECORD_SERVICE, name, service, &revision)
			 : BLX_ENOMEM;

	if (rv == 0) {
		blx__unit_of(name, service, ret_use->unit);
		memcpy(ret_use->manager, service->manager, sizeof ret_use->manager);
		blx__free(service->extra);
	}
	return rv;
}

static int read_use(
	const struct blx__scene *scene, const char *name, struct blx__service_use *ret_use)
{
	uint64_t revision;
	int rv = blx__scene_read_as(scene, &blx__use_record, name, ret_use, &revision);

	blx__free(ret_use->extra);
	return rv;
}

/* The copies of a deployment may have one unit, each on its own node. */
static bool is_sibling(const struct blx__hand *hand, const char *name)
{
	const struct blx__scene_service *other = blx__scene_service_of(hand->scene, name);

	return blx__service_is_copy(hand->service) &&
	       blx__copy_name_is_of(name, hand->service->copy_of) &&
	       (other == NULL || other->copy_digest != 0);
}

/* Returns whether the service or the use of that name, as read() finds it, names the unit. */
static bool is_rival(struct blx__hand *hand, const char *unit, const char *name,
	int (*read)(const struct blx__scene *, const char *, struct blx__service_use *))
{
	struct blx__service_use use;

	if (strcmp(name, hand->name) == 0 || is_sibling(hand, name)) {
		return false;
	}
	blx__hand_note(hand, read(hand->scene, name, &use));
	return hand->code == 0 && strcmp(use.unit, unit) == 0 &&
	       blx__manager_may_be(use.manager, hand->service->manager);
}

/* name may be NULL. */
static const char *first_of(const char *name, const char *other)
{
	return name != NULL && strcmp(name, other) < 0 ? name : other;
}

/* Returns the name of another service that may have the unit. NULL: there is none. Services from
 * before the rule may not have a use yet, so their own records count, too. Sets *ret_is_contested
 * if another service names the unit at all. */
static const char *find_holder(struct blx__hand *hand, const char *unit, bool *ret_is_contested)
{
	uint32_t hash = blx__use_unit_hash(unit);
	const struct blx__scene_service *service;
	const struct blx__scene_use *use;
	const char *holder = NULL;

	BLX__FOREACH_INDEXED (service, hand->scene, BLX__SERVICES_BY_UNIT, hash) {
		if (is_rival(hand, unit, service->name, read_service)) {
			*ret_is_contested = true;
			holder = service->has_unit ? first_of(holder, service->name) : holder;
		}
	}
	if (holder != NULL) {
		return holder;
	}
	BLX__FOREACH_INDEXED (use, hand->scene, BLX__USES_BY_UNIT, hash) {
		if (is_rival(hand, unit, use->name, read_use)) {
			holder = first_of(holder, use->name);
		}
	}
	return holder;
}

/* Makes the step fail if another one has taken this unit since the scene was read. */
static void guard_unit(struct blx__hand *hand, const char *unit)
{
	char key[sizeof BLX__USES_DIR "/units/000"];
	int len = snprintf(key, sizeof key, BLX__USES_DIR "%cunits%c%03" PRIx32, BLX__KEY_SEPARATOR,
		BLX__KEY_SEPARATOR, blx__use_unit_hash(unit) % UNIT_KEYS);
	struct blx__txn_line line = {
		.kind = BLX__TXN_IF_REVISION, .key = (const uint8_t *)key, .key_len = (size_t)len};
	const struct blx__item *item = blx__tree_get(hand->scene->tree, line.key, line.key_len);

	line.revision = item != NULL ? item->mod_revision : 0;
	blx__hand_note(hand, blx__txn_add(&hand->txn, &line));
	line.kind = BLX__TXN_PUT;
	line.revision = 0;
	line.value = (const uint8_t *)"1";
	line.value_len = 1;
	blx__hand_note(hand, blx__txn_add(&hand->txn, &line));
}

/* Two services that got one unit while they were sharded stay so without the rule, and in a
 * recovered or promoted cluster. After a recovery, both seem to have it. */
bool blx__hand_take_unit(struct blx__hand *hand, struct blx__why *ret_why)
{
	const struct blx__scene_service *before = blx__scene_service_of(hand->scene, hand->name);
	bool is_contested = hand->scene->share.is_sharded; /* by a service that is not seen yet */
	char unit[BLX_UNIT_NAME_SIZE];
	const char *holder;

	blx__unit_of(hand->name, hand->service, unit);
	holder = find_holder(hand, unit, &is_contested);
	if (holder != NULL) {
		ret_why->reason = BLX_REASON_NO_PLACE;
		(void)snprintf(ret_why->text, sizeof ret_why->text,
			"its unit belongs to service %s: give this one another, or stop that",
			holder);
		return false;
	}
	if (is_contested && (before == NULL || !before->has_unit)) {
		guard_unit(hand, unit);
	}
	return blx__hand_take_address(hand, ret_why);
}

/* ---- all uses ------------------------------------------------------------------- */

/* revision: of the service; 0: there is none. */
static void correct(const struct blx__scene *scene, const char *name, uint64_t revision,
	struct blx__moves *moves)
{
	struct blx__hand hand;

	if (revision == 0) {
		blx__hand_begin_for(&hand, scene, name);
	} else if (!blx__hand_begin(&hand, scene, name)) {
		return;
	}
	blx__hand_rely_on_record(&hand, BLX_RECORD_SERVICE, name, revision);
	blx__hand_use(&hand);
	blx__hand_move(&hand, moves, NULL);
	blx__hand_drop(&hand);
}

/* A wrong use makes its service due. */
bool blx__use_is_settled(const struct blx__scene *scene, const struct blx__scene_use *use)
{
	return blx__scene_service_of(scene, use->name) != NULL;
}

void blx__plan_uses(const struct blx__scene *scene, struct blx__moves *moves)
{
	size_t i = 0;
	size_t k = 0;

	while ((scene->share.is_sharded || scene->uses_count > 0) && !blx__moves_full(moves)) {
		const struct blx__scene_service *service =
			blx__scene_due(scene, BLX__SCENE_SERVICES, i);
		const struct blx__scene_use *use = blx__scene_due(scene, BLX__SCENE_USES, k);

		if (use != NULL && (service == NULL || strcmp(use->name, service->name) < 0)) {
			if (!blx__use_is_settled(scene, use) &&
				blx__scene_holds(scene, use->name)) {
				correct(scene, use->name, 0, moves);
			}
			k++;
		} else if (service != NULL) {
			if (blx__service_needs_upkeep(service, BLX__UPKEEP_USE)) {
				correct(scene, service->name, service->revision, moves);
			}
			i++;
		} else {
			return;
		}
	}
}
