/* SPDX-License-Identifier: Apache-2.0 */
#include "vm/host/vmm_wire.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/record/table/fields.h"
#include "store/record/vm/vm_storage.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Records refuse greater numbers. */
#define BYTES_MAX (INT64_C(1) << 53)

/* The helper has no right to bind a lower one. */
#define PORT_MIN 1024

int blx__vmm_ports_parse(const char *text, struct blx__vmm_ports *ret_ports, blx_error *error)
{
	char digits[2][6] = {"", ""};
	char more;
	bool is_pair = sscanf(text, "%5[0-9]-%5[0-9]%c", digits[0], digits[1], &more) == 2;
	unsigned long first = strtoul(digits[0], NULL, 10);
	unsigned long last = strtoul(digits[1], NULL, 10);

	if (!is_pair || first < PORT_MIN || last <= first || last > UINT16_MAX) {
		return blx__error_set(error, BLX_EINVAL,
			"migration-ports \"%.40s\": must be FIRST-LAST, at least two ports from %d "
			"to "
			"65535",
			text, PORT_MIN);
	}
	*ret_ports = (struct blx__vmm_ports){.first = (uint16_t)first, .last = (uint16_t)last};
	return 0;
}

const char *blx__vmm_verb_name(enum blx__vmm_verb verb)
{
	static const char *const names[] = {"inspect", "prepare", "wake", "shutdown", "receive",
		"await", "send", "status", "host"};

	PRE(verb < sizeof names / sizeof names[0]);

	return names[verb];
}

/* ---- requests ------------------------------------------------------------------- */

static int add_vm(json_t *root, const struct blx__vmm_call *call)
{
	const struct blx__record *of = blx__record_of(BLX_RECORD_VM);
	const struct blx__vm *vm = call->vm;

	if (json_object_update_new(root, blx__vm_storage_request(vm, call->node)) != 0) {
		return BLX_ENOMEM;
	}
	return json_object_update_new(
		root, json_pack("{s:o, s:I, s:b, s:b}", "networks",
			      blx__field_write(blx__field_find(of, "networks"), vm), "vsock_cid",
			      (json_int_t)vm->vsock_cid, "survey", call->is_survey, "preflight",
			      call->is_preflight));
}

static int add_others(json_t *root, const struct blx__vmm_call *call)
{
	json_t *others = json_array();
	int rv = json_object_set_new(root, "others", others);

	for (size_t i = 0; rv == 0 && i < call->others_count; i++) {
		rv = json_array_append_new(others, json_string(call->others[i]));
	}
	return rv;
}

static int add_migration(json_t *root, const struct blx__vmm_call *call, const char *address,
	struct blx__vmm_ports ports)
{
	const struct blx__migration *migration = call->migration;
	const char *port = strrchr(address, ':');
	size_t brackets = address[0] == '[';

	PRE(port != NULL && (size_t)(port - address) >= 2 * brackets);

	return json_object_update_new(root,
		json_pack("{s:b, s:b, s:s, s:s, s:s, s:I, s:I, s:s%, s:i, s:i, s:s}", "mirror",
			migration->copy_disks, "replace", migration->replace_disks, "sizes",
			migration->sizes, "address", migration->address, "key",
			call->verb == BLX__VMM_SEND ? migration->target_key : migration->source_key,
			"bandwidth", (json_int_t)migration->bandwidth, "downtime",
			(json_int_t)migration->downtime, "host", address + brackets,
			(size_t)(port - address) - 2 * brackets, "first_port", ports.first,
			"last_port", ports.last, "process", migration->source_process));
}

