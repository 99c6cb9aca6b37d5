/* SPDX-License-Identifier: Apache-2.0 */
/* A file of "apply", in YAML or JSON. */
#include "targets.h"

#include <blixard/apply.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

/* Returns the changes that the file makes to an empty cluster; NULL: it is refused. */
static json_t *changes_of(blx_apply *apply)
{
	json_t *result = blx_apply_check(apply, NULL) == 0
				 ? json_loads(blx_apply_result(apply), 0, NULL)
				 : NULL;
	json_t *changes = json_incref(json_object_get(result, "changes"));

	json_decref(result);
	return changes;
}

/* What is printed is a valid file itself, and means the same. */
static void check_printed(blx_apply *apply, int format, const json_t *changes)
{
	const char *text = NULL;
	blx_apply *again = NULL;
	json_t *same = NULL;
	int rv = blx_apply_format(apply, format, &text, NULL);

	if (rv == 0 && blx_apply_create(text, strlen(text), &again, NULL) == 0) {
		same = changes_of(again);
	}
	FUZZ_HOLDS(rv == BLX_ENOSYS || json_equal(changes, same));
	json_decref(same);
	blx_apply_free(again);
}

/* Each refusal has an error, and names the line. */
static void check_refused(blx_apply *apply)
{
	json_t *problems = json_loads(blx_apply_problems(apply), 0, NULL);
	bool has_line = false;

	for (size_t i = 0; i < json_array_size(problems); i++) {
		const json_t *problem = json_array_get(problems, i);
		const char *message = json_string_value(json_object_get(problem, "message"));

		has_line |= strcmp(json_string_value(json_object_get(problem, "severity")),
				    "error") == 0 &&
			    (json_is_integer(json_object_get(problem, "line")) ||
				    strncmp(message, "f:", 2) == 0);
	}
	FUZZ_HOLDS(has_line);
	json_decref(problems);
}

/* libblixard-ops leaves jansson with the C library's allocator. */
static void run(const uint8_t *data, size_t len)
{
	blx_apply *apply = NULL;
	json_malloc_t allocate;
	json_free_t release;

	json_get_alloc_funcs(&allocate, &release);
	json_set_alloc_funcs(malloc, free);
	if (blx_apply_create("{}", 2, &apply, NULL) == 0) {
		int rv = blx_apply_add_text(apply, "f", data, len, NULL);
		json_t *changes = changes_of(apply);

		FUZZ_ALWAYS(rv == 0 || changes == NULL);
		if (changes != NULL) {
			check_printed(apply, BLX_APPLY_JSON, changes);
			check_printed(apply, BLX_APPLY_YAML, changes);
		} else {
			check_refused(apply);
		}
		json_decref(changes);
	}
	blx_apply_free(apply);
	json_set_alloc_funcs(allocate, release);
}

static void seed(void)
{
	static const char *const texts[][2] = {
		{"json", "// "
			 "c\n{\"$schema\":\"s\",\"settings\":{\"quota.keys\":5,\"a\":null,\"b\":"
			 "\"\\u00e9\"},"
			 "/* c "
			 "*/\"services\":{\"web\":{\"wanted\":\"Running\",\"command\":[\"/bin/"
			 "true\",],"
			 "\"cpu\":0.5,\"shared\":true,\"constraints\":[]},}}\n---\n{\"vms\":{"
			 "\"guest\":{"
			 "\"disks\":[{\"path\":\"/"
			 "d\"}],\"home\":\"n\",\"networks\":[{\"vlan\":7}]}}}"},
		{"yaml", "x-a: &a {cpu: 2, memory: 1GiB}\nx-b: &b\n  stop_timeout: 30s\nservices:\n"
			 "  no:\n    <<: [*a, *b]\n    wanted: running\n    command:\n    - "
			 "/bin/sh -c\n"
			 "    - |\n      true\n    constraints:\n    - {kind: node, values: 'a, "
			 "b'}\n"
			 "    - {kind: node, values: ['a b']}\n  unit:\n  one: {command: /a, "
			 "group: ~}\n"
			 "---\nsettings:\n  leader.prefer: [a, b]\n  host.lease: !!str 8s\nvms:\n"
			 "  v: {priority: 010, networks: [mac: 02:00:5E:00:00:01]}\n---\nvms:\n"},
		{"fields",
			"servces: 1\nx: 1\nvms: []\nservices:\n  a: 1\n  a: 2\n  .b:\n  c:\n    "
			"cpu: [1]\n"
			"    memroy: 1\n    state: x\n    owner: x\n    image: x\n    wanted: x\n"
			"    command: a b\n    memory: x\n    group: |\n      x\n    constraints: "
			"[1]\n"
			"  d: {command: [[]], constraints: {}}\n  e: {unit: a b}\n  f: null\n"
			"  g: {constraints: [{key: "
			"xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx}]}\n"},
		{"settings",
			"settings: {version: 1, a: {b: 1}, b: [1], host.lease: x, host_lease: 1}\n"
			"services: {a: {}}\nvms: {a: {}}\n---\napiVersion: v1\n---\n[]\n"},
		{"files", "files:\n  /:files/a/%2e%41: {content: 1}\n  b%FF: {base64: AP8A /w==}\n"
			  "  c: |\n    x\n     y\nservices:\n  a: {on: n1, files: {f: /:files/c}}\n"
			  "  b: {on: [n1, n2], constraints: [{kind: capability, values: [k]}]}\n"
			  "  c: {on: ~}\n"},
		{"contents", "files: {a: {path: b}, b: c, c: ~, d: {x: y}, e: {content: []}, f: "
			     "{base64: A},\n"
			     "  .g: {}, h/: {}, i: {content: a\n b}}\n"
			     "services: {a: {on: []}, b: {on: [a b]}, c: {true: n}}\n"},
		{"tab", "services:\n\ta: 1"}, {"colon", "a: b: c"}, {"at", "a: @"},
		{"indent", "a:\n  b: 1\n c: 2"}, {"latin", "a: b\nc: \xe9t\n"}, {"alias", "a: *b"},
		{"tag", "a: !x [b]"}, {"bang", "a: ! b"}, {"nul", "a: \"\\0\""},
		{"template", "a: {{ b }}"}, {"merge", "<<: 1"}, {"slashes", "// c\na: 1"},
		{"deep-yaml", "a: [[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[["},
		{"deep-json", "[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[["}, {"hcl", "\njob \"a\" {"},
		{"toml", "[a]"}, {"assignment", "a = 1"}, {"xml", "<a>"}, {"blank", " "},
		{"comments", "# a"}, {"comment", "{\"a\": /*"}, {"word", "{\"a\": b}"},
		{"quote", "{\"a\": \"b"}, {"escape", "{\"a\": \"\\x\"}"},
		{"bytes", "{\"a\": \"\xff\"}"}, {"comma", "{\"a\": 1 2}"}, {"key", "{\"a\" 1}"},
		{"rest", "{} x"}, {"end", "{\"a\":1,"}};

	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		fuzz_seed(texts[i][0], texts[i][1], strlen(texts[i][1]));
	}
}

const struct fuzz_target fuzz_applyfile = {
	.name = "applyfile", .run = run, .seed = seed, .len_max = 2048};
