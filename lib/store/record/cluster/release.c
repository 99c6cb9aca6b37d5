/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/cluster/release.h"

#include "core/base/assert.h"

#include <string.h>

bool blx__release_key_is_count(const uint8_t *key, size_t key_len)
{
	static const char count[] = BLX__RELEASES_DIR "\0count";

	return key_len == sizeof count - 1 && memcmp(key, count, key_len) == 0;
}

bool blx__release_entry_of(const uint8_t *key, size_t key_len, struct blx__release_entry *ret_entry)
{
	static const struct {
		const char *dir;
		enum blx__release_entry_kind kind;
	} dirs[] = {{":files", BLX__RELEASE_OF_FILE}, {":services", BLX__RELEASE_OF_SERVICE},
		{":deployments", BLX__RELEASE_OF_SERVICE}, {":jobs", BLX__RELEASE_OF_JOB},
		{":vms", BLX__RELEASE_OF_OTHER}, {":nodes", BLX__RELEASE_OF_OTHER},
		{":config", BLX__RELEASE_OF_OTHER}};

	if (!blx__key_is_within(key, key_len, BLX__RELEASES_DIR, sizeof BLX__RELEASES_DIR - 1)) {
		return false;
	}
	for (int skipped = 0; skipped < 3; skipped++) { /* the directory, the side and the number */
		const uint8_t *end = memchr(key, BLX__KEY_SEPARATOR, key_len);

		if (end == NULL) {
			return false;
		}
		key_len -= (size_t)(end + 1 - key);
		key = end + 1;
	}
	for (size_t i = 0; i < sizeof dirs / sizeof dirs[0]; i++) {
		size_t len = strlen(dirs[i].dir);

		if (key_len > len && blx__key_is_within(key, key_len, dirs[i].dir, len)) {
			*ret_entry = (struct blx__release_entry){dirs[i].kind, key, key_len};
			return true;
		}
	}
	return false;
}

/* The key fits, because that of the release is longer. */
struct blx__key blx__release_service_of_job(const struct blx__release_entry *job)
{
	struct blx__key key = {.len = job->key_len - sizeof ":jobs" + sizeof ":services"};

	PRE(job->kind == BLX__RELEASE_OF_JOB && key.len <= sizeof key.bytes);

	memcpy(key.bytes, ":services", sizeof ":services");
	memcpy(key.bytes + sizeof ":services", job->key + sizeof ":jobs",
		job->key_len - sizeof ":jobs");
	return key;
}
