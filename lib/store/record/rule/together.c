/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/rule/together.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/kv/path.h"
#include "store/kv/txn.h"
#include "store/record/cluster/acl.h"
#include "store/record/table/fields.h"
#include "store/record/table/label.h"
#include "store/record/table/names.h"
#include "store/record/cluster/settings.h"
#include "store/record/service/start_order.h"
#include "store/record/table/structs.h"

#include <blixard/txn.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#define VMS ":vms"

enum claim_kind { CLAIM_IP = 1, CLAIM_MAC };

/* An address that a VM has after the transaction. */
struct claim {
	uint8_t kind; /* enum claim_kind */
	uint8_t bytes[16];
	const struct blx__txn_line *line; /* the put of the VM; NULL: the VM is in the tree */
};

/* Claims are compared by kind and bytes. */
#define KEY_SIZE 17
_Static_assert(offsetof(struct claim, bytes) == 1, "there is nothing between them");

struct together {
	const struct blx__tree *tree;
	uint64_t lease_min_ns;
	bool skips_settings;
	blx_error *error;
	struct blx__stored_settings stored; /* those of health, after the transaction */
	bool health;                        /* one of them changes */
	struct blx__txn_line *lines; /* puts and deletes of VMs; the last one for each key counts */
	size_t lines_count;
	struct claim *claims;
	size_t claims_count;
	bool any_new;       /* some VM gets an address that it does not have in the tree */
	struct blx__vm *vm; /* buffer for decoding a VM */
	bool lacked_memory; /* to decode one, so the result says nothing */
};

static bool is_put(const struct blx__txn_line *line)
{
	return line->kind == BLX__TXN_PUT || line->kind == BLX__TXN_PUT_WHILE;
}

static bool is_vm(const uint8_t *key, size_t key_len)
{
	const uint8_t *name;
	size_t len;

	return blx__record_kind_of_key(key, key_len, &name, &len) == BLX_RECORD_VM;
}

/* ---- settings ------------------------------------------------------------------- */

static const enum blx__setting of_health[] = {
	BLX__SETTING_DEGRADED_AFTER, BLX__SETTING_FAILED_AFTER, BLX__SETTING_FAILOVER_TIME};

static int check_lease(const struct together *all, uint64_t lease_ns)
{
	return lease_ns >= all->lease_min_ns
		       ? 0
		       : blx__error_set(all->error, BLX_EINVAL,
				 "/:config/host.lease: must be at least two election timeouts of "
				 "the leader: %llums",
				 (unsigned long long)(all->lease_min_ns / BLX__NS_PER_MS));
}

static int take_setting(struct together *all, int setting, const struct blx__txn_line *line)
{
	uint64_t value = blx__setting_default((enum blx__setting)setting);

	if (is_put(line) && !blx__setting_parse((enum blx__setting)setting, line->value,
				    line->value_len, &value)) {
		return 0; /* blx__setting_put_check() refuses it */
	}
	if (setting == BLX__SETTING_HOST_LEASE && is_put(line)) {
		return check_lease(all, value);
	}
	if (setting == BLX__SETTING_ACL_ENABLED && value != 0 &&
		blx__setting_of(all->tree, BLX__SETTING_VERSION) < BLX__ACL_VERSION) {
		return blx__error_set(all->error, BLX_EVERSION,
			"/:config/acl.enabled: all members must have run together with a version "
			"that has access rules; start or upgrade the others (see \"blixard cluster "
			"status\")");
	}
	for (size_t i = 0; i < sizeof of_health / sizeof of_health[0]; i++) {
		if (setting == (int)of_health[i]) {
			all->health = true;
			all->stored.is_set[setting] = is_put(line);
			all->stored.value[setting] = value;
		}
	}
	return 0;
}

static int check_health(const struct together *all)
{
	const struct blx__stored_settings *stored = &all->stored;
	uint64_t degraded_ns = stored->value[BLX__SETTING_DEGRADED_AFTER];
	uint64_t failed_ns = stored->value[BLX__SETTING_FAILED_AFTER];
	/* A time that follows failover.time yields to the other one. */
	bool one_yields = stored->value[BLX__SETTING_FAILOVER_TIME] != 0 &&
			  !(stored->is_set[BLX__SETTING_DEGRADED_AFTER] &&
				  stored->is_set[BLX__SETTING_FAILED_AFTER]);

	if (!all->health || one_yields || failed_ns >= degraded_ns) {
		return 0;
	}
	return blx__error_set(all->error, BLX_EINVAL,
		"/:config/health.failed_after (%llums) must not be less than "
		"health.degraded_after (%llums): set the other one first, or both at once",
		(unsigned long long)(failed_ns / BLX__NS_PER_MS),
		(unsigned long long)(degraded_ns / BLX__NS_PER_MS));
}

