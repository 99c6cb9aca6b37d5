/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/bus.h"

#include "core/base/assert.h"
#include "core/base/backoff.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/os/as_user.h"
#include "core/os/fd.h"
#include "core/os/uv_impl.h"
#include "store/record/table/names.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#define RETRY_MIN_MS 100
#define RETRY_MAX_MS 5000

/* Maximum number of messages in one turn. A peer may never stop sending, and the loop has
 * other work. */
#define MESSAGES_A_TURN 64

struct blx__bus {
	struct blx__env *env; /* borrowed */
	const struct blx__bus_cbs *cbs;
	void *data;
	char address[256];
	bool direct;
	long uid;              /* the manager's user; -1: this process's, or the system */
	struct blx__work work; /* connects to a user's bus */
	int work_fd;           /* result of work: a descriptor, or a negative errno */
	bool working;
	sd_bus *bus;
	int fd; /* a copy, because sd-bus closes its own at any time */
	int events;
	uv_poll_t poll;
	uv_timer_t timer;
	uv_prepare_t prepare;
	unsigned open; /* handles */
	bool told_up;
	bool failed; /* the connection is being closed and will be opened again */
	bool closing;
	struct blx__timer retry;
	uint32_t retry_ms;
	void (*close_cb)(void *data);
	void *close_data;
};

static void dial(struct blx__bus *bus);

sd_bus *blx__bus_get(struct blx__bus *bus)
{
	return bus->told_up && !bus->failed ? bus->bus : NULL;
}

bool blx__bus_is_direct(const struct blx__bus *bus)
{
	return bus->direct;
}

/* ---- ending a connection -------------------------------------------------------- */

static void finish(struct blx__bus *bus)
{
	void (*cb)(void *) = bus->close_cb;
	void *data = bus->close_data;

	PRE(bus->closing);
	PRE(bus->bus == NULL);
	PRE(bus->fd < 0);

	blx__timer_stop(bus->env, &bus->retry);
	blx__free(bus);
	cb(data);
}

static void after_connection(struct blx__bus *bus)
{
	bus->failed = false;
	if (bus->closing) {
		finish(bus);
		return;
	}
	(void)blx__timer_start_ms(
		bus->env, &bus->retry, blx__backoff_next(&bus->retry_ms, RETRY_MAX_MS));
}

static void on_handle_closed(uv_handle_t *handle)
{
	struct blx__bus *bus = handle->data;

	INVARIANT(bus->open > 0);
	if (--bus->open > 0) {
		return;
	}
	/* Runs outside of any call from sd-bus. */
	(void)close(bus->fd);
	bus->fd = -1;
	bus->bus = sd_bus_close_unref(bus->bus);
	after_connection(bus);
}

static void drop(struct blx__bus *bus)
{
	if (bus->failed) {
		return;
	}
	bus->failed = true;
	uv_close((uv_handle_t *)&bus->poll, on_handle_closed);
	uv_close((uv_handle_t *)&bus->timer, on_handle_closed);
	uv_close((uv_handle_t *)&bus->prepare, on_handle_closed);
	if (bus->told_up) {
		bus->told_up = false;
		if (!bus->closing) {
			bus->cbs->down(bus->data);
		}
	}
}

/* ---- running one ---------------------------------------------------------------- */

/* Handles the pending messages. The rest follows in the next turn, when the socket is
 * readable or the timeout is over. After a disconnect sd_bus_process() first fails the
 * pending calls, and then fails itself. */
static void process(struct blx__bus *bus)
{
	unsigned left = MESSAGES_A_TURN;
	int rv = 1;

	(void)blx__env_does(bus->env, "service-manager");
	while (rv > 0 && left-- > 0 && !bus->failed) {
		rv = sd_bus_process(bus->bus, NULL);
	}
	if (rv < 0 && !bus->failed) {
		blx__log(BLX__LOG_WARN, "bus", "%s: lost: %s", bus->address, strerror(-rv));
		drop(bus);
		return;
	}
	if (!bus->failed && !bus->told_up && sd_bus_is_ready(bus->bus) > 0) {
		bus->told_up = true;
		bus->retry_ms = RETRY_MIN_MS;
		bus->cbs->up(bus->bus, bus->data);
	}
}

static void on_poll(uv_poll_t *poll, int status, int events)
{
	(void)status;
	(void)events;
	process(poll->data);
}

static void on_timer(uv_timer_t *timer)
{
	process(timer->data);
}

static void arm_poll(struct blx__bus *bus, int events)
{
	int wanted = ((events & POLLIN) != 0 ? UV_READABLE : 0) |
		     ((events & POLLOUT) != 0 ? UV_WRITABLE : 0);

	if (wanted == bus->events) {
		return;
	}
	bus->events = wanted;
	if (wanted != 0) {
		(void)uv_poll_start(&bus->poll, wanted, on_poll);
	} else {
		(void)uv_poll_stop(&bus->poll);
	}
}

