/* SPDX-License-Identifier: Apache-2.0 */
/* Changes shard rules, and waits for the cluster to follow them. */
#include <blixard/shard.h>

#include "client/api/read.h"
#include "client/kit/await.h"
#include "client/kit/change.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/kv/json.h"
#include "store/machine/shard/shard_rule.h"

#include <stdio.h>

_Static_assert(BLX_SHARD_RULES_MAX == BLX__SHARDS_MAX, "the public limit is that of the map");
_Static_assert(BLX_SHARD_SLOTS_MAX == BLX__SLOTS_MAX, "likewise");
_Static_assert(BLX_SHARD_GROUP_MAX == BLX__GROUPS_MAX - 1, "likewise");

#define LOOK_MS 50

void blx_shard_opts_init(blx_shard_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_shard_opts)BLX_SHARD_OPTS_INIT;
	}
}

/* ---- the record ------------------------------------------------------------------- */

/* One change of a rule. */
struct order {
	const char *name;
	blx_shard_opts opts;
	const char *prefix; /* of a new rule; NULL: the rule must exist */
	uint32_t slots;
	uint32_t slot;
	uint32_t group;
	/* Changes the JSON of the rule, which is as rule says. */
	int (*edit)(const struct order *order, const struct blx__shard_rule *rule, json_t *json,
		blx_error *error);
};

static int no_memory(blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "shard rule: out of memory");
}

static int no_rule(const char *name, blx_error *error)
{
	return blx__error_set_write(error, BLX_ENOENT, BLX_OUTCOME_NOT_APPLIED,
		"there is no shard rule %.64s; see \"blixard shard map\"", name);
}

static int path_of(const blx_client *client, const char *name, char ret_path[BLX__PATH_TEXT_SIZE],
	blx_error *error)
{
	if (client == NULL) {
		return blx__error_set(error, BLX_EINVAL, "shard rule: client must not be NULL");
	}
	if (!blx__path_child(BLX__SHARDS_DIR, name, ret_path)) {
		return blx__error_set(error, BLX_EINVAL,
			"a shard rule goes by a name without \"/\", not by its prefix; see "
			"\"blixard shard map\"");
	}
	return 0;
}

/* Turns the groups that a rule has into those that opts ask for. */
static int choose_groups(const blx_shard_opts *opts, bool groups[BLX__GROUPS_MAX], blx_error *error)
{
	uint32_t count = 0;
	uint32_t i;

	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		groups[i] = groups[i] && opts->numbers == NULL && count < opts->groups;
		count += groups[i];
	}
	for (i = 0; i < BLX_SHARD_GROUP_MAX && count < opts->groups; i++) {
		uint32_t number = opts->numbers != NULL ? opts->numbers[i] : i + 1;

		if (number == 0 || number > BLX_SHARD_GROUP_MAX ||
			(opts->numbers != NULL && groups[number])) {
			break;
		}
		count += !groups[number];
		groups[number] = true;
	}
	if (count == 0 || count < opts->groups) {
		return blx__error_set(error, BLX_EINVAL,
			"a shard rule needs groups, with different numbers from 1 to %d",
			BLX_SHARD_GROUP_MAX);
	}
	return 0;
}

static int set_groups(const struct order *order, const struct blx__shard_rule *rule, json_t *json,
	blx_error *error)
{
	bool groups[BLX__GROUPS_MAX];
	json_t *list;
	int failed;
	unsigned i;

	memcpy(groups, rule->groups, sizeof groups);
	if (choose_groups(&order->opts, groups, error) != 0) {
		return BLX_EINVAL;
	}
	if (order->opts.groups > rule->prefix.slots) {
		return blx__error_set(error, BLX_EINVAL,
			"rule %.64s has %u slots, which are too few for %u groups", order->name,
			rule->prefix.slots, order->opts.groups);
	}
	list = json_array();
	failed = json_object_set_new(json, "groups", list);
	for (i = 1; failed == 0 && i < BLX__GROUPS_MAX; i++) {
		failed = groups[i] ? json_array_append_new(list, json_integer(i)) : 0;
	}
	return failed == 0 ? 0 : no_memory(error);
}

/* Keeps the fields that a later version has added. */
static int edited(
	const struct order *order, const blx_value *old, char **ret_text, blx_error *error)
{
	struct blx__shard_rule rule;
	json_t *json;
	int rv = blx__shard_rule_parse(blx_value_data(old), blx_value_len(old), &rule, error);

	if (rv != 0) {
		return rv;
	}
	json = blx__json_loadb(blx_value_data(old), blx_value_len(old), 0);
	rv = json != NULL ? order->edit(order, &rule, json, error) : no_memory(error);
	if (rv == 0 && (*ret_text = blx__json_text(json, JSON_COMPACT)) == NULL) {
		rv = no_memory(error);
	}
	json_decref(json);
	return rv;
}