/* ---- addresses of VMs -------------------------------------------------------------- */

static int compare(const void *a, const void *b)
{
	return memcmp(a, b, KEY_SIZE);
}

/* Collects the addresses of the VM: at most BLX__NETWORKS_MAX of each kind. */
static size_t claims_of(const struct blx__vm *vm, struct claim *to)
{
	size_t count = 0;
	size_t i;

	PRE(vm->networks_count <= BLX__NETWORKS_MAX);

	for (i = 0; i < vm->networks_count; i++) {
		const struct blx__network *network = &vm->networks[i];

		to[count] = (struct claim){.kind = CLAIM_IP};
		if (network->address[0] != '\0' &&
			blx__ip_parse(network->address, to[count].bytes)) {
			count++;
		}
		to[count] = (struct claim){.kind = CLAIM_MAC};
		if (network->mac[0] != '\0' && blx__mac_parse(network->mac, to[count].bytes)) {
			count++;
		}
	}
	POST(count <= (size_t)2 * BLX__NETWORKS_MAX);
	return count;
}

/* Decodes the VM only if its text may contain an address, because most have none. */
static size_t read_claims(struct together *all, const void *value, size_t len, struct claim *to)
{
	size_t count;
	int rv;

	if (memmem(value, len, "networks", 8) == NULL && memchr(value, '\\', len) == NULL) {
		return 0;
	}
	rv = blx__record_decode(blx__record_of(BLX_RECORD_VM), value, len, all->vm, NULL);
	if (rv != 0) {
		all->lacked_memory = all->lacked_memory || rv == BLX_ENOMEM;
		return 0;
	}
	count = claims_of(all->vm, to);
	blx__free(all->vm->extra);
	return count;
}

static const struct blx__txn_line *line_of(
	const struct together *all, const uint8_t *key, size_t key_len)
{
	size_t i;

	for (i = all->lines_count; i-- > 0;) {
		if (all->lines[i].key_len == key_len &&
			memcmp(all->lines[i].key, key, key_len) == 0) {
			return &all->lines[i];
		}
	}
	return NULL;
}

static void note_new(struct together *all, const struct blx__txn_line *line, size_t from)
{
	struct claim old[2 * BLX__NETWORKS_MAX + 1];
	const struct blx__item *item = blx__tree_get(all->tree, line->key, line->key_len);
	size_t count =
		item != NULL ? read_claims(all, blx__item_value(item), item->value_len, old) : 0;
	size_t i;
	size_t k;

	for (i = from; i < all->claims_count && !all->any_new; i++) {
		for (k = 0; k < count && compare(&old[k], &all->claims[i]) != 0; k++) {
		}
		all->any_new = k == count;
	}
}

static int refuse(
	const struct together *all, const struct claim *claim, const uint8_t *key, size_t key_len)
{
	char path[BLX__PATH_TEXT_SIZE];
	char other[BLX__PATH_TEXT_SIZE];

	PRE(claim->line != NULL); /* only a VM of the transaction is refused */

	(void)blx__key_label(claim->line->key, claim->line->key_len, path);
	(void)blx__key_label(key, key_len, other);
	return blx__error_set(all->error, BLX_ECONFLICT, "%.80s: its %s is in use by %.80s", path,
		claim->kind == CLAIM_IP ? "IP address" : "MAC address", other);
}

/* Compares the VMs that the transaction puts with each other. */
static int check_lines(struct together *all)
{
	size_t i;

	for (i = 0; i < all->lines_count; i++) {
		const struct blx__txn_line *line = &all->lines[i];
		size_t from = all->claims_count;

		if (is_put(line) && line_of(all, line->key, line->key_len) == line) {
			all->claims_count +=
				read_claims(all, line->value, line->value_len, all->claims + from);
			note_new(all, line, from);
			for (; from < all->claims_count; from++) {
				all->claims[from].line = line;
			}
		}
	}
	INVARIANT(all->claims_count <= all->lines_count * 2 * BLX__NETWORKS_MAX);
	qsort(all->claims, all->claims_count, sizeof *all->claims, compare);
	for (i = 1; i < all->claims_count; i++) {
		if (compare(&all->claims[i - 1], &all->claims[i]) == 0) {
			return refuse(all, &all->claims[i], all->claims[i - 1].line->key,
				all->claims[i - 1].line->key_len);
		}
	}
	return 0;
}

