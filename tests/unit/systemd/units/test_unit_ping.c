/* SPDX-License-Identifier: Apache-2.0 */
/* A peer that answers pings, as every connection of sd-bus does, unless the test lets it hang. */
#include "core/os/uv_env.h"
#include "support/scratch.h"
#include "support/test.h"
#include "systemd/units/unit_impl.h"

#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static char dir[SCRATCH_SIZE];
static int listener;
static sd_bus *peer;
static bool peer_hangs;
static struct blx__env *env;
static struct blx__units *units;
static struct blx__unit_manager *manager;
static blx_unit_status seen;

static void on_changed(struct blx__unit_watch *watch, const blx_unit_status *status)
{
	seen = *status;
}

static struct blx__unit_watch watch = {.manager = "", .unit = "web.service", .changed = on_changed};

static int on_message(sd_bus_message *message, void *data, sd_bus_error *error)
{
	if (!sd_bus_message_is_method_call(message, NULL, "GetAll")) {
		return 0;
	}
	return sd_bus_reply_method_return(
		message, "a{sv}", 2, "LoadState", "s", "loaded", "ActiveState", "s", "active");
}

static void peer_accept(void)
{
	int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

	if (fd >= 0) {
		cr_assert_geq(sd_bus_new(&peer), 0);
		cr_assert_geq(sd_bus_set_fd(peer, fd, fd), 0);
		cr_assert_geq(sd_bus_set_server(peer, 1, (sd_id128_t){.bytes = {1}}), 0);
		cr_assert_geq(sd_bus_set_anonymous(peer, 1), 0);
		cr_assert_geq(sd_bus_add_filter(peer, NULL, on_message, NULL), 0);
		cr_assert_geq(sd_bus_start(peer), 0);
	}
}

static void on_turn(struct blx__timer *timer)
{
	blx__uv_env_stop(env);
}

/* Lets both ends work for a moment. */
static void turn(void)
{
	struct blx__timer timer;

	if (peer == NULL) {
		peer_accept();
	}
	while (peer != NULL && !peer_hangs && sd_bus_process(peer, NULL) > 0) {
	}
	blx__timer_init(&timer, on_turn, NULL);
	cr_assert_eq(blx__timer_start_ms(env, &timer, 1), 0);
	blx__uv_env_run(env);
}

static void begin(void)
{
	struct sockaddr_un at = {.sun_family = AF_UNIX};
	char address[sizeof at.sun_path + 32];
	char unit_dir[SCRATCH_SIZE + 16];
	struct blx__units_opts opts = {.address = address,
		.run_dir = dir,
		.unit_dir = unit_dir,
		.guard_command = "/usr/bin/blixard"};

	scratch_make(dir);
	(void)snprintf(unit_dir, sizeof unit_dir, "%s/units", dir);
	(void)snprintf(at.sun_path, sizeof at.sun_path, "%s/bus", dir);
	(void)snprintf(address, sizeof address, "direct:unix:path=%s", at.sun_path);
	listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	cr_assert_eq(bind(listener, (struct sockaddr *)&at, sizeof at), 0);
	cr_assert_eq(listen(listener, 1), 0);
	cr_assert_eq(blx__uv_env_create(&env, NULL), 0);
	cr_assert_eq(blx__units_create(env, &opts, &units, NULL), 0);
	manager = blx__unit_manager_find((struct blx__unit_bus *)units, "");
	cr_assert_eq(units->ops->watch(units, &watch, NULL), 0);
	while (seen.active != BLX_UNIT_ACTIVE) {
		turn();
	}
}

static void on_closed(void *data)
{
	blx__uv_env_stop(env);
}

static void end(void)
{
	(void)sd_bus_close_unref(peer);
	units->ops->close(units, on_closed, NULL);
	blx__uv_env_run(env);
	blx__units_destroy(units);
	blx__uv_env_destroy(env);
	(void)close(listener);
	scratch_remove(dir);
}

static void end_interval(void)
{
	manager->ping.timer.cb(&manager->ping.timer);
}

Test(unit_ping, a_manager_that_answers_is_never_lost, .init = begin, .fini = end)
{
	for (int i = 0; i < 5; i++) {
		end_interval();
		while (manager->ping.slot != NULL) {
			turn();
		}
		cr_assert_eq(manager->ping.missed, 0);
		cr_assert_eq(seen.active, BLX_UNIT_ACTIVE);
	}
}

Test(unit_ping, a_manager_that_hangs_is_lost_until_it_answers, .init = begin, .fini = end)
{
	peer_hangs = true;
	while (!blx__unit_manager_hangs(manager)) {
		end_interval();
	}
	while (seen.active != BLX_UNIT_LOST) {
		turn();
	}
	cr_assert_str_eq(seen.sub, BLX__SUB_HANGS);
	peer_hangs = false;
	while (seen.active != BLX_UNIT_ACTIVE) {
		turn();
	}
	cr_assert_not(blx__unit_manager_hangs(manager));
}
