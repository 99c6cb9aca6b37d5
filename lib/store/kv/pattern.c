/* SPDX-License-Identifier: Apache-2.0 */
#include "store/kv/pattern.h"

#include "core/base/assert.h"

#include <string.h>

#define ESCAPE      1
#define ESCAPED_MAX 2 /* the greatest byte that may follow ESCAPE in a key */

/* Up to this length use memmem(), which may compare the text at each place of a key. */
#define SHORT_TEXT 16

/* Steps to compare two components, besides their lengths. */
#define COMPONENT_STEPS 8

/* A range of bytes in a key or pattern. */
struct run {
	const uint8_t *at;
	const uint8_t *end;
};

static bool is_star(const struct run *run, uint8_t kind)
{
	return run->end - run->at >= 2 && run->at[0] == ESCAPE && run->at[1] == kind;
}

int blx__pattern_parse(
	const char *text, size_t len, struct blx__pattern *ret_pattern, blx_error *error)
{
	struct run run;
	int rv = blx__path_parse_pattern(text, len, ret_pattern->key, &ret_pattern->key_len, error);

	if (rv != 0) {
		return rv;
	}
	run = (struct run){ret_pattern->key, ret_pattern->key + ret_pattern->key_len};
	while (run.at < run.end && !is_star(&run, BLX__KEY_ANY_BYTES) &&
		!is_star(&run, BLX__KEY_ANY_DEPTH)) {
		run.at += *run.at == ESCAPE ? 2 : 1;
	}
	INVARIANT(run.at <= run.end); /* no escape is cut off */
	ret_pattern->fixed_len = (size_t)(run.at - ret_pattern->key);
	return 0;
}

static struct run component_of(const struct run *run)
{
	const uint8_t *end = run->at < run->end ? memchr(run->at, BLX__KEY_SEPARATOR,
							  (size_t)(run->end - run->at))
						: NULL;

	return (struct run){run->at, end != NULL ? end : run->end};
}

/* Moves past the component and its separator. Returns false if it was the last. */
static bool step_over(struct run *run, const struct run *component)
{
	bool more = component->end < run->end;

	PRE(component->end <= run->end);

	run->at = more ? component->end + 1 : run->end;
	return more;
}

/* ---- one component --------------------------------------------------------------- */

/* Marks where the bytes of a component start. An escaped byte takes two bytes in the key. */
struct starts {
	const uint8_t *at; /* start of the component; NULL: not marked yet */
	bool is[BLX__KEY_LEN_MAX];
};

/* Runs only once per component, however many texts are searched in it. */
static void mark_starts(const struct run *key, struct starts *starts)
{
	size_t len = (size_t)(key->end - key->at);
	size_t i = 0;

	if (starts->at != NULL) {
		return;
	}
	INVARIANT(len <= sizeof starts->is);
	starts->at = key->at;
	memset(starts->is, 0, len);
	while (i < len) {
		starts->is[i] = true;
		i += key->at[i] == ESCAPE ? 2 : 1;
	}
}

/* Computes, for each place, the length of the longest beginning of the text that also ends
 * there (Knuth, Morris and Pratt). */
static void borders_of(const struct run *text, uint16_t borders[BLX__PATTERN_LEN_MAX])
{
	size_t len = (size_t)(text->end - text->at);
	uint16_t border = 0;
	size_t i;

	borders[0] = 0;
	for (i = 1; i < len; i++) {
		while (border > 0 && text->at[i] != text->at[border]) {
			border = borders[border - 1];
		}
		border += text->at[i] == text->at[border];
		borders[i] = border;
	}
}

/* Returns the first match of the text in the key that does not start in the second half of
 * an escaped byte; NULL: none. The work is proportional to the length of the text and of the
 * skipped bytes. */
static const uint8_t *find_whole(
	const struct run *text, const struct run *key, struct starts *starts)
{
	uint16_t borders[BLX__PATTERN_LEN_MAX];
	size_t text_len = (size_t)(text->end - text->at);
	size_t key_len = (size_t)(key->end - key->at);
	uint16_t same = 0;
	size_t i;

	PRE(text_len > 0);
	PRE(text_len <= BLX__PATTERN_LEN_MAX);

	borders_of(text, borders);
	mark_starts(key, starts);
	for (i = 0; i < key_len; i++) {
		while (same > 0 && (same == text_len || key->at[i] != text->at[same])) {
			same = borders[same - 1];
		}
		same += key->at[i] == text->at[same];
		if (same == text_len) {
			const uint8_t *found = key->at + (i + 1 - text_len);

			if (starts->is[found - starts->at]) {
				return found;
			}
		}
	}
	return NULL;
}

