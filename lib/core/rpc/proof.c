/* SPDX-License-Identifier: Apache-2.0 */
#include "core/rpc/proof.h"

#include "core/base/assert.h"
#include "core/base/buf.h"
#include "core/base/codec.h"

#include <blixard/error.h>

int blx__proof_make(const uint8_t secret[BLX__SECRET_LEN], enum blx__proof_side side,
	const struct blx__proof_context *context, const void *hello, size_t len,
	uint8_t ret_proof[BLX__MAC_LEN])
{
	struct blx__buf bytes;
	int rv = BLX_ENOMEM;

	PRE(secret != NULL); /* an empty one would prove nothing */

	blx__buf_init(&bytes);
	blx__put_text(&bytes, "blixard hello");
	blx__put_u8(&bytes, (uint8_t)side);
	blx__buf_append(&bytes, context, sizeof *context);
	blx__buf_append(&bytes, hello, len);
	if (blx__buf_ok(&bytes)) {
		rv = blx__mac(secret, BLX__SECRET_LEN, bytes.data, bytes.len, ret_proof);
	}
	blx__buf_finish(&bytes);
	return rv;
}
