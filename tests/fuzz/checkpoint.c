/* SPDX-License-Identifier: Apache-2.0 */
/* A record below /:waits. Each line that can be read must be the same after it is written and read
 * again. */
#include "targets.h"

#include "store/record/cluster/checkpoint_record.h"

#include <string.h>

static void check_read_again(uint64_t era, const struct blx__checkpoint_line *line)
{
	struct blx__checkpoint_line second;
	struct blx__reader reader;
	struct blx__buf bytes;
	uint64_t second_era;

	blx__buf_init(&bytes);
	blx__checkpoints_encode_era(&bytes, era);
	blx__checkpoints_encode_line(&bytes, line->spent_ms, line->key);
	reader = blx__reader_of(bytes.data, bytes.len);
	FUZZ_ALWAYS(!blx__buf_ok(&bytes) ||
		    (blx__checkpoints_decode_era(&reader, &second_era) && second_era == era &&
			    blx__checkpoints_decode_line(&reader, &second) &&
			    second.spent_ms == line->spent_ms &&
			    strcmp(second.key, line->key) == 0 && blx__reader_done(&reader)));
	blx__buf_finish(&bytes);
}

static void run(const uint8_t *data, size_t len)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct blx__checkpoint_line line;
	uint64_t era;

	if (!blx__checkpoints_decode_era(&reader, &era)) {
		return;
	}
	while (blx__checkpoints_decode_line(&reader, &line)) {
		/* A leader subtracts it from its own time. */
		FUZZ_ALWAYS(line.spent_ms <= BLX__CHECKPOINT_SPENT_MAX_MS);
		FUZZ_ALWAYS(blx__checkpoint_key_is_valid(line.key));
		check_read_again(era, &line);
	}
}

static void seed_of(const char *name, const char *text)
{
	struct blx__buf buf;

	blx__buf_init(&buf);
	blx__buf_append(&buf, text, strlen(text));
	fuzz_seed_buf(name, &buf);
}

static void seed(void)
{
	seed_of("two-hosts", "81985529216486\n4200 n3\n0 \n");
	seed_of("rollout", "7\n61000 rollout 18446744073709551615 2 web\n");
	seed_of("endless-silence", "7\n9999999999999999999 n1\n");
	seed_of("cut-short", "7\n12 n1");
}

const struct fuzz_target fuzz_checkpoint = {
	.name = "checkpoint", .run = run, .seed = seed, .len_max = 1024};
