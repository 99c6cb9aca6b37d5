/* SPDX-License-Identifier: Apache-2.0 */
#include "runner.h"

#include "files.h"

#include "core/base/mem.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Removes the quotes of the shell word at *at, in place, and moves *at behind it. Returns its
 * length. Variables stay as they are. */
static size_t unquote_word(char **at)
{
	char *from = *at;
	char *to = *at;
	char quote = 0;
	size_t len;

	for (; *from != 0 && (quote != 0 || strchr(" \t\n", *from) == NULL); from++) {
		if (*from == quote || (quote == 0 && (*from == '\'' || *from == '"'))) {
			quote = quote == 0 ? *from : 0;
		} else if (*from == '\\' && quote != '\'' && from[1] != 0) {
			*to = *++from;
			to += *from != '\n';
		} else {
			*to++ = *from;
		}
	}
	len = (size_t)(to - *at);
	*at = from;
	return len;
}

static char *last_exec(char *script)
{
	char *found = NULL;

	for (char *line = script; line != NULL; line = strchr(line, '\n')) {
		line += strspn(line, " \t\n");
		if (strncmp(line, "exec ", 5) == 0) {
			found = line;
		}
	}
	return found;
}

static json_t *words_of(char *script)
{
	json_t *words = json_array();
	char *at = last_exec(script);

	while (at != NULL && *at != 0 && *at != '\n') {
		const char *word = at;
		size_t len = unquote_word(&at);

		if (len > 0) { /* a word that is not UTF-8 is left out */
			(void)json_array_append_new(words, json_stringn(word, len));
		}
		at += strspn(at, " \t");
	}
	return words;
}

static const char *word_at(const struct runner *runner, size_t i)
{
	const char *word = json_string_value(json_array_get(runner->words, i));

	return word != NULL ? word : "";
}

const char *runner_option(const struct runner *runner, const char *option)
{
	for (size_t i = 0; i < json_array_size(runner->words); i++) {
		if (strcmp(word_at(runner, i), option) == 0) {
			return word_at(runner, i + 1);
		}
	}
	return "";
}

bool runner_mentions(const struct runner *runner, const char *text)
{
	for (size_t i = 0; i < json_array_size(runner->words); i++) {
		if (strstr(word_at(runner, i), text) != NULL) {
			return true;
		}
	}
	return false;
}

/* microvm.nix writes the script for every QEMU, also without the device. */
bool runner_has_balloon(const struct runner *runner)
{
	return file_exists(runner->link, "bin/microvm-balloon") &&
	       (runner->qmp[0] == 0 || runner_mentions(runner, "virtio-balloon"));
}

/* Older runners have no file that names the hypervisor. */
static void find_hypervisor(struct runner *runner)
{
	BLX__CLEANUP_FREE char *text = file_read(runner->link, "share/microvm/hypervisor");

	if (text != NULL) {
		(void)sscanf(text, "%31[a-z0-9-]", runner->hypervisor);
	} else if (runner_mentions(runner, "qemu-system-")) {
		(void)strcpy(runner->hypervisor, "qemu");
	}
	if (strcmp(runner->hypervisor, "qemu") == 0) {
		(void)sscanf(runner_option(runner, "-qmp"), "unix:%107[^,]", runner->qmp);
	}
}

static bool find_hash(struct runner *runner)
{
	char target[PATH_MAX];
	ssize_t len = readlink(runner->link, target, sizeof target - 1);

	while (len > 0 && target[len - 1] == '/') {
		len--;
	}
	if (len <= 0) {
		return false;
	}
	target[len] = 0;
	(void)snprintf(runner->hash, sizeof runner->hash, "%s", base_name(target));
	return true;
}

int runner_read(struct vm *vm, const char *link, struct runner *runner)
{
	BLX__CLEANUP_FREE char *script = file_read(link, "bin/microvm-run");

	*runner = (struct runner){.link = link};
	if (script == NULL || !find_hash(runner)) {
		return request_fail(vm->request, BLX_ENOENT,
			"read %s/%s: not a link to a runner; see \"blixard vm create\" and "
			"\"vm import-runner\"",
			vm->dir, link);
	}
	runner->calls_incoming = strstr(script, "blixard-incoming") != NULL;
	runner->words = words_of(script);
	if (runner->words == NULL) {
		return BLX_ENOMEM;
	}
	find_hypervisor(runner);
	return 0;
}

int runner_read_running(struct vm *vm, struct runner *runner)
{
	return runner_read(vm, file_exists("booted", "bin") ? "booted" : "current", runner);
}

void runner_finish(struct runner *runner)
{
	json_decref(runner->words);
	runner->words = NULL;
}

/* Returns the value of a key in "a=1,b=2", up to the end of all options, or NULL. */
static const char *value_of(const char *options, const char *key)
{
	for (const char *at = options; at != NULL; at = strchr(at, ',')) {
		at += *at == ',';
		if (strncmp(at, key, strlen(key)) == 0) {
			return at + strlen(key);
		}
	}
	return NULL;
}

/* needed: an option that the drives have, such as "format=raw"; "": any. */
static json_t *drives_with(const struct runner *runner, bool is_writable, const char *needed)
{
	json_t *drives = json_array();

	for (size_t i = 0; i < json_array_size(runner->words); i++) {
		const char *options = word_at(runner, i + 1);
		const char *file = value_of(options, "file=");
		bool is_read_only = value_of(options, "read-only=on") != NULL ||
				    value_of(options, "readonly=on") != NULL;

		if (strcmp(word_at(runner, i), "-drive") == 0 && file != NULL &&
			is_read_only != is_writable && value_of(options, needed) != NULL) {
			(void)json_array_append_new(drives, json_stringn(file, strcspn(file, ",")));
		}
	}
	return drives;
}

json_t *runner_drives(const struct runner *runner, bool is_writable)
{
	return drives_with(runner, is_writable, "");
}

json_t *runner_raw_drives(const struct runner *runner)
{
	return drives_with(runner, true, "format=raw");
}

json_t *runner_first_words(const struct runner *runner, const char *file)
{
	BLX__CLEANUP_FREE char *text = file_read(runner->link, file);
	json_t *words = json_array();
	char *rest = text;

	while (rest != NULL) {
		const char *line = strsep(&rest, "\n");
		size_t len = strcspn(line, " ");

		if (len > 0) {
			(void)json_array_append_new(words, json_stringn(line, len));
		}
	}
	return words;
}

json_t *runner_virtiofs_tags(const struct runner *runner)
{
	json_t *tags = json_array();
	char pattern[64];
	glob_t found;

	(void)snprintf(pattern, sizeof pattern, "%s/share/microvm/virtiofs/*", runner->link);
	if (glob(pattern, 0, NULL, &found) == 0) {
		for (size_t i = 0; i < found.gl_pathc; i++) {
			(void)json_array_append_new(
				tags, json_string(base_name(found.gl_pathv[i])));
		}
		globfree(&found);
	}
	return tags;
}

bool list_has(const json_t *list, const char *text)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		if (strcmp(json_string_value(json_array_get(list, i)), text) == 0) {
			return true;
		}
	}
	return false;
}
