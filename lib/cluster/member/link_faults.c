/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/member/link_faults.h"

#include "cluster/net/peers.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/log.h"
#include "core/base/mem.h"

/* ---- the table ---- */

void blx__link_faults_finish(struct blx__link_faults *faults)
{
	blx__free(faults->rows);
	faults->rows = NULL;
	faults->count = 0;
}

/* NULL: it is not a member. */
static const char *name_of(const struct blx__link_view *view, uint64_t id)
{
	const struct blx__member *member = blx__members_find(view->members, id);

	return member != NULL ? member->name : NULL;
}

static bool joins_members(const struct blx__link_view *view, const struct blx__link_row *row)
{
	return row->from != row->to && name_of(view, row->from) != NULL &&
	       name_of(view, row->to) != NULL;
}

static void log_begin(const struct blx__link_view *view, const struct blx__link_row *row)
{
	if (row->fault.dropped_bytes != 0) {
		blx__log(BLX__LOG_WARN, "peers",
			"%s: the link to %s drops packets of %u bytes and carries small ones: "
			"check the MTU along the path",
			name_of(view, row->from), name_of(view, row->to), row->fault.dropped_bytes);
	} else {
		blx__log(BLX__LOG_WARN, "peers",
			"%s: the link to %s loses about %u %% of its packets",
			name_of(view, row->from), name_of(view, row->to), row->fault.loss_percent);
	}
}

/* Without memory or a free row, the fault is stored when it is repeated. */
static void store_row(struct blx__link_faults *faults, const struct blx__link_view *view,
	const struct blx__link_row *row)
{
	unsigned i = 0;

	PRE(joins_members(view, row));

	if (faults->rows == NULL) {
		faults->rows = blx__calloc(BLX__LINK_FAULTS_MAX, sizeof *faults->rows);
	}
	if (faults->rows == NULL) {
		return;
	}
	while (i < faults->count &&
		(faults->rows[i].from != row->from || faults->rows[i].to != row->to)) {
		i++;
	}
	if (i == BLX__LINK_FAULTS_MAX) {
		return;
	}
	if (row->from == view->own_id &&
		(i == faults->count ||
			faults->rows[i].fault.dropped_bytes != row->fault.dropped_bytes)) {
		log_begin(view, row);
	}
	faults->count += i == faults->count;
	faults->rows[i] = *row;
	faults->rows[i].expires_ns = view->now_ns + BLX__LINK_FAULTS_KEPT_MS * BLX__NS_PER_MS;
}

static void expire_rows(struct blx__link_faults *faults, const struct blx__link_view *view)
{
	unsigned kept = 0;

	for (unsigned i = 0; i < faults->count; i++) {
		const struct blx__link_row *row = &faults->rows[i];

		if (joins_members(view, row) && view->now_ns < row->expires_ns) {
			faults->rows[kept++] = *row;
		} else if (joins_members(view, row) && row->from == view->own_id) {
			blx__log(BLX__LOG_INFO, "peers",
				"%s: the fault of the link to %s has ended",
				name_of(view, row->from), name_of(view, row->to));
		}
	}
	faults->count = kept;
	if (kept == 0) {
		blx__link_faults_finish(faults);
	}
}

struct blx__link_fault blx__link_faults_between(
	const struct blx__link_faults *faults, uint64_t a, uint64_t b)
{
	struct blx__link_fault found = {0};

	for (unsigned i = 0; i < faults->count; i++) {
		const struct blx__link_row *row = &faults->rows[i];

		if ((row->from != a || row->to != b) && (row->from != b || row->to != a)) {
			continue;
		}
		if (row->fault.dropped_bytes != 0) {
			return row->fault;
		}
		found = row->fault;
	}
	return found;
}

/* ---- frames ---- */

static void row_encode(struct blx__buf *bytes, const struct blx__link_row *row)
{
	blx__put_u64(bytes, row->from);
	blx__put_u64(bytes, row->to);
	blx__put_u32(bytes, row->fault.dropped_bytes);
	blx__put_u8(bytes, (uint8_t)row->fault.loss_percent);
	blx__put_u8(bytes, row->fault.is_ipv6);
}

/* Returns false at the end, and for a row that does not have exactly one fault. */
static bool row_decode(struct blx__reader *reader, struct blx__link_row *row)
{
	row->from = blx__get_u64(reader);
	row->to = blx__get_u64(reader);
	row->fault.dropped_bytes = blx__get_u32(reader);
	row->fault.loss_percent = blx__get_u8(reader);
	row->fault.is_ipv6 = blx__get_u8(reader) != 0;
	return blx__reader_ok(reader) && row->fault.loss_percent <= 100 &&
	       (row->fault.dropped_bytes != 0) != (row->fault.loss_percent != 0);
}

