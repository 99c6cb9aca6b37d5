/* SPDX-License-Identifier: Apache-2.0 */
#include "runner.h"

#include "files.h"
#include "script.h"
#include "verbs.h"

#include "core/base/mem.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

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

/* microvm.nix writes the script also without the device. Its script for kvmtool can only inflate
 * the balloon further, so it cannot set a size. Of an unknown hypervisor only the script tells. */
bool runner_has_balloon(const struct runner *runner)
{
	const struct facts *facts = &runner->facts;

	return file_exists(runner->link, "bin/microvm-balloon") &&
	       strcmp(facts->hypervisor, "kvmtool") != 0 &&
	       (facts->has_balloon ||
		       (runner->qmp[0] == 0 && !facts->is_declared && facts->memory_mib == 0));
}

bool runner_has_host_devices(const struct runner *runner)
{
	return file_exists(runner->link, "share/microvm/pci-devices") ||
	       file_exists(runner->link, "share/microvm/usb-devices");
}

/* ---- the facts -------------------------------------------------------------------- */

/* Returns the text of the file whose path follows the prefix, for blx__free(); NULL: none. */
static char *read_file_after(const char *text, const char *prefix)
{
	const char *at = text != NULL ? strstr(text, prefix) : NULL;
	char path[1024];

	return at != NULL && sscanf(at + strlen(prefix), " /%1023s", path) == 1
		       ? file_read("", path)
		       : NULL;
}

bool runner_reads_record(const struct runner *runner)
{
	BLX__CLEANUP_FREE char *run = file_read(runner->link, "bin/microvm-run");
	BLX__CLEANUP_FREE char *tap_up = file_read(runner->link, "bin/tap-up");
	const char *line = run != NULL ? strstr(run, "\nruntime_args=$(") : NULL;
	char path[1024];
	/* The program of microvm.extraArgsScript. In the module for guests, the user's is first. */
	BLX__CLEANUP_FREE char *extra =
		line != NULL && sscanf(line, " runtime_args=$%*[({ ]/%1023[^ )\n]", path) == 1
			? file_read("", path)
			: NULL;
	const char *scripts[] = {run, tap_up, extra};

	for (size_t i = 0; i < sizeof scripts / sizeof scripts[0]; i++) {
		if (scripts[i] != NULL && strstr(scripts[i], "blixard-addresses") != NULL) {
			return true;
		}
	}
	return false;
}

/* Only the script of its virtiofsd tells that. supervisord's configuration names the script. */
static bool is_virtiofs_read_only(const struct runner *runner, const char *tag)
{
	BLX__CLEANUP_FREE char *run = file_read(runner->link, "bin/virtiofsd-run");
	BLX__CLEANUP_FREE char *config = read_file_after(run, "--configuration");
	BLX__CLEANUP_FREE char *section = blx__strjoin("[program:virtiofsd-", tag, "]");
	BLX__CLEANUP_FREE char *script = read_file_after(
		config != NULL && section != NULL ? strstr(config, section) : NULL, "\ncommand=");

	return script != NULL && strstr(script, " --readonly ") != NULL;
}

static void add_virtiofs(struct runner *runner)
{
	json_t *tags = runner_virtiofs_tags(runner);

	if (runner->facts.virtiofs_count > json_array_size(tags)) {
		facts_doubt(&runner->facts, "share/microvm/virtiofs does not list all its shares");
	}
	for (size_t i = 0; i < json_array_size(tags); i++) {
		const char *tag = json_string_value(json_array_get(tags, i));
		BLX__CLEANUP_FREE char *file =
			blx__strjoin("share/microvm/virtiofs/", tag, "/source");
		BLX__CLEANUP_FREE char *source =
			file != NULL ? file_read(runner->link, file) : NULL;

		if (source != NULL) {
			source[strcspn(source, "\n")] = 0;
		}
		(void)facts_add_volume(&runner->facts, source != NULL ? source : "", NULL,
			is_virtiofs_read_only(runner, tag));
	}
	json_decref(tags);
}

