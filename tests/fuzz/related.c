/* SPDX-License-Identifier: Apache-2.0 */
/* What a member reads about related clusters. The first byte selects a message of the exchange as a
 * stranger sends it, a report with a right proof, or the stored list of former members. */
#include "targets.h"

#include "cluster/group/ancestry.h"
#include "cluster/net/meet.h"
#include "core/base/codec.h"
#include "core/base/mem.h"

#include <string.h>

enum { PROVED = BLX__MEET_DONE + 1, FORMER, KINDS };

static const uint8_t secret[BLX__SECRET_LEN] = {1, 2, 3};

/* No input has a proof for these nonces. */
static void run_stranger(enum blx__meet_step step, const uint8_t *data, size_t len)
{
	struct blx__meet meet = {.step = step, .nonces = {.dials = {7}, .listens = {8}}};
	struct blx__meet_report report;

	FUZZ_ALWAYS(blx__meet_decode(&meet, secret, data, len, &report) != 0 ||
		    step == BLX__MEET_NONCE);
}

static void check_encodes_again(const struct blx__meet_report *first)
{
	struct blx__meet sender = {.step = BLX__MEET_ANSWER};
	struct blx__meet receiver = sender;
	struct blx__meet_report second = {.has_leader = false};
	struct blx__buf buf = {0};

	FUZZ_HOLDS(blx__meet_encode(&sender, secret, first, &buf) == 0 &&
		   blx__meet_decode(&receiver, secret, buf.data, buf.len, &second) == 0 &&
		   strcmp(first->name, second.name) == 0 && first->has_leader == second.has_leader);
	blx__meet_list_foreach (name, &first->services) {
		FUZZ_HOLDS(
			strchr(name, '\n') == NULL && blx__meet_list_has(&second.services, name));
	}
	blx__buf_finish(&buf);
}

static void run_proved(const uint8_t *data, size_t len)
{
	struct blx__meet meet = {.step = BLX__MEET_REPORT};
	size_t head = 1 + sizeof meet.binding;
	struct blx__meet_report report;
	uint8_t proof[BLX__MAC_LEN];
	struct blx__buf buf = {0};

	blx__put_u8(&buf, BLX__MEET_REPORT);
	blx__buf_append(&buf, meet.binding, sizeof meet.binding);
	blx__buf_append(&buf, data, len);
	if (blx__buf_ok(&buf) && blx__proof_make(secret, BLX__PROOF_DIALS, &meet.nonces, buf.data,
					 buf.len, proof) == 0) {
		int rv;

		blx__buf_append(&buf, proof, sizeof proof);
		rv = blx__buf_ok(&buf) ? blx__meet_decode(&meet, secret, buf.data + head,
						 buf.len - head, &report)
				       : BLX_ENOMEM;
		FUZZ_ALWAYS(rv != BLX_EPERM);
		if (rv == 0) {
			check_encodes_again(&report);
		}
	}
	blx__buf_finish(&buf);
}

static void run_former(const uint8_t *data, size_t len)
{
	BLX__CLEANUP_FREE struct blx__former *former = blx__calloc(1, sizeof *former);
	char text[BLX__SERVER_TEXT_SIZE];

	if (former == NULL || blx__former_decode(data, len, former) != 0) {
		return;
	}
	for (unsigned i = 0; i < former->count; i++) {
		FUZZ_ALWAYS(blx__server_text(&former->list[i].server, text, sizeof text) == 0);
		FUZZ_ALWAYS(blx__address_valid(former->list[i].server.address));
	}
}

static void run(const uint8_t *data, size_t len)
{
	if (len == 0) {
		return;
	}
	if (data[0] % KINDS == FORMER) {
		run_former(data + 1, len - 1);
	} else if (data[0] % KINDS == PROVED) {
		run_proved(data + 1, len - 1);
	} else {
		run_stranger(data[0] % KINDS, data + 1, len - 1);
	}
}

static void seed_message(const char *name, uint8_t kind, enum blx__meet_step step)
{
	struct blx__meet_report report = {.name = "n2", .address = "10.0.0.2:7400"};
	struct blx__meet meet = {.step = step};
	struct blx__buf buf = {0};

	blx__meet_list_add(&report.services, "db");
	blx__meet_list_add(&report.services, "web");
	blx__meet_list_add(&report.members, "10.0.0.3:7400");
	blx__put_u8(&buf, kind);
	FUZZ_ALWAYS(blx__meet_encode(&meet, secret, &report, &buf) == 0);
	buf.len -= kind == PROVED ? BLX__MAC_LEN : 0;
	fuzz_seed_buf(name, &buf);
}

static void seed(void)
{
	seed_message("nonce", BLX__MEET_NONCE, BLX__MEET_NONCE);
	seed_message("challenge", BLX__MEET_CHALLENGE, BLX__MEET_CHALLENGE);
	seed_message("replayed-report", BLX__MEET_REPORT, BLX__MEET_REPORT);
	seed_message("after-the-end", BLX__MEET_DONE, BLX__MEET_ANSWER);
	seed_message("report", PROVED, BLX__MEET_REPORT);
	fuzz_seed_kind("former", FORMER,
		"[{\"cluster\":\"73c3ed68fec4d0029c9cef871aaba25e\",\"member\":\"n2@10.0.0.2:"
		"7400\","
		"\"voters\":3,\"has_secret\":true},{\"member\":\"n3\"}]");
}

const struct fuzz_target fuzz_related = {
	.name = "related", .run = run, .seed = seed, .len_max = 4096};
