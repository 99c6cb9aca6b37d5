/* SPDX-License-Identifier: Apache-2.0 */
#include "preflight.h"

#include "engine.h"
#include "files.h"

#include "core/base/mem.h"

#include <errno.h>
#include <net/if.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define TEXT_SIZE (REQUEST_MESSAGE_MAX + 1)
#define NIX_STORE "/nix/store/"

/* The first obstacle is the one to report. */
__attribute__((format(printf, 2, 3))) static void say(char text[TEXT_SIZE], const char *format, ...)
{
	va_list args;

	if (text[0] == 0) {
		va_start(args, format);
		(void)vsnprintf(text, TEXT_SIZE, format, args);
		va_end(args);
		make_printable(text);
	}
}

/* Root runs all but the first. A runner need not have those. */
static void check_programs(const struct runner *runner, char text[TEXT_SIZE])
{
	static const char *const programs[] = {
		"microvm-run", "tap-up", "macvtap-up", "pci-setup", "virtiofsd-run"};

	for (size_t i = 0; i < sizeof programs / sizeof programs[0]; i++) {
		char path[64];
		struct stat status;

		(void)snprintf(path, sizeof path, "%s/bin/%s", runner->link, programs[i]);
		if (i == 0 ? access(path, X_OK) != 0
			   : stat(path, &status) == 0 && (status.st_mode & 0111) == 0) {
			say(text, "bin/%s of its runner is not executable there", programs[i]);
		}
	}
	if (engine_fails_to_load(runner)) {
		say(text,
			"its hypervisor cannot be loaded there; run it with --version to see why");
	}
}

/* ---- disks ------------------------------------------------------------------------ */

static bool is_local(const struct disks *disks, const struct volume *volume)
{
	for (size_t i = 0; i < disks->count; i++) {
		if (disks->at[i].volume == volume && !disks->at[i].is_shared) {
			return true;
		}
	}
	return false;
}

/* The helper's sandbox causes EROFS and EPERM, but not EACCES. A migration may be about to write a
 * local disk. A runner may make a file in the VM's directory, and Nix installs all that it names.
 */
static void check_drive(
	const struct disks *disks, const struct volume *volume, char text[TEXT_SIZE])
{
	const char *path = volume->path;

	if (is_local(disks, volume) ||
		access(path, volume->is_read_only ? R_OK : R_OK | W_OK) == 0) {
		return;
	}
	if (errno == EACCES) {
		say(text,
			"the user microvm may not %s its disk %.100s there: check its owner and "
			"mode",
			volume->is_read_only ? "read" : "write", path);
	} else if (errno == ENOENT && volume->is_read_only && path[0] == '/' &&
		   strncmp(path, NIX_STORE, strlen(NIX_STORE)) != 0) {
		say(text, "its read-only disk %.100s does not exist there: mount or copy it", path);
	}
}

/* ---- networks --------------------------------------------------------------------- */

static void check_link(const char *noun, const char *name, char text[TEXT_SIZE])
{
	if (if_nametoindex(name) == 0 && errno == ENODEV) {
		say(text, "the %s %s does not exist there", noun, name);
	}
}

static bool filters_vlans(const char *bridge)
{
	char path[64];
	FILE *file;
	bool does;

	(void)snprintf(path, sizeof path, "/sys/class/net/%s/bridge/vlan_filtering", bridge);
	file = fopen(path, "re");
	does = file != NULL && fgetc(file) == '1';
	if (file != NULL) {
		(void)fclose(file);
	}
	return does;
}

/* What lib/ops/runner/tap_up.sh needs. */
static void check_own_taps(const struct vm *vm, const struct runner *runner, char text[TEXT_SIZE])
{
	BLX__CLEANUP_FREE char *lines = file_read(runner->link, "share/blixard/networks");
	const json_t *networks = json_object_get(vm->request->body, "networks");
	char *rest = lines;

	for (size_t i = 0; rest != NULL; i++) {
		const json_t *vlan = json_object_get(json_array_get(networks, i), "vlan");
		char bridge[IF_NAMESIZE];

		if (sscanf(strsep(&rest, "\n"), "tap %*s %*s %15s", bridge) != 1) {
			continue;
		}
		check_link("bridge", bridge, text);
		if (json_integer_value(vlan) != 0 && !filters_vlans(bridge)) {
			say(text, "its VLAN needs vlan_filtering on the bridge %s there", bridge);
		}
	}
}

/* The interfaces of microvm.nix with the types macvtap and bridge. */
static void check_host_links(const struct runner *runner, char text[TEXT_SIZE])
{
	BLX__CLEANUP_FREE char *lines = file_read(runner->link, "share/microvm/macvtap-interfaces");
	char name[IF_NAMESIZE];

	for (char *rest = lines; rest != NULL;) {
		if (sscanf(strsep(&rest, "\n"), "%*s %*s %15s", name) == 1) {
			check_link("link", name, text);
		}
	}
	for (size_t i = 0; i < json_array_size(runner->words); i++) {
		const char *word = json_string_value(json_array_get(runner->words, i));
		const char *option =
			word != NULL && strncmp(word, "bridge,", strlen("bridge,")) == 0
				? strstr(word, ",br=")
				: NULL;

		if (option != NULL && sscanf(option, ",br=%15[^,]", name) == 1 &&
			strpbrk(name, "$`") == NULL) {
			check_link("bridge", name, text);
		}
	}
}

int preflight_describe(struct vm *vm, const struct runner *runner, const struct disks *disks)
{
	char text[TEXT_SIZE] = "";

	if (!json_is_true(json_object_get(vm->request->body, "preflight"))) {
		return 0;
	}
	check_programs(runner, text);
	for (size_t i = 0; i < runner->facts.volumes_count; i++) {
		if (!runner->facts.volumes[i].is_share) { /* virtiofsd runs as root */
			check_drive(disks, &runner->facts.volumes[i], text);
		}
	}
	check_own_taps(vm, runner, text);
	check_host_links(runner, text);
	return request_result(vm->request, "obstacle", json_string(text));
}
