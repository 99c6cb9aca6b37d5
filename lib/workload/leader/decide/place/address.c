/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gives each floating address to one service at a time. The rules for records refuse a second
 * service with an address, but two groups of shards can accept one each at the same time.
 *
 * The key /:uses/addresses/IP names the service that has started with the address last. Every step
 * that gives such a service a token guards and writes that key.
 */
#include "core/base/mem.h"
#include "workload/leader/decide/hand.h"
#include "store/kv/path.h"
#include "store/record/service/address.h"
#include "store/record/rule/rule.h"
#include "store/record/service/use.h"

#include <stdio.h>
#include <string.h>

#define KEY_SIZE (sizeof BLX__USES_DIR "/addresses/" + BLX__IP_TEXT_SIZE)

/* Returns whether a host may still have the address for that service. */
static bool is_in_use_by(struct blx__hand *hand, const char *name)
{
	BLX__CLEANUP_FREE struct blx__service *other = blx__malloc(sizeof *other);
	uint64_t revision;
	int rv = other != NULL
			 ? blx__scene_read(hand->scene, BLX_RECORD_SERVICE, name, other, &revision)
			 : BLX_ENOMEM;

	blx__hand_note(hand, rv);
	if (rv != 0) {
		return false;
	}
	blx__free(other->extra);
	if (blx__address_is_same(other->address, hand->service->address) &&
		!blx__service_has_ended(other)) {
		return true;
	}
	blx__hand_rely_on_record(hand, BLX_RECORD_SERVICE, name, revision);
	return false;
}

/* The rules refuse such an address, but the record may be older than they, or than the node. */
static bool is_of_node(struct blx__hand *hand, struct blx__why *ret_why)
{
	char node[BLX_NAME_SIZE];
	int rv = blx__address_node(hand->scene->tree, hand->service->address, node);

	if (rv != 0) {
		blx__hand_note(hand, rv == BLX_ENOENT ? 0 : rv);
		return false;
	}
	ret_why->reason = BLX_REASON_NO_PLACE;
	(void)snprintf(ret_why->text, sizeof ret_why->text,
		"its address belongs to node %s, which it would cut off: give it another", node);
	return true;
}

bool blx__hand_take_address(struct blx__hand *hand, struct blx__why *ret_why)
{
	const char *address = hand->service->address;
	char holder[BLX_NAME_SIZE] = "";
	char key[KEY_SIZE];
	struct blx__txn_line line = {.kind = BLX__TXN_IF_REVISION, .key = (const uint8_t *)key};
	const struct blx__item *item;

	if (address[0] == '\0') {
		return true;
	}
	if (is_of_node(hand, ret_why)) {
		return false;
	}
	line.key_len = (size_t)snprintf(key, sizeof key, BLX__USES_DIR "%caddresses%c%.*s",
		BLX__KEY_SEPARATOR, BLX__KEY_SEPARATOR, (int)strcspn(address, "/"), address);
	item = blx__tree_get(hand->scene->tree, line.key, line.key_len);
	if (item != NULL && item->value_len < sizeof holder) {
		memcpy(holder, blx__item_value(item), item->value_len);
	}
	if (holder[0] != '\0' && strcmp(holder, hand->name) != 0 && is_in_use_by(hand, holder)) {
		ret_why->reason = BLX_REASON_NO_PLACE;
		(void)snprintf(ret_why->text, sizeof ret_why->text,
			"its address belongs to service %s: give this one another, or stop that",
			holder);
		return false;
	}
	line.revision = item != NULL ? item->mod_revision : 0;
	blx__hand_note(hand, blx__txn_add(&hand->txn, &line));
	line.kind = BLX__TXN_PUT;
	line.revision = 0;
	line.value = (const uint8_t *)hand->name;
	line.value_len = strlen(hand->name);
	blx__hand_note(hand, blx__txn_add(&hand->txn, &line));
	return true;
}
