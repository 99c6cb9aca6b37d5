/* SPDX-License-Identifier: Apache-2.0 */
/* The calls on a running member that wait for its cluster: readiness, and leaving. */
#include "client/kit/await.h"
#include "client/kit/deadline.h"
#include "client/kit/leave.h"
#include "cluster/embed/node.h"
#include "cluster/member/module.h"
#include "core/base/opts.h"
#include "core/os/cancel.h"

#define POLL_MS 20

static int check_running(blx_node *node, const char *what, blx_error *error)
{
	int rv = blx__api_node_usable(node, what, error);

	if (rv == 0 && blx__api_node_on_loop(node)) {
		return blx__error_set(error, BLX_EINVAL,
			"%s: the call blocks, so it is not allowed on the member's loop thread",
			what);
	}
	if (rv == 0 && (!blx__api_node_runs(node) || blx_node_failure(node, NULL) != 0)) {
		return blx__error_set(error, BLX_EUNAVAILABLE, "%s: the member does not run", what);
	}
	return rv;
}

static int check_ready(struct blx__await *await, blx_error *error)
{
	static const char what[] = "wait until the member is ready";
	blx_node *node = await->data;
	int rv = check_running(node, what, error);
	const char *lack = blx__node_lack(node->node);
	struct blx__node_view view;

	blx__node_view(node->node, &view);
	view.is_removed = view.is_removed || node->has_left;
	if (rv != 0 || (lack == NULL && !view.is_removed)) {
		return rv;
	}
	if (view.is_removed) {
		return blx__error_set(error, BLX_EREMOVED,
			"%s: it was removed from its cluster; to rejoin, start with an empty "
			"directory and a new token",
			what);
	}
	(void)blx__error_set(error, BLX_ETIMEOUT, "%s: %s", what, lack);
	return BLX__AWAIT_PENDING;
}

/* For BLX_NODE_NO_WAIT. A failure of the opening is returned as blx_node_create() would. */
static int await_begin(blx_node *node, uint64_t until_ns, blx_error *error)
{
	static const char what[] = "wait until the member is ready";
	int rv = blx__api_node_usable(node, what, error);

	while (rv == 0 && node->opener != NULL && !node->has_begun) {
		rv = check_running(node, what, error);
		if (rv != 0 && blx__opener_failure(node->opener, NULL) != 0) {
			rv = blx__opener_failure(node->opener, error);
		}
		if (rv == 0 && blx__client_now_ns() >= until_ns) {
			blx_error cause = BLX_ERROR_INIT;

			blx__opener_cause(node->opener, &cause);
			rv = blx__error_set(error, BLX_ETIMEOUT, "%s: %.200s", what, cause.message);
		}
		rv = rv != 0 ? rv : blx__pause(POLL_MS, error);
	}
	return rv;
}

int blx_node_ready_wait(blx_node *node, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__await await = {.until_ns = blx__until_ns(timeout_ms),
		.poll_ms = POLL_MS,
		.check = check_ready,
		.data = node};
	int rv = await_begin(node, await.until_ns, error);

	await.client = blx_node_client(node);
	return rv != 0 ? rv : blx__await(&await, error);
}

int blx_node_leave(blx_node *node, const blx_leave_opts *opts, blx_error *error)
{
	BLX__ENTER(error);

	int rv = check_running(node, "leave", error);

	rv = rv != 0 ? rv : blx__api_node_open_check(node, "leave", error);
	rv = rv != 0 ? rv
		     : blx__leave(node->client, opts, blx__node_drain_calls(node->node), error);
	if (rv == 0) {
		node->has_left = true;
	}
	return rv;
}
