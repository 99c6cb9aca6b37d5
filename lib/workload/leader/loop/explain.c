/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/loop/explain.h"

static int explain_in(struct blx__reconcile *reconcile, const struct blx__image *image,
	const char *name, struct blx__service_wait *ret_wait)
{
	const struct blx__reconcile_ops *ops = reconcile->ops;
	struct blx__scene *scene = &reconcile->scene;
	const struct blx__scene_service *service;
	int rv;

	if (ops->share != NULL) {
		scene->share = ops->share(reconcile->data);
	}
	scene->share.is_remote = false;
	rv = blx__scene_look(scene, blx__image_tree(image), blx__image_meta(image)->revision,
		ops->wall_ns(reconcile->data), scene->kept_ago, scene->data);
	if (rv != 0) {
		return rv;
	}
	service = blx__scene_service_of(scene, name);
	if (service == NULL) {
		return BLX_ENOENT;
	}
	blx__service_wait_of(scene, service,
		(int64_t)ops->leader_ns(reconcile->data) - reconcile->waits.now_ns, ret_wait);
	return 0;
}

int blx__reconcile_explain(
	struct blx__reconcile *reconcile, const char *name, struct blx__service_wait *ret_wait)
{
	struct blx__image *image;
	int rv;

	if (reconcile->term == 0 || reconcile->term == BLX__RECONCILE_REMOTE ||
		!reconcile->is_prepared || reconcile->scene.kept_ago == NULL) {
		return BLX_EBUSY;
	}
	image = reconcile->ops->pin(reconcile->data);
	rv = image != NULL ? explain_in(reconcile, image, name, ret_wait) : BLX_ENOMEM;
	blx__image_unref(image);
	return rv;
}
