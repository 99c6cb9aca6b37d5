/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads of many accounts that are no transactions: lists, named keys, and SQL over a cut. Each
 * account must be there once, with a value that it had during the call. Only a cut is atomic.
 */
#include "core/base/assert.h"
#include "groups.h"
#include "store/kv/path.h"
#include "store/request/list.h"
#include "store/request/query.h"

#include <string.h>

/* The key of SIM_PREFIX_FLAT, with a separator. */
static const char dir[] = "acct";

static const char statement[] = "SELECT path, CAST(value AS BLOB) FROM kv WHERE path GLOB "
				"'/[afp]*' AND length(CAST(value AS BLOB)) > 0";

struct survey {
	struct sim_groups *groups;
	unsigned values; /* bits of accounts, like the next one */
	unsigned marks;
	uint32_t read[SIM_ACCOUNTS_MAX];
};

static bool is_in_dir(const struct blx__key *key)
{
	return key->len > sizeof dir && memcmp(key->bytes, dir, sizeof dir) == 0;
}

unsigned sim_survey_accounts(const struct sim_groups *groups, enum sim_deal_kind kind)
{
	unsigned accounts = 0;
	unsigned i;

	for (i = 0; i < groups->books.accounts; i++) {
		accounts |= (unsigned)(kind != SIM_DEAL_LIST || is_in_dir(&groups->keys[i])) << i;
	}
	return accounts;
}

uint8_t sim_survey_encode(const struct sim_teller *teller, struct blx__buf *body)
{
	const struct sim_groups *groups = teller->groups;
	struct blx__list_spec spec = {.fresh.mode = BLX__FRESH_CONFIRMED,
		.flags = BLX__LIST_TREE,
		.key = (const uint8_t *)dir,
		.key_len = sizeof dir - 1};
	struct blx__buf keys;
	unsigned i;

	if (teller->kind == SIM_DEAL_CUT) {
		blx__query_put(body, &(struct blx__query){.fresh = spec.fresh,
					     .sql = statement,
					     .sql_len = strlen(statement)});
		return BLX__OP_SQL;
	}
	blx__buf_init(&keys);
	for (i = 0; teller->kind == SIM_DEAL_KEYS && i < groups->books.accounts; i++) {
		blx__put_bytes(&keys, groups->keys[i].bytes, groups->keys[i].len);
		blx__put_bytes(&keys, groups->marks[i].bytes, groups->marks[i].len);
		spec = (struct blx__list_spec){.fresh = spec.fresh,
			.flags = BLX__LIST_KEYS,
			.keys = keys.data,
			.keys_len = keys.len};
	}
	blx__list_spec_put(body, &spec);
	blx__buf_finish(&keys);
	return BLX__OP_LIST;
}

/* ---- answers ---- */

static bool is_key(const struct blx__key *a, const struct blx__key *b)
{
	return a->len == b->len && memcmp(a->bytes, b->bytes, a->len) == 0;
}

static void take(
	struct survey *survey, const struct blx__key *key, const uint8_t *value, size_t len)
{
	struct sim_groups *groups = survey->groups;
	unsigned i;

	for (i = 0; i < groups->books.accounts; i++) {
		unsigned *bits = is_key(key, &groups->keys[i])    ? &survey->values
				 : is_key(key, &groups->marks[i]) ? &survey->marks
								  : NULL;

		if (bits == NULL) {
			continue;
		}
		if ((*bits >> i & 1) != 0) {
			sim_fail(groups->cluster->world,
				"survey: a key of account %u is there twice", i);
		}
		*bits |= 1u << i;
		if (bits == &survey->values) {
			survey->read[i] = sim_tellers_deal_of(groups, i, value, len);
		}
	}
}

/* above: the length of the directory that the names lack. */
static bool take_list(
	struct survey *survey, struct blx__reader *reader, size_t above, bool *ret_more)
{
	struct blx__list_head head;
	struct blx__key key;

