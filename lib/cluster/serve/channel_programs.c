/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/serve/channel_programs.h"

#include "store/kv/path.h"
#include "store/machine/access/access.h"

#include <stdio.h>

/* Every member fetches for itself. A user could read the programs of other teams. */
static int permit_read(
	const struct blx__pass *pass, const struct blx__subject *subject, blx_error *error)
{
	static const uint8_t root[1];

	return subject->kind == BLX__SUBJECT_MEMBER || !pass->is_bound ||
			       blx__pass_allows_below(pass, BLX__RIGHT_ADMIN, root, 0)
		       ? 0
		       : blx__access_refuse(subject, BLX__RIGHT_ADMIN, root, 0, error);
}

int blx__channel_program_permit(const struct blx__pass *pass, const struct blx__channel_spec *spec,
	const struct blx__subject *subject, blx_error *error)
{
	static const char *const dirs[] = {":deployments", ":jobs", ":services"};
	struct blx__key key;

	if (spec->kind == BLX__CHANNEL_PROGRAM_READ) {
		return permit_read(pass, subject, error);
	}
	for (size_t i = 0; i < sizeof dirs / sizeof dirs[0]; i++) {
		int rv = blx__key_child("a service", dirs[i], spec->name, &key, error);

		if (rv != 0 || !pass->is_bound ||
			blx__pass_allows(pass, BLX__RIGHT_SVC, key.bytes, key.len)) {
			return rv;
		}
	}
	return blx__access_refuse(subject, BLX__RIGHT_SVC, key.bytes, key.len, error);
}

int blx__channel_program_compose(
	const struct blx__channel_spec *spec, struct blx__buf *line, blx_error *error)
{
	char text[BLX__DIGEST_SIZE + 80];

	PRE(blx__digest_is_valid(spec->digest)); /* so it needs no escaping */

	if (spec->kind == BLX__CHANNEL_PROGRAM_READ) {
		(void)snprintf(text, sizeof text,
			"{\"verb\":\"send\",\"sha256\":\"%s\",\"offset\":%llu}\n", spec->digest,
			(unsigned long long)spec->amount);
	} else {
		(void)snprintf(text, sizeof text,
			"{\"verb\":\"receive\",\"sha256\":\"%s\",\"upload\":true}\n", spec->digest);
	}
	blx__buf_append(line, text, strlen(text));
	return blx__buf_ok(line) ? 0 : blx__error_set(error, BLX_ENOMEM, "out of memory");
}
