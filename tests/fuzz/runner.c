/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The files of a microVM's runner: u8 which, then the text of facts.json, of Firecracker's
 * configuration, or of bin/microvm-run for one of the hypervisors.
 */
#include "../../daemons/helper/script.h"

#include "core/base/mem.h"
#include "targets.h"

#include <string.h>

enum { FILE_OF_FACTS, FIRECRACKER, SCRIPTS };

static const char *const hypervisors[] = {
	"qemu", "cloud-hypervisor", "firecracker", "crosvm", "kvmtool", "stratovirt", "alioth", ""};

#define KINDS (SCRIPTS + sizeof hypervisors / sizeof hypervisors[0])

static void read_script(struct facts *facts, const char *hypervisor, const char *text)
{
	json_t *words = script_command(text, facts);

	memcpy(facts->hypervisor, hypervisor, strlen(hypervisor));
	facts_read_command(facts, words);
	json_decref(words);
	(void)script_creates(text, facts->volumes[0].path);
	FUZZ_ALWAYS(hypervisor[0] != '\0' || facts->unknown[0] != '\0');
}

static void run(const uint8_t *data, size_t len)
{
	BLX__CLEANUP_FREE char *text = len > 0 ? blx__calloc(len, 1) : NULL;
	struct facts facts = {.is_declared = false};
	size_t kind;

	if (text == NULL) {
		return;
	}
	memcpy(text, data + 1, len - 1);
	kind = data[0] % KINDS;
	if (kind == FILE_OF_FACTS) {
		facts_decode(&facts, text);
		FUZZ_ALWAYS(facts.is_declared
				    ? facts.vcpu > 0 && facts.memory_mib > 0
				    : facts.unknown[0] != '\0' && facts.volumes_count == 0);
	} else if (kind == FIRECRACKER) {
		facts_read_firecracker(&facts, text);
	} else {
		read_script(&facts, hypervisors[kind - SCRIPTS], text);
	}
	FUZZ_ALWAYS(facts.volumes_count <= FACTS_VOLUMES_MAX && facts.vcpu >= 0 &&
		    facts.memory_mib >= 0);
	for (size_t i = 0; i < facts.volumes_count; i++) {
		FUZZ_ALWAYS(facts.volumes[i].path[0] != '\0' &&
			    facts.volumes[i].path[FACTS_PATH_SIZE - 1] == '\0');
	}
}

static void seed(void)
{
	static const char *const scripts[] = {
		("touch a\nruntime_args=$(/blixard-incoming)\nexec -a x qemu -m 1G -smp 2 -drive "
		 "'file=a,format=raw' \\\n -fsdev local,path=b/,readonly -device "
		 "virtio-net,netdev=n,mac=02:00 ${runtime_args:-}\n"),
		"exec ch --memory size=1M --disk path=a path=b,readonly=on --fs tag=t --net mac=02",
		"exec firecracker --config-file /a --no-api",
		("exec crosvm run -r a --block b,ro=false --shared-dir c:t --vhost-user type=fs "
		 "kernel"),
		"exec 3<>a\nexec lkvm run -d a,ro --9p b,t -n tapif=$(< c),guest_mac=02",
		"exec /unbuffer stratovirt -drive file=a,readonly=on -object memory-backend-file",
		"cd a\nexec alioth run --num-cpu 1 --blk path=a,readOnly=true --fs vu"};

	fuzz_seed_kind("facts", FILE_OF_FACTS,
		"{\"version\":1,\"hypervisor\":\"qemu\",\"vcpu\":1,\"memory_mib\":2,\"volumes\":[{"
		"\"image\":\"a\",\"format\":\"raw\",\"auto_create\":true}],\"shares\":[{\"source\":"
		"\"b\",\"read_only\":false}],\"interfaces\":[{\"mac\":\"02:00\"}],\"complete\":"
		"true,"
		"\"abilities\":{\"live\":true}}");
	fuzz_seed_kind("config", FIRECRACKER,
		"{\"drives\":[{\"path_on_host\":\"a\",\"is_read_only\":true}],\"network-"
		"interfaces\":"
		"[{\"guest_mac\":\"02\"}],\"machine-config\":{\"vcpu_count\":1,\"mem_size_mib\":2}"
		"}");
	for (unsigned i = 0; i < sizeof scripts / sizeof scripts[0]; i++) {
		fuzz_seed_kind(hypervisors[i], SCRIPTS + i, scripts[i]);
	}
}

const struct fuzz_target fuzz_runner = {
	.name = "runner", .run = run, .seed = seed, .len_max = 4096};
