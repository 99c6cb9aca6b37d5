/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/base/pager.h"

#include "ops/base/timeout.h"

#include <string.h>

static bool turn_page(struct pager *pager, blx_error *error)
{
	blx_list *last = pager->page; /* it has opts.after */

	if (last != NULL && !blx_list_more(last)) {
		return false;
	}
	if (pager->deadline_ms != 0) {
		pager->opts.timeout_ms = blx__timeout_left(pager->deadline_ms);
	}
	pager->page = NULL;
	pager->next = 0;
	pager->code =
		blx_list_children(pager->client, pager->dir, &pager->opts, &pager->page, error);
	blx_list_free(last);
	return pager->code == 0 && blx_list_count(pager->page) > 0;
}

bool blx__pager_next(struct pager *pager, blx_error *error)
{
	pager->entry.size = sizeof pager->entry;
	while (pager->next < blx_list_count(pager->page) || turn_page(pager, error)) {
		(void)blx_list_at(pager->page, pager->next++, &pager->entry);
		pager->opts.after = pager->entry.name;
		if ((pager->opts.flags & BLX_LIST_NO_VALUES) != 0 ? pager->entry.has_value != 0
								  : pager->entry.value != NULL) {
			return true;
		}
	}
	return false;
}

/* JSON can spell a word differently only with a backslash. */
bool blx__entry_may_have(const blx_list_entry *entry, const char *word)
{
	return memmem(entry->value, entry->value_len, word, strlen(word)) != NULL ||
	       memchr(entry->value, '\\', entry->value_len) != NULL;
}

bool blx__entry_has_field(const blx_list_entry *entry, const char *start)
{
	const char *json = entry->value;
	const char *found = memmem(json, entry->value_len, start, strlen(start));
	bool is_in_string = false;
	int depth = 0;

	for (; found != NULL && json < found; json++) {
		if (*json == '"') {
			is_in_string = !is_in_string;
		} else if (is_in_string) {
			json += *json == '\\';
		} else {
			depth += (*json == '{') - (*json == '}');
		}
	}
	return found != NULL && !is_in_string && depth == 1;
}

int blx__pager_finish(struct pager *pager, int code)
{
	blx_list_free(pager->page);
	pager->page = NULL;
	return pager->code != 0 ? pager->code : code;
}