	if (blx__list_head_get(reader, &head) != 0) {
		return false;
	}
	memcpy(key.bytes, dir, above);
	for (; head.count > 0; head.count--) {
		struct blx__list_entry entry;

		if (blx__list_entry_get(reader, &entry) != 0 ||
			above + entry.name_len > sizeof key.bytes) {
			return false;
		}
		memcpy(key.bytes + above, entry.name, entry.name_len);
		key.len = above + entry.name_len;
		if (entry.has_value) {
			take(survey, &key, entry.value, entry.value_len);
		}
	}
	*ret_more = head.more;
	return true;
}

static bool take_rows(struct survey *survey, struct blx__reader *reader)
{
	struct blx__query_head head;

	if (blx__query_head_get(reader, &head) != 0) {
		return false;
	}
	for (; head.columns > 0; head.columns--) {
		size_t len;

		(void)blx__get_bytes(reader, reader->len, &len);
		(void)blx__get_u8(reader);
	}
	for (; head.rows > 0; head.rows--) {
		struct blx__query_value path;
		struct blx__query_value value;
		struct blx__key key;

		if (blx__query_value_get(reader, &path) != 0 ||
			blx__query_value_get(reader, &value) != 0 ||
			blx__path_parse((const char *)path.bytes, path.len, key.bytes, &key.len,
				NULL, NULL) != 0) {
			return false;
		}
		take(survey, &key, value.bytes, value.len);
	}
	return true;
}

void sim_survey_read(struct sim_groups *groups, const struct blx__tree *tree, uint32_t *ret_deals)
{
	unsigned i;

	for (i = 0; i < groups->books.accounts; i++) {
		const struct blx__key *key = &groups->keys[i];
		const struct blx__key *mark = &groups->marks[i];
		const struct blx__item *item = blx__tree_get(tree, key->bytes, key->len);

		ret_deals[i] = item != NULL ? sim_tellers_deal_of(groups, i, blx__item_value(item),
						      item->value_len)
					    : 0;
		if ((blx__tree_get(tree, mark->bytes, mark->len) != NULL) != ret_deals[i] % 2) {
			sim_fail(groups->cluster->world, "survey: an image has account %u torn", i);
		}
	}
}

void sim_survey_take_cut(struct sim_groups *groups, uint32_t deal, const struct blx__tree *tree)
{
	uint32_t read[SIM_ACCOUNTS_MAX] = {0};
	unsigned i;

	sim_survey_read(groups, tree, read);
	for (i = 0; i < groups->books.accounts; i++) {
		sim_books_glance(&groups->books, deal, i, read[i]);
	}
	memcpy(groups->books.deals[deal].read, read, sizeof read);
	sim_books_audit(&groups->books, deal);
}

bool sim_survey_take(struct sim_teller *teller, const struct blx__response *response)
{
	struct blx__reader reader = blx__reader_of(response->body, response->body_len);
	struct sim_groups *groups = teller->groups;
	struct survey survey = {.groups = groups};
	bool is_cut = teller->kind == SIM_DEAL_CUT;
	bool more = false;
	unsigned i;

	/* A statement that finds nothing has no rows, and no error. */
	if (is_cut && response->code != 0) {
		return false;
	}
	if (response->code == 0 &&
		!(is_cut ? take_rows(&survey, &reader)
			 : take_list(&survey, &reader,
				   teller->kind == SIM_DEAL_LIST ? sizeof dir : 0, &more))) {
		return false;
	}
	for (i = 0; i < groups->books.accounts; i++) {
		if (((more ? survey.values : teller->gets) >> i & 1) == 0) {
			continue;
		}
		sim_tell(groups->cluster->world, NULL, "deal %u reads account %u from deal %u",
			teller->deal, i, survey.read[i]);
		if (!more && (survey.marks >> i & 1) != survey.read[i] % 2) {
			sim_fail(groups->cluster->world, "survey: deal %u sees account %u torn",
				teller->deal, i);
		}
		sim_books_glance(&groups->books, teller->deal, i, survey.read[i]);
	}
	groups->counters[is_cut ? SIM_COUNT_CUTS : SIM_COUNT_LISTS]++;
	if (is_cut) {
		memcpy(groups->books.deals[teller->deal].read, survey.read, sizeof survey.read);
		sim_books_audit(&groups->books, teller->deal);
	}
	return true;
}
