/* SPDX-License-Identifier: Apache-2.0 */
#include "formats.h"

#include "cluster.h"
#include "cluster/group/version.h"
#include "cluster/member/impl.h"
#include "mutate.h"

#include <stddef.h>

/* A cluster that is upgraded goes to the next version: often from the last release,
 * and otherwise from the three before it. */
#define OLDER(seed) ((seed) % 4 == 3 ? 3 : (seed) % 4 == 0 ? 4 : (seed) % 8 == 1 ? 5 : 6)
#define NEWER       (BLX__FORMAT + 1)

#define OPTIONAL    61
#define REQUIRED    62

/* Items without content, as blx__ext_add() writes them. */
static const uint8_t items[] = {2 * OPTIONAL, 0, 2 * REQUIRED + 1, 0};

uint32_t __real_blx__format(void);
uint32_t __wrap_blx__format(void);
uint64_t __real_blx__format_items(enum blx__format_place place, uint32_t version);
uint64_t __wrap_blx__format_items(enum blx__format_place place, uint32_t version);
void __real_blx__ext_put(
	struct blx__buf *buf, enum blx__format_place place, const struct blx__ext *ext);
void __wrap_blx__ext_put(
	struct blx__buf *buf, enum blx__format_place place, const struct blx__ext *ext);

/* The member that runs now; NULL: the simulator itself. */
static const struct sim_member *current(void)
{
	const struct sim_env *env = sim_env_current();

	return env != NULL ? blx__container_of(env, struct sim_member, env) : NULL;
}

/* The simulator reads what any member writes. */
uint32_t __wrap_blx__format(void)
{
	const struct sim_member *member = current();

	if (member == NULL || member->newer) {
		return NEWER;
	}
	return member->cluster->plan->upgrade ? OLDER(member->cluster->plan->seed)
					      : __real_blx__format();
}

uint64_t __wrap_blx__format_items(enum blx__format_place place, uint32_t version)
{
	uint64_t known = __real_blx__format_items(place, version);

	return version >= NEWER ? known | UINT64_C(1) << OPTIONAL | UINT64_C(1) << REQUIRED : known;
}

bool sim_formats_raised(const struct sim_member *member)
{
	return member->node != NULL && blx__group_machine(member->node->group) != NULL &&
	       blx__group_version(member->node->group) >= NEWER;
}

struct blx__ext sim_formats_hint(const struct sim_member *member)
{
	return (struct blx__ext){.data = items, .len = member->newer ? 2 : 0};
}

void __wrap_blx__ext_put(
	struct blx__buf *buf, enum blx__format_place place, const struct blx__ext *ext)
{
	const struct sim_member *member = current();
	struct blx__ext_item item;
	struct blx__buf more;
	size_t len = sizeof items;

	if (member == NULL || !member->newer || blx__ext_find(ext, OPTIONAL, &item)) {
		__real_blx__ext_put(buf, place, ext);
		return;
	}
	if (!sim_formats_raised(member) &&
		(sim_mutations.which != SIM_MUTATE_EARLY_FORMAT || place != BLX__FORMAT_ENTRY)) {
		len = 2;
	} else if (member->cluster->handles != NULL) {
		/* Older clients would refuse the required item, so they are upgraded first. */
		member->cluster->members[SIM_CLIENT_HOST].newer = true;
	}
	blx__buf_init(&more);
	blx__buf_append(&more, ext->data, ext->len);
	blx__buf_append(&more, items, len);
	__real_blx__ext_put(buf, place, &(struct blx__ext){.data = more.data, .len = more.len});
	blx__buf_finish(&more);
}
