/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/scene/scene_index.h"

#include "store/record/deployment/copy.h"

#include <stdio.h>
#include <string.h>

static const size_t link_offsets[BLX__SCENE_INDEXES] = {
	[BLX__SERVICES_BY_OWNER] = offsetof(struct blx__scene_service, by_owner),
	[BLX__SERVICES_BY_PARTNER] = offsetof(struct blx__scene_service, by_partner),
	[BLX__SERVICES_BY_COLOCATION] = offsetof(struct blx__scene_service, by_colocation),
	[BLX__SERVICES_BY_UNIT] = offsetof(struct blx__scene_service, by_unit),
	[BLX__USES_BY_UNIT] = offsetof(struct blx__scene_use, by_unit),
	[BLX__CLAIMS_BY_VM] = offsetof(struct blx__scene_claim, by_vm),
};

uint64_t blx__index_key(const char *name)
{
	return blx__table_hash(name, strlen(name));
}

struct blx__table_link *blx__index_link(enum blx__scene_index index, void *entry)
{
	return (void *)((char *)entry + link_offsets[index]);
}

void *blx__index_entry(enum blx__scene_index index, struct blx__table_link *link)
{
	return (char *)link - link_offsets[index];
}

const void *blx__index_next(
	const struct blx__scene *scene, enum blx__scene_index index, uint64_t key, const void *last)
{
	size_t offset = link_offsets[index];
	struct blx__table_link *link =
		last != NULL ? blx__table_find_next((const void *)((const char *)last + offset))
			     : blx__table_find(&scene->indexes[index], key);

	return link != NULL ? blx__index_entry(index, link) : NULL;
}

size_t blx__scene_find_copies(
	const struct blx__scene *scene, const char *deployment, size_t *ret_first)
{
	const struct blx__roll *services = &scene->rolls[BLX__SCENE_SERVICES];
	char prefix[BLX_NAME_SIZE + 1];
	size_t end;

	(void)snprintf(prefix, sizeof prefix, "%.63s.", deployment);
	*ret_first = blx__roll_seek(services, prefix);
	end = *ret_first;
	while (end < services->count && blx__copy_name_is_of(services->list[end], deployment)) {
		end++;
	}
	return end - *ret_first;
}

const struct blx__scene_deployment *blx__scene_deployment_of(
	const struct blx__scene *scene, const struct blx__scene_service *copy)
{
	char name[BLX_NAME_SIZE] = "";

	memcpy(name, copy->name, strcspn(copy->name, "."));
	return blx__roll_find(&scene->rolls[BLX__SCENE_DEPLOYMENTS], name);
}