int blx__vmm_put_call(struct blx__buf *buf, const struct blx__vmm_call *call, const char *address,
	struct blx__vmm_ports ports)
{
	json_t *root = json_pack("{s:s, s:s, s:I, s:I, s:s*, s:s*, s:I}", "verb",
		blx__vmm_verb_name(call->verb), "name", call->name, "epoch",
		(json_int_t)call->epoch, "timeout_ms", (json_int_t)call->timeout_ms, "paused",
		call->paused, "stamp", call->stamp, "pid", (json_int_t)call->pid);
	bool is_whole = root != NULL && (call->vm == NULL || add_vm(root, call) == 0) &&
			(call->others_count == 0 || add_others(root, call) == 0) &&
			(call->migration == NULL || add_migration(root, call, address, ports) == 0);
	BLX__CLEANUP_FREE char *text = is_whole ? blx__json_text(root, JSON_COMPACT) : NULL;

	json_decref(root);
	if (text == NULL) {
		return BLX_ENOMEM;
	}
	blx__buf_append(buf, text, strlen(text));
	blx__buf_append(buf, "\n", 1);
	return blx__buf_ok(buf) ? 0 : BLX_ENOMEM;
}

/* ---- answers -------------------------------------------------------------------- */

/* Texts go into records and logs. All but printable ASCII is replaced, so that a text stays valid
 * UTF-8 wherever it is cut. */
static void copy_text(const json_t *value, char *ret_text, size_t size)
{
	const char *text = json_string_value(value);
	size_t i;

	memset(ret_text, 0, size);
	for (i = 0; text != NULL && text[i] != '\0' && i + 1 < size; i++) {
		ret_text[i] = text[i] >= ' ' && text[i] <= '~' ? text[i] : '?';
	}
}

static void get_text(const json_t *root, const char *field, char *ret_text, size_t size)
{
	copy_text(json_object_get(root, field), ret_text, size);
}

static int64_t get_bytes(const json_t *root, const char *field)
{
	int64_t bytes = json_integer_value(json_object_get(root, field));

	return bytes >= 0 && bytes <= BYTES_MAX ? bytes : 0;
}

/* The driver tells only these codes apart. */
static int code_of(const char *name)
{
	static const int codes[] = {BLX_OK, BLX_ENOENT, BLX_ETIMEOUT, BLX_EUNAVAILABLE};
	size_t i;

	for (i = 0; i < sizeof codes / sizeof codes[0]; i++) {
		if (strcmp(name, blx_err_name(codes[i])) == 0) {
			return codes[i];
		}
	}
	return BLX_EFAILED;
}

/* A runner that is not understood shows only its taps. */
static size_t count_interfaces(const json_t *root)
{
	size_t macs = json_array_size(json_object_get(root, "macs"));
	size_t taps = json_array_size(json_object_get(root, "taps")) +
		      json_array_size(json_object_get(root, "macvtaps"));

	return macs > taps ? macs : taps;
}

static void get_storage(const json_t *root, struct blx__vmm_result *result)
{
	const json_t *ids = json_object_get(root, "ids");

	get_text(root, "refusal", result->refusal, sizeof result->refusal);
	get_text(root, "tie", result->tie, sizeof result->tie);
	result->is_pending = json_array_size(json_object_get(root, "to_create")) > 0;
	result->ids_count = 0;
	for (size_t i = 0; i < json_array_size(ids) && i < BLX__VOLUME_IDS_MAX; i++) {
		copy_text(json_array_get(ids, i), result->ids[result->ids_count++], BLX_NAME_SIZE);
	}
}

static void get_drives(const json_t *paths, struct blx__vmm_result *result)
{
	result->drives_count = 0;
	for (size_t i = 0; i < json_array_size(paths) && result->drives_count < BLX__DISKS_MAX;
		i++) {
		const char *path = json_string_value(json_array_get(paths, i));

		if (path != NULL && path[0] == '/' && strlen(path) < BLX__DETAIL_MAX) {
			memcpy(result->drives[result->drives_count++], path, strlen(path) + 1);
		}
	}
}

static struct blx__vmm_engine get_engine(const json_t *engine)
{
	char text[BLX_NAME_SIZE];
	struct blx__vmm_engine found = {
		.lacks_kvm = json_is_true(json_object_get(engine, "lacks_kvm")),
		.lacks_hypervisor = json_is_true(json_object_get(engine, "lacks_hypervisor")),
		.passes_cpu = json_is_true(json_object_get(engine, "passes_cpu"))};