static const uint8_t *find(const struct run *text, const struct run *key, struct starts *starts)
{
	size_t text_len = (size_t)(text->end - text->at);
	size_t key_len = (size_t)(key->end - key->at);

	PRE(text_len > 0);

	if (text_len > key_len) {
		return NULL;
	}
	/* A text that starts with a greater byte cannot match at the second half of an escaped
	 * byte. */
	return text->at[0] > ESCAPED_MAX && text_len <= SHORT_TEXT
		       ? memmem(key->at, key_len, text->at, text_len)
		       : find_whole(text, key, starts);
}

/* Returns the pattern up to its next star. */
static struct run text_of(const struct run *pattern)
{
	struct run rest = *pattern;

	while (rest.at < rest.end && !is_star(&rest, BLX__KEY_ANY_BYTES)) {
		rest.at += *rest.at == ESCAPE ? 2 : 1;
	}
	POST(rest.at <= rest.end); /* no escape is cut off */
	return (struct run){pattern->at, rest.at};
}

struct blx__pattern_part blx__pattern_part_of(const uint8_t *component, size_t len)
{
	struct run rest = {component, component + len};
	struct run first = text_of(&rest);
	struct run last = first;

	if (is_star(&rest, BLX__KEY_ANY_DEPTH)) {
		return (struct blx__pattern_part){.kind = BLX__PART_ANY_DEPTH};
	}
	if (first.end == rest.end) {
		return (struct blx__pattern_part){.kind = BLX__PART_LITERAL};
	}
	while (last.end < rest.end) {
		rest.at = last.end + 2;
		last = text_of(&rest);
	}
	return (struct blx__pattern_part){.kind = BLX__PART_STARRED,
		.begin = (uint16_t)(first.end - first.at),
		.end = (uint16_t)(last.end - last.at)};
}

static bool take_begin(const struct run *text, struct run *key)
{
	size_t len = (size_t)(text->end - text->at);

	if ((size_t)(key->end - key->at) < len || memcmp(key->at, text->at, len) != 0) {
		return false;
	}
	key->at += len;
	return true;
}

/* Checks whether the key ends with the text. The match must not start in the second half of
 * an escaped byte. */
static bool take_end(const struct run *text, const struct run *key)
{
	size_t len = (size_t)(text->end - text->at);
	const uint8_t *at = key->end - len;
	const uint8_t *before = at;

	if ((size_t)(key->end - key->at) < len || memcmp(at, text->at, len) != 0) {
		return false;
	}
	while (before > key->at && before[-1] == ESCAPE) {
		before--;
	}
	return (at - before) % 2 == 0;
}

/* Matches a component against one that may contain stars. Each text between two stars is
 * matched at its first occurrence, because that leaves the longest rest. */
static bool component_matches(struct run pattern, struct run key, uint64_t *steps)
{
	struct run text = text_of(&pattern);
	struct starts starts;

	*steps += COMPONENT_STEPS + (uint64_t)(text.end - text.at);
	if (!take_begin(&text, &key)) {
		return false;
	}
	pattern.at = text.end;
	if (pattern.at == pattern.end) {
		return key.at == key.end;
	}
	*steps += (uint64_t)(pattern.end - pattern.at) + (uint64_t)(key.end - key.at);
	starts.at = NULL;
	for (;;) {
		const uint8_t *found;

		INVARIANT(is_star(&pattern, BLX__KEY_ANY_BYTES));
		pattern.at += 2;
		text = text_of(&pattern);
		if (text.end == pattern.end) {
			return take_end(&text, &key);
		}
		found = text.at < text.end ? find(&text, &key, &starts) : key.at;
		if (found == NULL) {
			return false;
		}
		key.at = found + (text.end - text.at);
		pattern.at = text.end;
	}
}

/* ---- whole paths --------------------------------------------------------------------- */

/* A quick check first, because most keys already differ in the fixed beginning. */
static bool begins_alike(const struct blx__pattern *pattern, const uint8_t *key, size_t key_len)
{
	size_t len = pattern->fixed_len;

	if (len > 0 && pattern->key[len - 1] == BLX__KEY_SEPARATOR) {
		len--;
	}
	return key_len >= len && memcmp(key, pattern->key, len) == 0;
}

/* After a mismatch the last "**" takes one more component of the key. Each component is
 * compared with each component of the pattern at most once, and both have at most
 * BLX_PATH_DEPTH_MAX. */