/* The runner of "vm create" computes arguments for its networks, but none for storage. */
static void add_own_facts(struct runner *runner)
{
	BLX__CLEANUP_FREE char *networks = file_read(runner->link, "share/blixard/networks");
	char mac[18];

	if (networks == NULL) {
		return;
	}
	runner->facts.unknown[0] = 0;
	runner->facts.takes_addresses = true;
	for (char *rest = networks; rest != NULL;) {
		if (sscanf(strsep(&rest, "\n"), "%*s %17s", mac) == 1) {
			facts_add_interface(&runner->facts, mac);
		}
	}
}

/* Older runners have no file that names the hypervisor. */
static void find_hypervisor(struct runner *runner)
{
	BLX__CLEANUP_FREE char *text = file_read(runner->link, "share/microvm/hypervisor");

	if (text != NULL) {
		(void)sscanf(text, "%31[a-z0-9-]", runner->facts.hypervisor);
	} else if (runner_mentions(runner, "qemu-system-")) {
		(void)strcpy(runner->facts.hypervisor, "qemu");
	}
}

static void infer_facts(struct runner *runner, const char *script)
{
	struct facts *facts = &runner->facts;

	find_hypervisor(runner);
	facts_read_command(facts, runner->words);
	if (strcmp(facts->hypervisor, "firecracker") == 0) {
		const char *path = runner_option(runner, "--config-file");
		BLX__CLEANUP_FREE char *config = path[0] == '/' ? file_read("", path + 1) : NULL;

		facts_read_firecracker(facts, config);
	}
	if (facts->memory_mib == 0 && facts->volumes_count == 0) { /* it runs another script */
		facts_doubt(facts, "its command line names neither memory nor a disk");
	}
	add_virtiofs(runner);
	for (size_t i = 0; i < facts->volumes_count; i++) {
		struct volume *volume = &facts->volumes[i];

		volume->is_auto_created = !volume->is_share && script_creates(script, volume->path);
	}
	facts->has_console = runner_mentions(runner, CONSOLE_SOCKET);
	facts->can_receive = file_exists(runner->link, "bin/blixard-incoming") &&
			     strstr(script, "blixard-incoming") != NULL;
	add_own_facts(runner);
}

/* A file that is invalid, or not complete, leaves the volumes of the command line in force. */
static void take_declared_facts(struct runner *runner)
{
	BLX__CLEANUP_FREE char *text = file_read(runner->link, FACTS_FILE);
	struct facts declared = {.is_declared = false};
	const struct facts *inferred = &runner->facts;

	facts_decode(&declared, text != NULL ? text : "");
	if (!declared.is_declared) {
		memcpy(runner->facts.unknown, declared.unknown, sizeof declared.unknown);
		return;
	}
	for (size_t i = 0; declared.unknown[0] != 0 && i < inferred->volumes_count; i++) {
		const struct volume *volume = &inferred->volumes[i];

		(void)facts_add_volume(&declared, volume->path,
			volume->is_share ? NULL : volume->format, volume->is_read_only);
	}
	runner->facts = declared;
}

static void find_facts(struct runner *runner, const char *script)
{
	infer_facts(runner, script);
	if (file_exists(runner->link, FACTS_FILE)) {
		take_declared_facts(runner);
	}
	if (runner_has_host_devices(runner)) { /* such as an NVMe disk */
		facts_doubt(&runner->facts, "it has PCI or USB devices of the host");
	}
	if (strcmp(runner->facts.hypervisor, "qemu") == 0) {
		(void)sscanf(runner_option(runner, "-qmp"), "unix:%107[^,]", runner->qmp);
	}
}

/* ---- the runner ------------------------------------------------------------------- */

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
	runner->words = script_command(script, &runner->facts);
	if (runner->words == NULL) {
		return BLX_ENOMEM;
	}
	find_facts(runner, script);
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

json_t *runner_writable_paths(const struct runner *runner, bool of_shares)
{
	json_t *paths = json_array();

	for (size_t i = 0; i < runner->facts.volumes_count; i++) {
		const struct volume *volume = &runner->facts.volumes[i];

		if (!volume->is_read_only && volume->is_share == of_shares) {
			(void)json_array_append_new(paths, json_string(volume->path));
		}
	}
	return paths;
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
