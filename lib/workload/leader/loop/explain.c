/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/loop/explain.h"

#include "core/base/time.h"
#include "workload/leader/decide/recovery.h"

/* The scene borrows from *ret_image, which the caller releases, also after a failure. */
static int update_scene(struct blx__reconcile *reconcile, struct blx__image **ret_image)
{
	const struct blx__reconcile_ops *ops = reconcile->ops;
	struct blx__scene *scene = &reconcile->scene;

	*ret_image = NULL;
	if (reconcile->term == 0 || reconcile->term == BLX__RECONCILE_REMOTE ||
		!reconcile->is_prepared || scene->kept_ago == NULL) {
		return BLX_EBUSY;
	}
	*ret_image = ops->pin(reconcile->data);
	if (*ret_image == NULL) {
		return BLX_ENOMEM;
	}
	if (ops->share != NULL) {
		scene->share = ops->share(reconcile->data);
	}
	scene->share.is_remote = false;
	return blx__scene_look(scene, blx__image_tree(*ret_image),
		blx__image_meta(*ret_image)->revision, ops->wall_ns(reconcile->data),
		scene->kept_ago, scene->data);
}

/* Returns how old the silences of the scene are. */
static int64_t age_ns_of(const struct blx__reconcile *reconcile)
{
	return (int64_t)reconcile->ops->leader_ns(reconcile->data) - reconcile->waits.now_ns;
}

int blx__reconcile_explain(
	struct blx__reconcile *reconcile, const char *name, struct blx__service_wait *ret_wait)
{
	struct blx__image *image;
	int rv = update_scene(reconcile, &image);
	const struct blx__scene_service *service =
		rv == 0 ? blx__scene_service_of(&reconcile->scene, name) : NULL;

	if (service != NULL) {
		blx__service_wait_of(&reconcile->scene, service, age_ns_of(reconcile), ret_wait);
	}
	blx__image_unref(image);
	return rv == 0 && service == NULL ? BLX_ENOENT : rv;
}

/* NULL: out of memory. */
static json_t *list_awaited_hosts(const struct blx__scene *scene)
{
	json_t *hosts = json_array();

	for (size_t i = 0; hosts != NULL && i < scene->nodes_count; i++) {
		const char *name = scene->nodes[i]->name;
		const struct blx__host_rule *rule =
			blx__recovery_awaits_host(scene, scene->nodes[i]);

		if (rule != NULL &&
			json_array_append_new(hosts,
				json_pack("{s:s, s:s, s:s+, s:s, s:s+++}", "node", name, "state",
					rule->name, "text", name, rule->cause, "when", rule->when,
					"command", "blixard node ", rule->verb, " ", name)) != 0) {
			json_decref(hosts);
			hosts = NULL;
		}
	}
	return hosts;
}

/* NULL: out of memory. */
static json_t *describe_recovery(const struct blx__scene *scene, int64_t age_ns)
{
	int64_t left_ms = (blx__recovery_longest_left_ns(scene) - age_ns) / BLX__NS_PER_MS;

	if (!blx__recovery_is_open(scene) || scene->services_count == 0) {
		return json_object();
	}
	return json_pack("{s:s, s:s, s:s, s:I, s:o}", "for", "Recovery", "node", "", "text",
		"the hosts of the former cluster", "left_ms",
		(json_int_t)(left_ms > 0 ? left_ms : 0), "hosts", list_awaited_hosts(scene));
}

int blx__reconcile_explain_recovery(struct blx__reconcile *reconcile, json_t **ret_wait)
{
	struct blx__image *image;
	int rv = update_scene(reconcile, &image);

	if (rv == 0) {
		*ret_wait = describe_recovery(&reconcile->scene, age_ns_of(reconcile));
		rv = *ret_wait != NULL ? 0 : BLX_ENOMEM;
	}
	blx__image_unref(image);
	return rv;
}