bool blx__pattern_matches_in(
	const struct blx__pattern *pattern, const uint8_t *key, size_t key_len, uint64_t *steps)
{
	struct run left = {pattern->key, pattern->key + pattern->key_len};
	struct run todo = {key, key + key_len};
	struct run star_left = {NULL, NULL};
	struct run star_todo = {NULL, NULL};
	bool has_left = pattern->key_len > 0;
	bool has_todo = key_len > 0;
	bool star_has_left = false;
	bool star_has_todo = false;

	if (!begins_alike(pattern, key, key_len)) {
		return false;
	}
	while (has_todo) {
		struct run part = component_of(&left);
		struct run name = component_of(&todo);

		if (has_left && is_star(&part, BLX__KEY_ANY_DEPTH)) {
			has_left = step_over(&left, &part);
			star_left = left;
			star_has_left = has_left;
			star_todo = todo;
			star_has_todo = true;
		} else if (has_left && component_matches(part, name, steps)) {
			has_left = step_over(&left, &part);
			has_todo = step_over(&todo, &name);
		} else if (star_has_todo) {
			name = component_of(&star_todo);
			star_has_todo = step_over(&star_todo, &name);
			left = star_left;
			has_left = star_has_left;
			todo = star_todo;
			has_todo = star_has_todo;
		} else {
			return false;
		}
	}
	while (has_left) {
		struct run part = component_of(&left);

		if (!is_star(&part, BLX__KEY_ANY_DEPTH)) {
			return false;
		}
		has_left = step_over(&left, &part);
	}
	return true;
}

/* ---- a key and all below it ----------------------------------------------------------- */

bool blx__pattern_dir(const struct blx__pattern *pattern, size_t *ret_len)
{
	bool has_star = pattern->fixed_len < pattern->key_len;
	size_t len = pattern->fixed_len;

	PRE(pattern->fixed_len <= pattern->key_len);

	while (has_star && len > 0 && pattern->key[len - 1] != BLX__KEY_SEPARATOR) {
		len--;
	}
	*ret_len = has_star && len > 0 ? len - 1 : len;
	POST(*ret_len <= pattern->fixed_len);
	return has_star;
}

/* The components of a pattern, and where a match of a key can be: bit i is set if the components
 * before i match the key so far. Bit count: all of them do. */
struct places {
	struct run parts[BLX_PATH_DEPTH_MAX];
	unsigned count;
	uint64_t set;
};

_Static_assert(BLX_PATH_DEPTH_MAX < 64, "a place for each component, and one behind the last");

/* A "**" also matches nothing. */
static void skip_depth(struct places *places)
{
	unsigned i;

	for (i = 0; i < places->count; i++) {
		if ((places->set >> i & 1) != 0 && is_star(&places->parts[i], BLX__KEY_ANY_DEPTH)) {
			places->set |= UINT64_C(1) << (i + 1);
		}
	}
	POST(places->set >> places->count <= 1); /* no place behind the last one */
}

static void places_begin(const struct blx__pattern *pattern, struct places *places)
{
	struct run left = {pattern->key, pattern->key + pattern->key_len};
	bool more = pattern->key_len > 0;

	places->count = 0;
	places->set = 1;
	while (more) {
		INVARIANT(places->count < BLX_PATH_DEPTH_MAX);
		places->parts[places->count] = component_of(&left);
		more = step_over(&left, &places->parts[places->count]);
		places->count++;
	}
	skip_depth(places);
}

static void take_component(struct places *places, struct run name)
{
	uint64_t next = 0;
	uint64_t steps = 0;
	unsigned i;

	for (i = 0; i < places->count; i++) {
		if ((places->set >> i & 1) == 0) {
			continue;
		}
		if (is_star(&places->parts[i], BLX__KEY_ANY_DEPTH)) {
			next |= UINT64_C(1) << i;
		} else if (component_matches(places->parts[i], name, &steps)) {
			next |= UINT64_C(1) << (i + 1);
		}
	}
	places->set = next;
	skip_depth(places);
}

static void places_of(const struct blx__pattern *pattern, const uint8_t *key, size_t key_len,
	struct places *ret_places)
{
	struct run todo = {key, key + key_len};
	bool more = key_len > 0;

	places_begin(pattern, ret_places);
	while (more && ret_places->set != 0) {
		struct run name = component_of(&todo);

		take_component(ret_places, name);
		more = step_over(&todo, &name);
	}
}

bool blx__pattern_covers(const struct blx__pattern *pattern, const uint8_t *key, size_t key_len)
{
	struct places places;

	places_of(pattern, key, key_len, &places);
	return places.count > 0 && (places.set >> (places.count - 1) & 1) != 0 &&
	       is_star(&places.parts[places.count - 1], BLX__KEY_ANY_DEPTH);
}

bool blx__pattern_reaches(const struct blx__pattern *pattern, const uint8_t *key, size_t key_len)
{
	struct places places;

	places_of(pattern, key, key_len, &places);
	return places.set != 0;
}
