/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/reach.h"

#include "core/base/margin.h"
#include "ops/base/json.h"
#include "ops/doctor/findings_disks.h"
#include "ops/doctor/findings_links.h"
#include "ops/doctor/scrape.h"

const char *blx__reach_absence(const struct exam *exam, const json_t *member)
{
	const char *why = blx__field_string(
		json_object_get(exam->survey, "silent"), blx__field_string(member, "name"));

	if (!json_is_true(json_object_get(member, "connected"))) {
		why = blx__field_string(member, "dial_error");
		return why[0] != '\0' ? why : "there is no connection";
	}
	return why[0] != '\0' ? why : NULL;
}

struct voters {
	const struct exam *exam;
	const json_t *names; /* as for blx__reach_margin() */
};

static bool is_voter(const json_t *member)
{
	return blx__field_is(member, "role", "voter");
}

/* Returns the voter with that number, as the status has it. NULL: it is not a member. */
static const json_t *voter_at(const struct voters *voters, unsigned number)
{
	const json_t *members = json_object_get(voters->exam->status, "members");
	const json_t *name = json_array_get(voters->names, number);
	unsigned count = 0;

	for (size_t i = 0; i < json_array_size(members); i++) {
		const json_t *member = json_array_get(members, i);

		if (name != NULL ? json_equal(name, json_object_get(member, "name"))
				 : is_voter(member) && count++ == number) {
			return member;
		}
	}
	return NULL;
}

/* A member whose metrics are missing reports no missing link. */
static bool lacks_link(const struct exam *exam, const json_t *member, const json_t *peer)
{
	const char *from = blx__field_string(member, "name");
	const char *to = blx__field_string(peer, "name");
	const json_t *scrape = json_object_get(exam->metrics, from);

	return blx__scrape_of_peer(scrape, "peer_connected", to) < 1 ||
	       blx__link_drops_large(exam->status, from, to);
}

static bool has_link(unsigned a, unsigned b, const void *data)
{
	const struct voters *voters = data;
	const json_t *one = voter_at(voters, a);
	const json_t *other = voter_at(voters, b);

	if (a == b) {
		return one != NULL && blx__reach_absence(voters->exam, one) == NULL &&
		       !blx__disk_hangs(voters->exam, blx__field_string(one, "name"));
	}
	return !lacks_link(voters->exam, one, other) && !lacks_link(voters->exam, other, one);
}

int blx__reach_margin(const struct exam *exam, const json_t *names)
{
	const json_t *members = json_object_get(exam->status, "members");
	unsigned count = (unsigned)json_array_size(names);

	for (size_t i = 0; names == NULL && i < json_array_size(members); i++) {
		count += is_voter(json_array_get(members, i));
	}
	return blx__margin(count, has_link, &(struct voters){exam, names});
}