static int change_once(blx_client *client, const char *path, const struct order *order,
	uint64_t until_ns, blx_error *error)
{
	blx_read_opts read = blx__read_linearizable(blx__left_ms(until_ns));
	blx_write_opts write = BLX_WRITE_OPTS_INIT;
	BLX__CLEANUP_FREE char *text = NULL;
	blx_value *old = NULL;
	int rv = blx_get(client, path, &read, &old, NULL, error);

	if (rv == BLX_ENOENT) {
		return no_rule(order->name, error);
	}
	if (rv == 0) {
		rv = edited(order, old, &text, error);
	}
	if (rv == 0) {
		write.timeout_ms = blx__left_ms(until_ns);
		rv = blx_cas_revision(client, path, blx_value_revision(old), text, strlen(text),
			&write, NULL, error);
	}
	blx_value_free(old);
	return rv;
}

static int change(blx_client *client, const struct order *order, blx_error *error)
{
	uint64_t until_ns = blx__until_ns(order->opts.timeout_ms);
	char path[BLX__PATH_TEXT_SIZE];
	int rv = path_of(client, order->name, path, error);

	if (rv != 0) {
		return rv;
	}
	do {
		rv = change_once(client, path, order, until_ns, error);
	} while (rv == BLX_ECONFLICT && blx__left_ms(until_ns) > 1);
	return rv;
}

/* ---- the changes ------------------------------------------------------------------ */

static int new_text(const struct order *order, char **ret_text, blx_error *error)
{
	struct blx__shard_rule empty = {.prefix.slots = (uint16_t)order->slots};
	json_error_t why;
	json_t *json;
	int rv;

	if (order->prefix == NULL || order->slots > BLX__SLOTS_MAX) {
		return blx__error_set(error, BLX_EINVAL,
			"a shard rule needs a prefix, and has at most %d slots", BLX__SLOTS_MAX);
	}
	json = json_pack_ex(
		&why, 0, "{s:s, s:i}", "prefix", order->prefix, "slots", (int)order->slots);
	if (json == NULL && json_error_code(&why) == json_error_invalid_utf8) {
		return blx__error_set(error, BLX_EINVAL,
			"the prefix of a shard rule must be UTF-8; write other bytes as %%XX");
	}
	rv = json != NULL ? set_groups(order, &empty, json, error) : no_memory(error);
	if (rv == 0 && (*ret_text = blx__json_text(json, JSON_COMPACT)) == NULL) {
		rv = no_memory(error);
	}
	json_decref(json);
	return rv;
}

/* Returns 0 if the rule at the path asks for the same as this one, apart from pins. */
static int compare(blx_client *client, const char *path, const struct blx__shard_rule *rule,
	uint64_t until_ns, blx_error *error)
{
	blx_read_opts read = blx__read_linearizable(blx__left_ms(until_ns));
	struct blx__shard_rule other;
	blx_value *value = NULL;
	int rv = blx_get(client, path, &read, &value, NULL, error);

	if (rv == 0) {
		rv = blx__shard_rule_parse(
			blx_value_data(value), blx_value_len(value), &other, error);
	}
	if (rv == 0 && (!blx__prefix_equal(&rule->prefix, &other.prefix) ||
			       memcmp(rule->groups, other.groups, sizeof other.groups) != 0)) {
		rv = blx__error_set(error, BLX_EEXIST,
			"%.80s is another rule; choose another name, or change its groups with "
			"\"blixard shard rebalance\"",
			path);
	}
	blx_value_free(value);
	return rv;
}

int blx_shard_add(blx_client *client, const char *name, const char *prefix, uint32_t slots,
	const blx_shard_opts *opts, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct order order = {
		.name = name, .prefix = prefix, .slots = slots != 0 ? slots : BLX__SLOTS_DEFAULT};
	blx_write_opts write = BLX_WRITE_OPTS_INIT;
	BLX__CLEANUP_FREE char *text = NULL;
	char path[BLX__PATH_TEXT_SIZE];
	struct blx__shard_rule rule;
	uint64_t until_ns;
	int rv = BLX__WRITE_OPTS(&order.opts, opts, BLX_SHARD_OPTS_INIT, error);

	rv = rv != 0 ? rv : path_of(client, name, path, error);
	rv = rv != 0 ? rv : new_text(&order, &text, error);
	rv = rv != 0 ? rv : blx__shard_rule_parse(text, strlen(text), &rule, error);
	if (rv != 0) {
		return rv;
	}
	until_ns = blx__until_ns(order.opts.timeout_ms);
	write.timeout_ms = order.opts.timeout_ms;
	rv = blx_put_if_absent(client, path, text, strlen(text), &write, NULL, error);
	return rv == BLX_EEXIST ? compare(client, path, &rule, until_ns, error) : rv;
}