/* Each call and each answer changes what sd-bus waits for, so this runs before each wait of
 * the loop. */
static void on_prepare(uv_prepare_t *prepare)
{
	struct blx__bus *bus = prepare->data;
	int events = sd_bus_get_events(bus->bus);
	uint64_t until_us = UINT64_MAX;
	uint64_t now_us = uv_hrtime() / 1000;

	if (events < 0 || sd_bus_get_timeout(bus->bus, &until_us) < 0) {
		(void)uv_timer_start(&bus->timer, on_timer, 0, 0); /* process() then finds the
								    * cause */
		return;
	}
	arm_poll(bus, events);
	if (until_us == UINT64_MAX) {
		(void)uv_timer_stop(&bus->timer);
		return;
	}
	uv_update_time(prepare->loop);
	(void)uv_timer_start(&bus->timer, on_timer,
		until_us <= now_us ? 0 : (until_us - now_us + 999) / 1000, 0);
}

/* ---- connecting ----------------------------------------------------------------- */

/* Runs in a separate process, as the user, because the user's socket may lead anywhere. */
static int connect_as(int home_fd, void *data, int *ret_fd)
{
	struct sockaddr_un at = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	(void)data;
	if (fd < 0 || fchdir(home_fd) != 0) {
		return -errno;
	}
	(void)strcpy(at.sun_path, "bus");
	if (connect(fd, (const struct sockaddr *)&at, sizeof at) != 0) {
		return -errno;
	}
	*ret_fd = fd;
	return 0;
}

static void work_run(struct blx__work *work)
{
	struct blx__bus *bus = work->data;
	char home[64];
	int rv;

	(void)snprintf(home, sizeof home, BLX__USER_DIR, bus->uid);
	rv = blx__as_user(bus->uid, home, connect_as, NULL, &bus->work_fd);
	if (rv < 0) {
		bus->work_fd = rv;
	}
}

/* sd-bus authenticates with the user of this thread. For another user's bus the thread
 * becomes that user for the time of the call. */
static int start_as(sd_bus *sd, long uid)
{
	BLX__RESERVE_STDIO;
	bool is_other = uid > 0 && geteuid() == 0;
	int rv;

	if (is_other && syscall(SYS_setresuid, -1L, uid, -1L) != 0) {
		return -errno;
	}
	rv = sd_bus_start(sd);
	if (is_other && syscall(SYS_setresuid, -1L, 0L, -1L) != 0 && rv >= 0) {
		rv = -errno;
	}
	return rv;
}

/* user_fd: a connected socket, which is taken. -1: connects to the address. */
static int connect_sd(struct blx__bus *bus, int user_fd)
{
	int rv = sd_bus_new(&bus->bus);

	PRE(bus->fd < 0); /* the last connection is closed */

	if (rv >= 0 && user_fd >= 0) {
		rv = sd_bus_set_fd(bus->bus, user_fd, user_fd);
		user_fd = rv >= 0 ? -1 : user_fd;
	} else if (rv >= 0) {
		rv = sd_bus_set_address(bus->bus, bus->address);
	}
	if (user_fd >= 0) {
		(void)close(user_fd);
	}
	if (rv >= 0 && !bus->direct) {
		rv = sd_bus_set_bus_client(bus->bus, 1);
	}
	if (rv >= 0) {
		rv = start_as(bus->bus, bus->uid);
	}
	if (rv >= 0) {
		bus->fd = fcntl(sd_bus_get_fd(bus->bus), F_DUPFD_CLOEXEC, 3);
		rv = bus->fd >= 0 ? 0 : -errno;
	}
	return rv;
}

static void dial_failed(struct blx__bus *bus, int errnum)
{
	if (bus->retry_ms == RETRY_MIN_MS && !bus->closing) {
		blx__log(BLX__LOG_WARN, "bus", "connect to %s: %s", bus->address, strerror(errnum));
	}
	bus->bus = sd_bus_close_unref(bus->bus);
	if (bus->fd >= 0) {
		(void)close(bus->fd);
		bus->fd = -1;
	}
	after_connection(bus);
}

static void dial_with(struct blx__bus *bus, int user_fd)
{
	uv_loop_t *loop = &blx__uv_of(bus->env)->loop;
	int rv;

	PRE(bus->open == 0); /* the connection before is closed */

	rv = connect_sd(bus, user_fd);
	if (rv >= 0) {
		rv = uv_poll_init(loop, &bus->poll, bus->fd);
	}
	if (rv < 0) {
		dial_failed(bus, -rv);
		return;
	}
	(void)uv_timer_init(loop, &bus->timer);
	(void)uv_prepare_init(loop, &bus->prepare);
	bus->poll.data = bus->timer.data = bus->prepare.data = bus;
	bus->open = 3;
	bus->events = 0;
	(void)uv_prepare_start(&bus->prepare, on_prepare);
	(void)uv_timer_start(&bus->timer, on_timer, 0, 0);
}

