/* SPDX-License-Identifier: Apache-2.0 */
/* Members in a main context of GLib. demo.h has the usage. */
#include "demo.h"

#include <glib.h>

struct source {
	GSource base;
	blx_node *node;
	int *running;
};

static gboolean on_prepare(GSource *base, gint *ret_timeout_ms)
{
	*ret_timeout_ms = blx_node_timeout_ms(((struct source *)base)->node);
	return *ret_timeout_ms == 0;
}

/* GLib itself checks whether the descriptor is readable. */
static gboolean on_check(GSource *base)
{
	return blx_node_timeout_ms(((struct source *)base)->node) == 0;
}

static gboolean on_dispatch(GSource *base, GSourceFunc unused, gpointer data)
{
	struct source *source = (struct source *)base;

	if (blx_node_process(source->node) == 0) {
		return G_SOURCE_CONTINUE;
	}
	--*source->running;
	return G_SOURCE_REMOVE;
}

static void attach(GMainContext *context, blx_node *node, int *running)
{
	static GSourceFuncs funcs = {
		.prepare = on_prepare, .check = on_check, .dispatch = on_dispatch};
	struct source *source = (struct source *)g_source_new(&funcs, sizeof *source);

	source->node = node;
	source->running = running;
	++*running;
	(void)g_source_add_unix_fd(&source->base, blx_node_fd(node), G_IO_IN);
	(void)g_source_attach(&source->base, context);
	g_source_unref(&source->base); /* the context keeps it */
}

int main(int argc, char **argv)
{
	struct demo demo;
	int running = 0;

	demo_start(&demo, argc, argv);
	for (int i = 0; i < demo.count; i++) {
		attach(NULL, demo.nodes[i], &running);
	}
	while (running > 0) {
		(void)g_main_context_iteration(NULL, TRUE);
	}
	return demo_finish(&demo);
}
