/* SPDX-License-Identifier: Apache-2.0 */
/* The manifest of a snapshot, as raft carries it. Mutations get the right length and checksum. */
#include "targets.h"

#include "cluster/snapshot/manifest.h"
#include "core/base/codec.h"
#include "core/base/crc32c.h"

#include <string.h>

#define LENGTH_AT 6

static void run(const uint8_t *data, size_t len)
{
	struct blx__manifest manifest;
	struct blx__manifest again;
	struct blx__snapshot_info info = {0};
	blx_error error = BLX_ERROR_INIT;
	struct blx__buf buf;

	if (blx__manifest_decode(data, len, &manifest, &error) != 0) {
		FUZZ_HOLDS(error.code != 0 && error.message[0] != '\0');
		return;
	}
	blx__buf_init(&buf);
	blx__manifest_encode(&manifest, &buf);
	FUZZ_HOLDS(blx__manifest_decode(buf.data, buf.len, &again, &error) == 0 &&
		   memcmp(&manifest, &again, sizeof manifest) == 0);
	blx__buf_finish(&buf);
	/* The name becomes a path. */
	FUZZ_HOLDS(strchr(manifest.name, '/') == NULL);
	FUZZ_HOLDS(blx__snapshot_name_parse(manifest.name, NULL, NULL));

	memcpy(info.meta.cluster_id, manifest.cluster_id, sizeof info.meta.cluster_id);
	info.meta.index = manifest.index;
	info.meta.term = manifest.term;
	info.meta.revision = manifest.revision;
	info.hash = manifest.hash;
	info.size = manifest.size;
	info.crc = manifest.crc;
	FUZZ_HOLDS(blx__manifest_check(&manifest, &info, &error) == 0);
	info.crc++;
	FUZZ_HOLDS(blx__manifest_check(&manifest, &info, &error) == BLX_ECORRUPT);
	info.meta.cluster_id[0]++;
	FUZZ_HOLDS(blx__manifest_check(&manifest, &info, &error) == BLX_ECLUSTER);
}

static void mend(uint8_t *data, size_t len)
{
	if (len >= LENGTH_AT + 2 + 4) {
		blx__store_u16(data + LENGTH_AT, (uint16_t)len);
		blx__store_u32(data + len - 4, blx__crc32c(0, data, len - 4));
	}
}

static void seed(void)
{
	struct blx__snapshot_info info = {.meta = {.cluster_id = "sixteen letters",
						  .index = 1000,
						  .term = 7,
						  .revision = 900},
		.size = 65536,
		.hash = 0x123456789abcdef0,
		.crc = 0x12345678};
	struct blx__manifest manifest;
	struct blx__buf buf;

	blx__buf_init(&buf);
	blx__manifest_init(&manifest, &info);
	blx__manifest_encode(&manifest, &buf);
	fuzz_seed_buf("manifest", &buf);
	blx__buf_finish(&buf);
}

const struct fuzz_target fuzz_manifest = {
	.name = "manifest", .run = run, .mend = mend, .seed = seed, .len_max = 1024};