/* Compares them with the VMs in the tree that the transaction does not change. */
static int check_tree(struct together *all)
{
	struct claim theirs[2 * BLX__NETWORKS_MAX + 1];
	struct blx__cursor cursor;
	struct blx__item *item =
		blx__cursor_seek(&cursor, all->tree, (const uint8_t *)VMS, sizeof VMS - 1);

	for (; blx__item_begins(item, VMS, sizeof VMS - 1); item = blx__cursor_next(&cursor)) {
		const uint8_t *key = blx__item_key(item);
		size_t count =
			is_vm(key, item->key_len) && line_of(all, key, item->key_len) == NULL
				? read_claims(all, blx__item_value(item), item->value_len, theirs)
				: 0;

		while (count-- > 0) {
			const struct claim *same = bsearch(&theirs[count], all->claims,
				all->claims_count, sizeof *all->claims, compare);

			if (same != NULL) {
				return refuse(all, same, key, item->key_len);
			}
		}
	}
	return 0;
}

static int check_vms(struct together *all)
{
	int rv;

	all->vm = blx__malloc(sizeof *all->vm);
	all->claims =
		blx__calloc(all->lines_count * 2 * BLX__NETWORKS_MAX + 1, sizeof *all->claims);
	rv = all->vm != NULL && all->claims != NULL ? check_lines(all) : BLX_ENOMEM;
	if (rv == 0 && all->any_new) {
		rv = check_tree(all);
	}
	if (all->vm == NULL || all->claims == NULL || all->lacked_memory) {
		rv = blx__error_set(all->error, BLX_ENOMEM, "machines: out of memory");
	}
	blx__free(all->vm);
	blx__free(all->claims);
	return rv;
}

/* ---- a transaction -------------------------------------------------------------- */

static int note(void *data, const struct blx__txn_line *line)
{
	bool *ret_concerns = data;

	*ret_concerns = *ret_concerns || is_vm(line->key, line->key_len) ||
			blx__setting_key_is(line->key, line->key_len) ||
			blx__start_order_concerns(line);
	return 0;
}

bool blx__together_concerns(const void *txn, size_t len)
{
	bool concerns = false;

	(void)blx__txn_each_op(txn, len, false, note, &concerns);
	(void)blx__txn_each_op(txn, len, true, note, &concerns);
	return concerns;
}

static int take(void *data, const struct blx__txn_line *line)
{
	struct together *all = data;
	int setting = blx__setting_of_key(line->key, line->key_len);

	if (is_vm(line->key, line->key_len) && line->kind != BLX__TXN_GET) {
		INVARIANT(all->lines_count < BLX_TXN_OPS_MAX);
		all->lines[all->lines_count++] = *line;
	}
	return setting >= 0 && line->kind != BLX__TXN_GET && !all->skips_settings
		       ? take_setting(all, setting, line)
		       : 0;
}

static int check_branch(struct together *all, const void *txn, size_t len, bool is_else)
{
	int rv;

	all->health = all->any_new = false;
	all->lines_count = all->claims_count = 0;
	for (size_t i = 0; i < sizeof of_health / sizeof of_health[0]; i++) {
		uint64_t *value = &all->stored.value[of_health[i]];

		*value = blx__setting_default(of_health[i]);
		all->stored.is_set[of_health[i]] =
			blx__setting_find(all->tree, of_health[i], value);
	}
	rv = blx__txn_each_op(txn, len, is_else, take, all);
	if (rv == 0) {
		rv = check_health(all);
	}
	return rv == 0 && all->lines_count > 0 ? check_vms(all) : rv;
}

static int check(struct together *all, const void *txn, size_t len)
{
	BLX__CLEANUP_FREE struct blx__txn_line *lines = blx__calloc(BLX_TXN_OPS_MAX, sizeof *lines);
	int rv;

	if (lines == NULL) {
		return blx__error_set(all->error, BLX_ENOMEM, "a transaction: out of memory");
	}
	all->lines = lines;
	rv = check_branch(all, txn, len, false);
	return rv == 0 ? check_branch(all, txn, len, true) : rv;
}

int blx__together_check(const void *txn, size_t len, const struct blx__tree *tree,
	uint64_t lease_min_ns, blx_error *error)
{
	struct together all = {.tree = tree, .lease_min_ns = lease_min_ns, .error = error};
	int rv = check(&all, txn, len);

	return rv != 0 ? rv : blx__start_order_check(txn, len, tree, error);
}

static bool is_on_vm(const struct blx__txn_line *op)
{
	return is_vm(op->key, op->key_len);
}

int blx__together_check_addresses(
	const void *txn, size_t len, const struct blx__tree *tree, blx_error *error)
{
	struct together all = {.tree = tree, .skips_settings = true, .error = error};

	return blx__txn_has_op(txn, len, is_on_vm) ? check(&all, txn, len) : 0;
}
