/* SPDX-License-Identifier: Apache-2.0 */
/* The stamp in a service's directory, which the service's user can write: the bytes of the file. */
#include "targets.h"

#include "store/record/service/data_dir.h"

#include <string.h>

static void check_written_again(const struct blx__stamp_file *file)
{
	char text[BLX__STAMP_FILE_SIZE];
	struct blx__stamp_file again;
	size_t len = blx__stamp_file_encode(file, text);

	FUZZ_HOLDS(len > 0);
	if (len > 0 && blx__stamp_file_decode(text, len, &again) == 0) {
		FUZZ_HOLDS(again.state == file->state && again.id == file->id &&
			   again.serial == file->serial && strcmp(again.node, file->node) == 0 &&
			   strcmp(again.service, file->service) == 0 &&
			   strcmp(again.cluster, file->cluster) == 0 &&
			   strcmp(again.identity, file->identity) == 0);
	}
}

static void check_verdict(const struct blx__data_claim *claim, const struct blx__data_dir *dir)
{
	enum blx__data_refusal refusal = blx__data_judge(claim, dir);
	char why[BLX__DETAIL_MAX];
	struct blx__data_stamp next;
	struct blx__stamp_file file;

	if (refusal != BLX__DATA_PASSES) {
		blx__data_explain(claim, dir, refusal, why);
		FUZZ_ALWAYS(strstr(why, "--accept n1") != NULL);
		return;
	}
	FUZZ_ALWAYS(dir->file.state == BLX__STAMP_CURRENT && dir->file.id == claim->stamp.id &&
		    dir->file.serial >= claim->stamp.serial);
	blx__data_next_stamp(claim, dir, 1, &next, &file);
	FUZZ_ALWAYS(next.serial > claim->stamp.serial && next.serial <= BLX__STAMP_NUMBER_MAX);
}

static void run(const uint8_t *data, size_t len)
{
	const struct blx__data_claim claim = {.service = "db",
		.node = "n1",
		.path = "/srv/db",
		.kind = BLX__DATA_SHARED,
		.stamp = {.id = 7, .serial = 5, .node = "n2", .identity = "2a:0"}};
	struct blx__data_dir dir = {.exists = true, .inode = 42};

	if (blx__stamp_file_decode(data, len, &dir.file) != 0) {
		return;
	}
	FUZZ_ALWAYS(dir.file.state != BLX__STAMP_ABSENT);
	if (dir.file.state != BLX__STAMP_DAMAGED) {
		check_written_again(&dir.file);
	}
	check_verdict(&claim, &dir);
}

static void seed(void)
{
	fuzz_seed_text("current", "{\"id\":7,\"serial\":5,\"service\":\"db\",\"node\":\"n2\","
				  "\"state\":\"current\"}\n");
	fuzz_seed_text("sent",
		"{\"id\":8,\"serial\":9007199254740991,\"service\":\"\\u00e4\",\"node\":\"\","
		"\"state\":\"sent\",\"to\":1}  ");
	fuzz_seed_text("cluster",
		"{\"id\":7,\"serial\":5,\"service\":\"db\",\"node\":\"n2\","
		"\"state\":\"current\",\"cluster\":\"0123456789abcdef0123456789abcdef\"}\n");
	fuzz_seed_text("mistakes", "{\"id\":7,\"serial\":5,\"service\":\"db\",\"node\":3}");
}

const struct fuzz_target fuzz_stamp = {.name = "stamp", .run = run, .seed = seed, .len_max = 1200};
