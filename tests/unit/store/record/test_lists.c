/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/mem.h"
#include "support/quoted.h"
#include "support/seeded.h"
#include "support/test.h"

#include <blixard/parse.h>
#include <jansson.h>
#include <stdbool.h>
#include <string.h>

#define TEXT_SIZE 1024

typedef int (*parser)(const char *text, char **ret_json, blx_error *error);

static const char *const blanks[] = {"", "", " ", " \t"};
static const char *const words[] = {"a", "n1", "eu/a", "in", "x.y-z_0", "gr\xc3\xbcn"};

/* Returns the JSON with ' for ", or the message. */
static const char *result(parser parse, const char *text)
{
	static char out[TEXT_SIZE];
	blx_error error = BLX_ERROR_INIT;
	char *json = NULL;

	(void)snprintf(
		out, sizeof out, "%s", parse(text, &json, &error) == 0 ? json : error.message);
	swap_quotes(out, '"', '\'');
	blx__free(json);
	return out;
}

static void add(char text[TEXT_SIZE], struct blx__rng *rng, const char *token)
{
	size_t len = strlen(text);

	(void)snprintf(text + len, TEXT_SIZE - len, "%s%s", token, SEEDED_PICK(rng, blanks));
}

/* Frees wanted. */
static void agree(parser parse, const char *text, json_t *wanted)
{
	blx_error error = BLX_ERROR_INIT;
	char *json = NULL;
	json_t *got;

	cr_assert_eq(parse(text, &json, &error), 0, "%s", error.message);
	got = json_loads(json, 0, NULL);
	cr_assert(json_equal(got, wanted), "%s gives %s", text, json);
	json_decref(got);
	json_decref(wanted);
	blx__free(json);
}

Test(lists, a_list_has_commas_or_blanks)
{
	static const char *const cases[][2] = {{"", "[]"}, {"n1, n2 n3,", "['n1','n2','n3']"},
		{"[a, 'b c']", "['a','b c']"}, {"\" n2\"", "[' n2']"}, {"[\"a\\u0062\"]", "['ab']"},
		{"[1, 2]", "['1','2']"}, {"[]", "[]"}, {"a,,b", "'a,,b': an item is empty"},
		{",a", "',a': an item is empty"}, {"[\"\"]", "'['']': an item is empty"},
		{"'a", "''a': a quote is not closed"}, {"[a", "'[a': the bracket is not closed"},
		{"a,\xff", "'\xff': is not UTF-8"}};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		cr_assert_str_eq(result(blx_parse_list, cases[i][0]), cases[i][1]);
	}
}

Test(lists, every_way_to_write_a_list_gives_its_items)
{
	static const char *const separators[] = {",", " ", ", ", "\n"};
	struct blx__rng rng = seeded_rng();

	for (int i = 0; i < 3000; i++) {
		json_t *wanted = json_array();
		char text[TEXT_SIZE] = "";
		char *printed;

		add(text, &rng, i % 2 == 0 ? "[" : "");
		for (int k = 0; k < i % 7; k++) {
			const char *word = SEEDED_PICK(&rng, words);

			add(text, &rng, k > 0 ? SEEDED_PICK(&rng, separators) : "");
			add(text, &rng, word);
			(void)json_array_append_new(wanted, json_string(word));
		}
		add(text, &rng, i % 2 == 0 ? "]" : "");
		printed = json_dumps(wanted, JSON_ENSURE_ASCII);
		agree(blx_parse_list, printed, json_incref(wanted));
		agree(blx_parse_list, text, wanted);
		free(printed);
	}
}

Test(lists, a_single_equals_sign_takes_further_values)
{
	static const char *const cases[][2] = {
		{"disk=ssd, nvme", "[{'kind':'label-in','key':'disk','values':['ssd','nvme']}]"},
		{"os = Debian 12", "[{'kind':'label-in','key':'os','values':['Debian 12']}]"},
		{"cpu=Xeon(R)", "[{'kind':'label-in','key':'cpu','values':['Xeon(R)']}]"},
		{"a=b=c", "[{'kind':'label-in','key':'a','values':['b=c']}]"},
		{"a==b,gpu", "[{'kind':'label-in','key':'a','values':['b']},{'kind':'label-exists',"
			     "'key':'gpu'}]"}};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		cr_assert_str_eq(result(blx_parse_selector, cases[i][0]), cases[i][1]);
	}
}

Test(lists, an_ambiguous_selector_is_refused_with_its_cause)
{
	static const char *const cases[][2] = {{"=a", "key is missing"}, {"a=", "value is missing"},
		{"a=b,,c", "value is missing"}, {"a in ()", "value is missing"},
		{"!", "key is missing"}, {"a in (b", "not closed"}, {"a in b", "unknown operator"},
		{"a>=1", "unknown operator"}, {"a>1", "unknown operator"},
		{"a===b", "unknown operator"}, {"a=~b", "unknown operator"},
		{"!a=b", "unknown operator"}, {"a=b c=d", "comma is missing"},
		{"a in (b) c", "comma is missing"}, {"a='b", "not closed"}};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		const char *got = result(blx_parse_selector, cases[i][0]);

		cr_assert_not_null(strstr(got, cases[i][1]), "%s", got);
	}
}

/* Appends a term in the grammar of Kubernetes, and returns its constraint. */
static json_t *add_term(char text[TEXT_SIZE], struct blx__rng *rng, size_t form)
{
	static const char *const forms[][2] = {{"", "label-exists"}, {"!", "label-absent"},
		{"=", "label-in"}, {"==", "label-in"}, {"!=", "label-not-in"}, {" in", "label-in"},
		{" notin", "label-not-in"}};
	const char *key = SEEDED_PICK(rng, words);
	json_t *term = json_pack("{s:s, s:s}", "kind", forms[form][1], "key", key);
	bool is_set = forms[form][0][0] == ' ';
	uint64_t count = is_set ? 1 + blx__rng_below(rng, 3) : 1;

	add(text, rng, form < 2 ? forms[form][0] : key);
	add(text, rng, form < 2 ? key : forms[form][0]);
	if (form < 2) {
		return term;
	}
	(void)json_object_set_new(term, "values", json_array());
	for (uint64_t k = 0; k < count; k++) {
		const char *value = SEEDED_PICK(rng, words);

		add(text, rng, k > 0 ? "," : is_set ? "(" : "");
		add(text, rng, value);
		(void)json_array_append_new(json_object_get(term, "values"), json_string(value));
	}
	add(text, rng, is_set ? ")" : "");
	return term;
}

Test(lists, a_selector_of_kubernetes_gives_its_terms)
{
	struct blx__rng rng = seeded_rng();

	for (int i = 0; i < 5000; i++) {
		json_t *wanted = json_array();
		char text[TEXT_SIZE] = "";
		size_t form = 0;

		for (int k = 0; k < i % 5; k++) {
			size_t first = form == 2; /* a plain word would be a further value */

			form = first + (size_t)blx__rng_below(&rng, 7 - first);
			add(text, &rng, k > 0 ? "," : "");
			(void)json_array_append_new(wanted, add_term(text, &rng, form));
		}
		agree(blx_parse_selector, text, wanted);
	}
}