	get_text(engine, "kvm", text, sizeof text);
	found.kvm = strcmp(text, "required") == 0   ? BLX__GUEST_KVM_REQUIRED
		    : strcmp(text, "optional") == 0 ? BLX__GUEST_KVM_USED
		    : strcmp(text, "unused") == 0   ? BLX__GUEST_KVM_UNUSED
						    : BLX__GUEST_KVM_UNKNOWN;
	get_text(engine, "from_path", text, sizeof text);
	found.hypervisor = blx__hypervisor_of(text);
	return found;
}

static void get_engines(const json_t *root, struct blx__host_engines *engines)
{
	const json_t *list = json_object_get(root, "hypervisors");
	const json_t *kvm = json_object_get(root, "kvm");

	memset(engines, 0, sizeof *engines);
	if (json_is_boolean(kvm)) {
		engines->kvm = json_is_true(kvm) ? BLX__NODE_KVM_USABLE : BLX__NODE_KVM_UNUSABLE;
	}
	for (size_t i = 0; i < json_array_size(list) && i < BLX__HYPERVISORS_MAX; i++) {
		copy_text(json_array_get(list, i),
			engines->hypervisors[engines->hypervisors_count++], BLX_NAME_SIZE);
	}
	get_text(root, "processor", engines->processor, sizeof engines->processor);
}

static void get_answer(const json_t *root, struct blx__vmm_result *result)
{
	result->interfaces = count_interfaces(root);
	result->takes_addresses = json_is_true(json_object_get(root, "addresses"));
	get_text(root, "hash", result->hash, sizeof result->hash);
	get_text(root, "booted", result->booted, sizeof result->booted);
	get_text(root, "missing", result->missing, sizeof result->missing);
	get_storage(root, result);
	get_drives(json_object_get(root, "runner_disks"), result);
	result->taken = (size_t)json_integer_value(json_object_get(root, "taken"));
	result->engine = get_engine(json_object_get(root, "engine"));
	get_text(root, "stamp", result->stamp, sizeof result->stamp);
	get_engines(root, &result->engines);
	get_text(root, "cold", result->cold, sizeof result->cold);
	get_text(root, "obstacle", result->obstacle, sizeof result->obstacle);
	get_text(root, "key", result->key, sizeof result->key);
	get_text(root, "sizes", result->sizes, sizeof result->sizes);
	get_text(root, "address", result->address, sizeof result->address);
	get_text(root, "process", result->process, sizeof result->process);
	get_text(root, "paused", result->paused, sizeof result->paused);
	result->is_down = json_is_true(json_object_get(root, "down"));
	result->shutdown = json_is_true(json_object_get(root, "shutdown"));
	result->unconfirmed = json_is_true(json_object_get(root, "unconfirmed"));
	result->resumed = json_is_true(json_object_get(root, "resumed"));
	result->discarded = json_is_true(json_object_get(root, "discarded"));
}

bool blx__vmm_get_line(
	const void *line, size_t len, struct blx__vmm_result *result, blx_error *error)
{
	bool nomem;
	json_t *root = blx__json_parse(line, len, 0, &nomem);
	const json_t *progress = json_object_get(root, "progress");
	const char *code = json_string_value(json_object_get(root, "code"));
	bool is_last = code != NULL || !json_is_object(progress);
	char text[BLX__DETAIL_MAX];

	if (!is_last) {
		result->copied = get_bytes(progress, "copied");
		result->total = get_bytes(progress, "total");
	} else if (code == NULL) {
		(void)blx__error_set(error, nomem ? BLX_ENOMEM : BLX_EPROTO, "%s",
			nomem ? "out of memory"
			      : "blixard-helper has sent a line that is not valid");
	} else if (code_of(code) != BLX_OK) {
		get_text(root, "message", text, sizeof text);
		(void)blx__error_set(error, code_of(code), "%s", text);
	} else {
		get_answer(root, result);
	}
	json_decref(root);
	return is_last;
}