/* A member that misses the frame gets the next one. */
static void send_rows(const struct blx__link_view *view, uint64_t id, const struct blx__buf *bytes)
{
	if (blx__buf_ok(bytes) && blx__peers_format(view->peers, id) >= BLX__FORMAT_LINK_FAULTS) {
		(void)blx__peers_send(
			view->peers, id, BLX__KIND_LINK_FAULTS, bytes->data, bytes->len);
	}
}

static void repeat_own(struct blx__link_faults *faults, const struct blx__link_view *view)
{
	const struct blx__members *members = view->members;
	struct blx__buf bytes;

	blx__buf_init(&bytes);
	for (unsigned i = 0; i < members->count; i++) {
		struct blx__link_row row = {.from = view->own_id,
			.to = members->list[i].id,
			.fault = blx__quality_fault(view->peers, members->list[i].id)};

		if ((row.fault.dropped_bytes != 0 || row.fault.loss_percent != 0) &&
			joins_members(view, &row)) {
			store_row(faults, view, &row);
			row_encode(&bytes, &row);
		}
	}
	for (unsigned i = 0; bytes.len > 0 && i < members->count; i++) {
		send_rows(view, members->list[i].id, &bytes);
	}
	blx__buf_finish(&bytes);
}

void blx__link_faults_tick(struct blx__link_faults *faults, const struct blx__link_view *view)
{
	blx__quality_tick(view->peers);
	if (view->now_ns >= faults->repeat_due_ns) {
		faults->repeat_due_ns = view->now_ns + BLX__LINK_FAULTS_REPEAT_MS * BLX__NS_PER_MS;
		repeat_own(faults, view);
		expire_rows(faults, view);
	}
}

static void pass_on(const struct blx__link_view *view, const struct blx__link_row *row)
{
	struct blx__buf bytes;

	blx__buf_init(&bytes);
	row_encode(&bytes, row);
	send_rows(view, row->to, &bytes);
	blx__buf_finish(&bytes);
}

/* A row is passed on only to its receiver, which keeps it. So no row can circle. */
void blx__link_faults_on_frame(struct blx__link_faults *faults, const struct blx__link_view *view,
	uint64_t sender, struct blx__reader *reader)
{
	struct blx__link_row row = {0};

	for (unsigned i = 0; i < BLX__MEMBERS_MAX && row_decode(reader, &row); i++) {
		if (!joins_members(view, &row) || (row.from != sender && row.to != view->own_id)) {
			continue;
		}
		store_row(faults, view, &row);
		if (row.to != view->own_id) {
			pass_on(view, &row);
		}
	}
}

/* ---- reports ---- */

static json_t *row_json(const struct blx__link_view *view, const struct blx__link_row *row)
{
	const char *from = name_of(view, row->from);
	const char *to = name_of(view, row->to);

	if (row->fault.dropped_bytes == 0) {
		return json_pack("{s:s, s:s, s:s, s:i}", "from", from, "to", to, "fault", "loss",
			"loss_percent", (int)row->fault.loss_percent);
	}
	return json_pack("{s:s, s:s, s:s, s:I, s:i}", "from", from, "to", to, "fault", "mtu",
		"packet_bytes", (json_int_t)row->fault.dropped_bytes, "ip_version",
		row->fault.is_ipv6 ? 6 : 4);
}

json_t *blx__link_faults_json(
	const struct blx__link_faults *faults, const struct blx__link_view *view)
{
	json_t *list = json_array();

	for (unsigned i = 0; list != NULL && i < faults->count; i++) {
		if (joins_members(view, &faults->rows[i])) {
			(void)json_array_append_new(list, row_json(view, &faults->rows[i]));
		}
	}
	return list;
}

/* Each member exports only its own links, so that an alert fires once. */
static void add_own(const struct blx__link_faults *faults, const struct blx__link_view *view,
	bool dropped, struct blx__metrics *out)
{
	for (unsigned i = 0; i < view->members->count; i++) {
		const struct blx__member *peer = &view->members->list[i];
		struct blx__link_fault fault = {0};

		for (unsigned k = 0; k < faults->count; k++) {
			if (faults->rows[k].from == view->own_id &&
				faults->rows[k].to == peer->id) {
				fault = faults->rows[k].fault;
			}
		}
		if (peer->id != view->own_id) {
			blx__metric_value(out, BLX__LABELS("peer", peer->name),
				dropped ? fault.dropped_bytes : fault.loss_percent);
		}
	}
}

void blx__link_faults_metrics(const struct blx__link_faults *faults,
	const struct blx__link_view *view, struct blx__metrics *out)
{
	blx__quality_metrics(view->peers, out);
	blx__metric_begin(out, BLX__GAUGE, "peer_loss_percent",
		"Share of the packets of the last 30 s that were lost on the way, by peer; 0: "
		"less than 2 %.");
	add_own(faults, view, false, out);
	blx__metric_begin(out, BLX__GAUGE, "peer_black_hole_bytes",
		"Size of the packets that the path drops while it carries small ones, by peer; 0: "
		"none.");
	add_own(faults, view, true, out);
}