static int edit_groups(const struct order *order, const struct blx__shard_rule *rule, json_t *json,
	blx_error *error)
{
	(void)json_object_del(json, "pinned");
	return order->opts.groups != 0 ? set_groups(order, rule, json, error) : 0;
}

int blx_shard_rebalance(
	blx_client *client, const char *name, const blx_shard_opts *opts, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct order order = {.name = name, .edit = edit_groups};

	if (BLX__WRITE_OPTS(&order.opts, opts, BLX_SHARD_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	return change(client, &order, error);
}

static int edit_pin(const struct order *order, const struct blx__shard_rule *rule, json_t *json,
	blx_error *error)
{
	char slot[16];

	if (order->slot >= rule->prefix.slots) {
		return blx__error_set(error, BLX_EINVAL, "rule %.64s has the slots 0 to %u, not %u",
			order->name, rule->prefix.slots - 1u, order->slot);
	}
	if (order->group == BLX__SYSTEM_GROUP) {
		return blx__error_set(error, BLX_EINVAL,
			"a single slot cannot move to group 0; \"blixard shard rm %.64s\" moves "
			"all",
			order->name);
	}
	if (order->group >= BLX__GROUPS_MAX || !rule->groups[order->group]) {
		return blx__error_set(error, BLX_EINVAL,
			"rule %.64s has no group %u; add it with \"blixard shard rebalance %.64s "
			"--numbers LIST\"",
			order->name, order->group, order->name);
	}
	if (json_object_get(json, "pinned") == NULL) {
		(void)json_object_set_new(json, "pinned", json_object());
	}
	(void)snprintf(slot, sizeof slot, "%u", order->slot);
	return json_object_set_new(
		       json_object_get(json, "pinned"), slot, json_integer(order->group)) == 0
		       ? 0
		       : no_memory(error);
}

int blx_shard_move(blx_client *client, const char *name, uint32_t slot, uint32_t group,
	uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	struct order order = {.name = name,
		.opts.timeout_ms = timeout_ms,
		.slot = slot,
		.group = group,
		.edit = edit_pin};

	return change(client, &order, error);
}

int blx_shard_remove(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	char path[BLX__PATH_TEXT_SIZE];
	int rv = path_of(client, name, path, error);

	if (rv != 0) {
		return rv;
	}
	opts.timeout_ms = timeout_ms;
	rv = blx_delete(client, path, &opts, NULL, error);
	return rv == BLX_ENOENT ? no_rule(name, error) : rv;
}

/* ---- waiting ---------------------------------------------------------------------- */

/* The status is not a record: the member computes it from the reports of the groups. */
static int check_settled(struct blx__await *await, blx_error *error)
{
	blx_read_opts opts = blx__read_linearizable(blx__left_ms(await->until_ns));
	BLX__CLEANUP_FREE char *text = NULL;
	const char *why = "";
	json_t *pending;
	json_t *status;
	bool nomem;
	int rv = blx_shard_status(await->client, &opts, &text, error);

	if (rv != 0) {
		return rv;
	}
	status = blx__json_parse(text, strlen(text), 0, &nomem);
	pending = json_object_get(status, "pending");
	if (json_array_size(pending) > 0) {
		why = json_string_value(json_object_get(json_array_get(pending, 0), "text"));
	}
	if (!json_is_array(pending) || why == NULL) {
		rv = blx__error_set(error, nomem ? BLX_ENOMEM : BLX_EPROTO,
			"wait for the shards: the status cannot be read");
	} else if (why[0] != '\0') {
		(void)blx__error_set(
			error, BLX_ETIMEOUT, "the shards are not settled: %.220s", why);
		rv = BLX__AWAIT_PENDING;
	}
	json_decref(status);
	return rv;
}

int blx_shard_wait(blx_client *client, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__await await = {.client = client,
		.until_ns = blx__until_ns(timeout_ms),
		.poll_ms = LOOK_MS,
		.check = check_settled};

	return blx__await(&await, error);
}
