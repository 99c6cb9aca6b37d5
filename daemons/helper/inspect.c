/* SPDX-License-Identifier: Apache-2.0 */
/* The verb inspect: what the runner of a VM can do. */
#include "engine.h"
#include "files.h"
#include "last_run.h"
#include "mirror.h"
#include "preflight.h"
#include "psk.h"
#include "storage.h"
#include "verbs.h"

#include "core/base/mem.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define QMP_WAIT_MS 2000
#define COLD_SIZE   (REQUEST_MESSAGE_MAX + 1)

static const char *obstacle_of(const struct runner *runner)
{
	if (strcmp(runner->facts.hypervisor, "qemu") != 0) {
		return "its hypervisor is not QEMU";
	}
	if (runner->qmp[0] == 0) {
		return "its QEMU has no QMP socket";
	}
	if (file_exists(runner->link, "share/microvm/virtiofs")) {
		return "it has virtiofs shares";
	}
	if (runner_mentions(runner, "virtio-9p")) {
		return "it has 9p shares";
	}
	if (runner_has_host_devices(runner)) {
		return "it has PCI or USB devices of the host";
	}
	if (!runner->facts.can_receive) {
		return "its runner does not have and call bin/blixard-incoming; see "
		       "microvms.md";
	}
	return "";
}

static const char *first_undeclared(const json_t *drives, const struct disks *disks)
{
	for (size_t i = 0; i < json_array_size(drives); i++) {
		const char *path = json_string_value(json_array_get(drives, i));

		if (!disks_have(disks, path)) {
			return path;
		}
	}
	return "";
}

/* A QEMU that does not answer is no reason: send checks the drives again. */
static void check_running(struct vm *vm, const struct runner *current, const struct runner *booted,
	const struct disks *disks, char *cold)
{
	struct drives drives;
	struct qmp qmp;

	if (qmp_open(&qmp, vm->request, booted->qmp[0] != 0 ? booted->qmp : current->qmp,
		    now_ms() + QMP_WAIT_MS) == 0) {
		if (booted->hash[0] != 0 && strcmp(booted->hash, current->hash) != 0) {
			(void)strcpy(cold, "it runs an older runner; a restart is pending");
		} else if (drives_find(&qmp, disks, &drives) == BLX_ECONFLICT) {
			(void)snprintf(cold, COLD_SIZE, "%.200s", vm->request->error.message);
			make_printable(cold);
		}
	}
	qmp_close(&qmp);
}

static int add_cold(struct vm *vm, const struct runner *current, const struct disks *disks)
{
	json_t *drives = runner_writable_paths(current, false);
	const char *undeclared = first_undeclared(drives, disks);
	struct runner booted;
	char cold[COLD_SIZE];
	json_t *results;

	(void)runner_read(vm, "booted", &booted); /* its hash is "" if there is none */
	(void)snprintf(cold, sizeof cold, "%s", obstacle_of(current));
	if (cold[0] == 0 && undeclared[0] != 0) {
		(void)snprintf(cold, sizeof cold,
			"the drive %s is not declared; define it with --disk",
			strlen(undeclared) <= 100 ? undeclared : "with the long path");
	}
	if (cold[0] == 0) {
		check_running(vm, current, &booted, disks, cold);
	}
	results = json_pack(
		"{s:s,s:s,s:o}", "booted", booted.hash, "cold", cold, "runner_disks", drives);
	runner_finish(&booted);
	return request_results(vm->request, results);
}

static bool is_one_drive(const char *path, const char *other_path)
{
	struct stat own;
	struct stat other;

	if (other_path == NULL || stat(path, &own) != 0 || stat(other_path, &other) != 0) {
		return false;
	}
	return S_ISBLK(own.st_mode) ? S_ISBLK(other.st_mode) && own.st_rdev == other.st_rdev
				    : own.st_dev == other.st_dev && own.st_ino == other.st_ino;
}

static int add_taken(struct vm *vm, const struct runner *runner)
{
	const json_t *others = json_object_get(vm->request->body, "others");

	for (size_t i = 0; i < json_array_size(others); i++) {
		for (size_t k = 0; k < runner->facts.volumes_count; k++) {
			const struct volume *volume = &runner->facts.volumes[k];

			if (!volume->is_read_only && !volume->is_share &&
				is_one_drive(volume->path,
					json_string_value(json_array_get(others, i)))) {
				return request_result(
					vm->request, "taken", json_integer((json_int_t)i + 1));
			}
		}
	}
	return 0;
}

