/* SPDX-License-Identifier: Apache-2.0 */
/* What members report to each other about their disks and links. The first byte selects the payload
 * of BLX__KIND_DISK_SPEED or of BLX__KIND_LINK_FAULTS. */
#include "targets.h"

#include "cluster/group/io/disk_speed.h"
#include "cluster/member/link_faults.h"

enum { DISK_SPEED, LINK_FAULTS, KINDS };

/* The sender has been removed, so no row is passed on, which would need connections. */
enum { OWN = 1, SENDER = 4 };

static const struct blx__members members = {.count = 3,
	.list = {{.id = OWN, .name = "n1"}, {.id = 2, .name = "n2"}, {.id = 3, .name = "n3"}}};

static bool is_same_report(const struct blx__speed_report *a, const struct blx__speed_report *b)
{
	return a->sync_ms == b->sync_ms && !blx__speed_report_differs(a, b);
}

static void run_disk_speed(struct blx__reader *reader)
{
	struct blx__speed_table table = {0};
	uint8_t bytes[BLX__SPEED_REPORT_SIZE];
	struct blx__speed_report first;
	struct blx__speed_report second;

	if (!blx__speed_report_decode(reader, &first)) {
		return;
	}
	blx__speed_report_encode(&first, bytes);
	*reader = blx__reader_of(bytes, sizeof bytes);
	FUZZ_ALWAYS(blx__speed_report_decode(reader, &second) && is_same_report(&first, &second));
	blx__speed_table_set(&table, SENDER, &first);
	second = blx__speed_table_get(&table, SENDER);
	FUZZ_ALWAYS(is_same_report(&first, &second));
}

static void run_link_faults(struct blx__reader *reader)
{
	const struct blx__link_view view = {.members = &members, .own_id = OWN};
	struct blx__link_faults faults = {0};
	json_t *shown;

	blx__link_faults_on_frame(&faults, &view, SENDER, reader);
	FUZZ_ALWAYS(faults.count < members.count);
	for (unsigned i = 0; i < faults.count; i++) {
		const struct blx__link_row *row = &faults.rows[i];

		FUZZ_ALWAYS(row->to == OWN && row->fault.loss_percent <= 100);
		FUZZ_ALWAYS((blx__link_faults_between(&faults, OWN, row->from).dropped_bytes !=
				    0) == (row->fault.loss_percent == 0));
	}
	shown = blx__link_faults_json(&faults, &view);
	FUZZ_HOLDS(json_array_size(shown) == faults.count);
	json_decref(shown);
	blx__link_faults_finish(&faults);
}

static void run(const uint8_t *data, size_t len)
{
	struct blx__reader reader = blx__reader_of(data, len);

	if (blx__get_u8(&reader) % KINDS == DISK_SPEED) {
		run_disk_speed(&reader);
	} else {
		run_link_faults(&reader);
	}
}

static void seed_disk_speed(const char *name, size_t len)
{
	uint8_t bytes[BLX__SPEED_REPORT_SIZE];
	struct blx__buf buf = {0};

	blx__speed_report_encode(&(struct blx__speed_report){250, true, false, true}, bytes);
	blx__put_u8(&buf, DISK_SPEED);
	blx__buf_append(&buf, bytes, len);
	fuzz_seed_buf(name, &buf);
}

static void add_row(struct blx__buf *buf, uint64_t from, uint64_t to, uint32_t dropped_bytes,
	uint8_t loss_percent)
{
	blx__put_u64(buf, from);
	blx__put_u64(buf, to);
	blx__put_u32(buf, dropped_bytes);
	blx__put_u8(buf, loss_percent);
	blx__put_u8(buf, 0);
}

static void seed(void)
{
	struct blx__buf buf = {0};

	seed_disk_speed("slow-disk", BLX__SPEED_REPORT_SIZE);
	seed_disk_speed("short-report", BLX__SPEED_REPORT_SIZE - 1);
	blx__put_u8(&buf, LINK_FAULTS);
	add_row(&buf, 2, OWN, 0, 5);
	add_row(&buf, 3, OWN, 0, 100);
	add_row(&buf, 2, OWN, 1500, 0); /* replaces the first */
	add_row(&buf, 2, 3, 1500, 0);   /* of others */
	add_row(&buf, 9, OWN, 0, 5);    /* of no member */
	add_row(&buf, 3, OWN, 1500, 5); /* has two faults */
	fuzz_seed_buf("links", &buf);
}

const struct fuzz_target fuzz_reports = {
	.name = "reports", .run = run, .seed = seed, .len_max = 1024};
