/* SPDX-License-Identifier: Apache-2.0 */
#include "text.h"

#include "support/test.h"

#include <stdlib.h>

static const char fields[] =
	"{\"name\": \"web\", \"empty\": \"\", \"none\": null, \"zero\": 0, \"count\": 1500,"
	" \"part\": 7.25, \"yes\": true, \"no\": false, \"names\": [\"a\", \"b\"], \"nobody\": [],"
	" \"runs\": [{\"state\": \"Lost\"}, {\"state\": \"Running\"}], \"raw\": \"a\\u001b[\\n\"}";

static void expect(const char *template, const char *expected)
{
	json_t *root = json_loads(fields, 0, NULL);
	char *text = out_filled(root, template);

	cr_assert_not_null(root);
	cr_assert_str_eq(text, expected, "%s gives \"%s\"", template, text);
	free(text);
	json_decref(root);
}

Test(template, a_field_prints_as_its_value_and_an_absent_one_as_nothing)
{
	expect("{name} {count} {zero} {yes} {no} {names}", "web 1500 0 yes no a,b");
	expect("<{none}{absent}{absent.deeper}{names.2}{nobody.-1}>", "<>");
	expect("{runs.0.state} {runs.-1.state}", "Lost Running");
	expect("{absent:f0} {count:f0} {part:f0}", "0 1500 7");
}

Test(template, a_form_changes_how_a_field_prints)
{
	expect("{names:list}; {names:count}; {names:json}", "a, b; 2; [\"a\",\"b\"]");
	expect("{name:json}{none:json} {no:json}", "web false");
	expect("{count:ms2} {count:s} {part:f2}", "1.50 2 7.25");
	expect("{count:utc}", "1970-01-01T00:00:01.500Z");
}

Test(template, a_template_has_no_conditions)
{
	expect("[{empty}|{name}] {zero}", "[|web] 0");
}

Test(template, a_value_is_escaped_and_is_no_template)
{
	expect("{raw}\n", "a\\x1b[\\x0a\n");
}

Test(template, a_word_is_among_others_only_as_a_whole)
{
	cr_assert(is_among("svc", "svc vm") && is_among("vm", "svc vm"));
	cr_assert(!is_among("sv", "svc vm") && !is_among("svc vm", "svc vm"));
	cr_assert(!is_among("", "svc vm"));
}