static void work_done(struct blx__work *work)
{
	struct blx__bus *bus = work->data;
	int fd = bus->work_fd;

	bus->working = false;
	if (fd < 0 || bus->closing) {
		if (fd >= 0) {
			(void)close(fd);
		}
		dial_failed(bus, fd < 0 ? -fd : ECANCELED);
	} else {
		dial_with(bus, fd);
	}
}

static void dial(struct blx__bus *bus)
{
	PRE(!bus->working);

	if (bus->uid < 0) {
		dial_with(bus, -1);
		return;
	}
	bus->work = (struct blx__work){.run = work_run, .done = work_done, .data = bus};
	bus->work_fd = -ECANCELED;
	bus->working = true;
	blx__env_submit(bus->env, BLX__QUEUE_HOST, &bus->work);
}

static void on_retry(struct blx__timer *timer)
{
	dial(timer->data);
}

/* ---- addresses ------------------------------------------------------------------ */

/* Finds the bus of this process's own user. */
static bool find_own(struct blx__bus *bus)
{
	const char *dir = getenv("XDG_RUNTIME_DIR");
	int len;

	if (dir != NULL) {
		len = snprintf(bus->address, sizeof bus->address, "unix:path=%s/bus", dir);
	} else {
		len = snprintf(bus->address, sizeof bus->address, "unix:path=" BLX__USER_DIR "/bus",
			(long)geteuid());
	}
	return (size_t)len < sizeof bus->address;
}

static bool find(struct blx__bus *bus, const char *manager, const char *address)
{
	const char *given = getenv("DBUS_SYSTEM_BUS_ADDRESS");

	bus->uid = -1;
	if (address == NULL && strcmp(manager, "user") == 0) {
		return find_own(bus);
	}
	if (address == NULL && blx__manager_uid(manager) >= 0) {
		bus->uid = blx__manager_uid(manager);
		(void)snprintf(bus->address, sizeof bus->address, "unix:path=" BLX__USER_DIR "/bus",
			bus->uid);
		return true;
	}
	if (address == NULL && manager[0] != '\0' && strcmp(manager, "system") != 0) {
		return false;
	}
	if (address == NULL) {
		address = given != NULL ? given : "unix:path=/run/dbus/system_bus_socket";
	}
	bus->direct = strncmp(address, "direct:", 7) == 0;
	return (size_t)snprintf(bus->address, sizeof bus->address, "%s",
		       bus->direct ? address + 7 : address) < sizeof bus->address;
}

static int refuse_manager(const char *manager, blx_error *error)
{
	return blx__error_set(error, BLX_EINVAL,
		"\"%.40s\": must be a service manager: empty for the system's, \"user\" "
		"or \"user:UID\"",
		manager);
}

int blx__bus_open_blocking(const char *manager, const char *address, uint64_t answer_us,
	sd_bus **ret_bus, blx_error *error)
{
	struct blx__bus bus = {.fd = -1};
	int rv;

	if (!find(&bus, manager, address)) {
		return refuse_manager(manager, error);
	}
	if (bus.uid >= 0) {
		return blx__error_set(error, BLX_ENOSYS,
			"connect to %s: the manager of another user cannot be examined",
			bus.address);
	}
	rv = connect_sd(&bus, -1);
	if (rv < 0) {
		(void)sd_bus_close_unref(bus.bus);
		return blx__error_set(
			error, BLX_ECONNECT, "connect to %s: %s", bus.address, strerror(-rv));
	}
	(void)close(bus.fd);
	(void)sd_bus_set_method_call_timeout(bus.bus, answer_us); /* fails only for NULL */
	*ret_bus = bus.bus;
	return 0;
}

void blx__bus_texts_free(char **texts)
{
	size_t i;

	for (i = 0; texts != NULL && texts[i] != NULL; i++) {
		free(texts[i]);
	}
	free(texts);
}

int blx__bus_create(struct blx__env *env, const char *manager, const char *address,
	const struct blx__bus_cbs *cbs, void *data, struct blx__bus **ret_bus, blx_error *error)
{
	struct blx__bus *bus = blx__calloc(1, sizeof *bus);

	if (bus == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "connect to a bus: out of memory");
	}
	bus->env = env;
	bus->cbs = cbs;
	bus->data = data;
	bus->fd = -1;
	bus->retry_ms = RETRY_MIN_MS;
	blx__timer_init(&bus->retry, on_retry, bus);
	if (!find(bus, manager, address)) {
		blx__free(bus);
		return refuse_manager(manager, error);
	}
	(void)blx__timer_start_ms(env, &bus->retry, 0);
	*ret_bus = bus;
	return 0;
}

void blx__bus_close(struct blx__bus *bus, void (*cb)(void *data), void *data)
{
	PRE(!bus->closing);

	bus->closing = true;
	bus->close_cb = cb;
	bus->close_data = data;
	if (bus->working) {
		return; /* work_done() continues the close */
	}
	if (bus->bus == NULL) {
		finish(bus);
	} else {
		drop(bus);
	}
}
