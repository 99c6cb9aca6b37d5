/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/net/meet.h"

#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/rpc/frame.h"

#include <string.h>

/* The lengths of its fields take less than the padding and the sizes in the struct. */
_Static_assert(sizeof(struct blx__meet_report) + BLX__MAC_LEN <= BLX__FRAME_LEN_HELLO_MAX,
	"a report fits into a frame of a joiner");

/* ---- lists ----------------------------------------------------------------------- */

/* The strings go to logs and to metrics. */
static bool is_printable(const char *string)
{
	for (const char *at = string; *at != '\0'; at++) {
		if ((unsigned char)*at < ' ' || *at == '\x7f') {
			return false;
		}
	}
	return string[0] != '\0';
}

void blx__meet_list_add(struct blx__meet_list *list, const char *string)
{
	size_t size = strlen(string) + 1;

	if (is_printable(string) && size <= sizeof list->strings - list->len) {
		memcpy(list->strings + list->len, string, size);
		list->len += size;
	}
}

bool blx__meet_list_has(const struct blx__meet_list *list, const char *string)
{
	blx__meet_list_foreach (each, list) {
		if (strcmp(each, string) == 0) {
			return true;
		}
	}
	return false;
}

static bool list_decode(struct blx__reader *reader, struct blx__meet_list *ret_list)
{
	const uint8_t *bytes = blx__get_bytes(reader, sizeof ret_list->strings, &ret_list->len);

	if (bytes == NULL || (ret_list->len > 0 && bytes[ret_list->len - 1] != '\0')) {
		return false;
	}
	memcpy(ret_list->strings, bytes, ret_list->len);
	blx__meet_list_foreach (string, ret_list) {
		if (!is_printable(string)) {
			return false;
		}
	}
	return true;
}

/* ---- reports --------------------------------------------------------------------- */

static void report_encode(struct blx__buf *buf, const struct blx__meet_report *report)
{
	blx__buf_append(buf, report->cluster_id, sizeof report->cluster_id);
	blx__put_text(buf, report->name);
	blx__put_text(buf, report->address);
	blx__put_u8(buf, report->has_leader);
	blx__put_bytes(buf, report->services.strings, report->services.len);
	blx__put_bytes(buf, report->members.strings, report->members.len);
}

/* A later version may append fields. */
static int report_decode(struct blx__reader *reader, struct blx__meet_report *ret_report)
{
	const uint8_t *cluster_id = blx__get_raw(reader, BLX__CLUSTER_ID_LEN);
	struct blx__meet_report report = {.has_leader = false};

	blx__get_text_into(reader, report.name, sizeof report.name);
	blx__get_text_into(reader, report.address, sizeof report.address);
	report.has_leader = blx__get_bool(reader);
	if (!list_decode(reader, &report.services) || !list_decode(reader, &report.members) ||
		!blx__name_valid(report.name) || !blx__address_valid(report.address)) {
		return BLX_EPROTO;
	}
	memcpy(report.cluster_id, cluster_id, sizeof report.cluster_id);
	*ret_report = report;
	return 0;
}

/* ---- messages -------------------------------------------------------------------- */

void blx__meet_init(struct blx__meet *meet, enum blx__proof_side side,
	const uint8_t nonce[BLX__NONCE_LEN], const struct blx__far_end *far_end)
{
	*meet = (struct blx__meet){.step = BLX__MEET_NONCE};
	memcpy(side == BLX__PROOF_DIALS ? meet->nonces.dials : meet->nonces.listens, nonce,
		BLX__NONCE_LEN);
	if (far_end->kind == BLX__FAR_KEY) {
		memcpy(meet->binding, far_end->binding, sizeof meet->binding);
	}
}

static int prove(const struct blx__meet *meet, const uint8_t secret[BLX__SECRET_LEN],
	const void *body, size_t len, uint8_t ret_proof[BLX__MAC_LEN])
{
	enum blx__proof_side side =
		meet->step == BLX__MEET_REPORT ? BLX__PROOF_DIALS : BLX__PROOF_LISTENS;
	struct blx__buf covered = {0};
	int rv;

	PRE(meet->step > BLX__MEET_NONCE && meet->step < BLX__MEET_DONE);

	blx__put_u8(&covered, (uint8_t)meet->step);
	blx__buf_append(&covered, meet->binding, sizeof meet->binding);
	blx__buf_append(&covered, body, len);
	rv = blx__buf_ok(&covered) ? blx__proof_make(secret, side, &meet->nonces, covered.data,
					     covered.len, ret_proof)
				   : BLX_ENOMEM;
	blx__buf_finish(&covered);
	return rv;
}

int blx__meet_encode(struct blx__meet *meet, const uint8_t secret[BLX__SECRET_LEN],
	const struct blx__meet_report *own, struct blx__buf *buf)
{
	uint8_t proof[BLX__MAC_LEN] = {0};
	size_t start = buf->len;
	int rv = 0;

	PRE(meet->step < BLX__MEET_DONE);

	if (meet->step >= BLX__MEET_REPORT) {
		report_encode(buf, own);
	} else {
		blx__buf_append(buf,
			meet->step == BLX__MEET_NONCE ? meet->nonces.dials : meet->nonces.listens,
			BLX__NONCE_LEN);
	}
	if (meet->step != BLX__MEET_NONCE && blx__buf_ok(buf)) {
		rv = prove(meet, secret, buf->data + start, buf->len - start, proof);
		blx__buf_append(buf, proof, sizeof proof);
	}
	meet->step++;
	return rv == 0 && blx__buf_ok(buf) ? 0 : BLX_ENOMEM;
}

static int check_proof(const struct blx__meet *meet, const uint8_t secret[BLX__SECRET_LEN],
	const uint8_t *body, size_t len)
{
	uint8_t proof[BLX__MAC_LEN];
	int rv = prove(meet, secret, body, len, proof);

	return rv != 0 || blx__mac_equal(proof, body + len) ? rv : BLX_EPERM;
}

int blx__meet_decode(struct blx__meet *meet, const uint8_t secret[BLX__SECRET_LEN],
	const void *message, size_t len, struct blx__meet_report *ret_report)
{
	size_t proof_len = meet->step != BLX__MEET_NONCE ? BLX__MAC_LEN : 0;
	struct blx__reader body;
	int rv = 0;

	if (meet->step == BLX__MEET_DONE || len < BLX__NONCE_LEN + proof_len) {
		return BLX_EPROTO;
	}
	body = blx__reader_of(message, len - proof_len);
	if (meet->step < BLX__MEET_REPORT) {
		memcpy(meet->step == BLX__MEET_NONCE ? meet->nonces.dials : meet->nonces.listens,
			message, BLX__NONCE_LEN);
	}
	if (meet->step != BLX__MEET_NONCE) {
		rv = check_proof(meet, secret, body.data, body.len);
	}
	if (rv == 0 && meet->step >= BLX__MEET_REPORT) {
		rv = report_decode(&body, ret_report);
	}
	meet->step = rv == 0 ? meet->step + 1 : BLX__MEET_DONE;
	return rv;
}