static int add_size(struct vm *vm, const struct runner *runner)
{
	const struct facts *facts = &runner->facts;
	int rv = facts->vcpu > 0
			 ? request_result(vm->request, "cpu", json_integer(facts->vcpu * 1000))
			 : 0;

	return rv == 0 && facts->memory_mib > 0
		       ? request_result(vm->request, "memory", json_integer(facts->memory_mib))
		       : rv;
}

static int add_facts(struct vm *vm, const struct runner *runner)
{
	const struct facts *facts = &runner->facts;
	json_t *macs = json_array();

	for (size_t i = 0; i < facts->interfaces_count; i++) {
		(void)json_array_append_new(macs, json_string(facts->macs[i]));
	}
	return request_results(
		vm->request, json_pack("{s:o,s:s,s:o,s:b,s:b}", "runner_shares",
				     runner_writable_paths(runner, true), "unknown", facts->unknown,
				     "macs", macs, "addresses", facts->takes_addresses,
				     "reads_record", runner_reads_record(runner)));
}

static int add_contract(struct vm *vm, const struct runner *runner)
{
	BLX__CLEANUP_FREE char *cid = file_read(runner->link, "share/microvm/vsock-cid");

	return request_results(vm->request,
		json_pack("{s:s,s:s,s:b,s:b,s:b,s:o,s:o,s:o,s:I}", "hash", runner->hash,
			"hypervisor", runner->facts.hypervisor, "shutdown",
			file_exists(runner->link, "bin/microvm-shutdown"), "balloon",
			runner_has_balloon(runner), "console",
			runner->facts.has_console || file_exists(".", CONSOLE_SOCKET), "taps",
			runner_first_words(runner, "share/microvm/tap-interfaces"), "macvtaps",
			runner_first_words(runner, "share/microvm/macvtap-interfaces"), "virtiofs",
			runner_virtiofs_tags(runner), "vsock_cid",
			(json_int_t)(uint32_t)strtoul(cid != NULL ? cid : "", NULL, 10)));
}

static int inspect(struct vm *vm, const struct runner *runner)
{
	char sizes[DISKS_SIZES_MAX + 1] = "";
	char key[PSK_PUBLIC_SIZE];
	struct disks disks;
	/* An import needs the answer to correct a definition that does not fit the runner. */
	int rv = storage_is_survey(vm) ? disks_read(vm, runner, &disks)
				       : disks_read_usable(vm, runner, &disks);

	if (rv == 0) {
		rv = storage_describe(vm, runner, &disks);
	}
	if (rv == 0 && storage_is_survey(vm)) {
		(void)last_run_write(
			vm, runner, &disks); /* a full disk must not hide the results */
		return 0;
	}
	if (rv == 0) {
		rv = psk_public_key(vm->request, vm->dir, key);
	}
	if (rv == 0) {
		(void)disks_sizes(&disks, sizes); /* prepare refuses "" for local disks */
		rv = request_results(
			vm->request, json_pack("{s:s,s:s,s:s,s:I}", "key", key, "sizes", sizes,
					     "missing", storage_missing(vm, &disks), "last_run_ms",
					     (json_int_t)last_run_time_ms()));
	}
	if (rv == 0) {
		rv = add_contract(vm, runner);
	}
	if (rv == 0) {
		rv = add_facts(vm, runner);
	}
	if (rv == 0) {
		rv = add_size(vm, runner);
	}
	if (rv == 0) {
		rv = add_taken(vm, runner);
	}
	if (rv == 0) {
		rv = engine_describe(vm->request, runner, ENGINE_NOT_SEEN);
	}
	if (rv == 0) {
		rv = preflight_describe(vm, runner, &disks);
	}
	return rv != 0 ? rv : add_cold(vm, runner, &disks);
}

int vm_inspect(struct vm *vm)
{
	struct runner runner;
	int rv = storage_is_survey(vm) ? runner_read_running(vm, &runner)
				       : runner_read(vm, "current", &runner);

	if (rv == 0) {
		rv = inspect(vm, &runner);
	}
	runner_finish(&runner);
	return rv;
}
