/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Notices a service manager that hangs. Such a manager sends no signals, so its units would keep
 * their last state for ever. The watches then report BLX_UNIT_LOST until the manager answers again.
 */
#include "systemd/units/unit_impl.h"

#include "core/base/assert.h"

#define PING_MS 2000

/* The first of these intervals sends the ping. A pause of this process costs only one more. */
#define MISSED_MAX 3

bool blx__unit_manager_hangs(const struct blx__unit_manager *manager)
{
	return manager->ping.missed >= MISSED_MAX;
}

/* The bus itself sends these errors. Any other, such as a refusal, is no sign of a hang. */
static bool is_unanswered(sd_bus_message *reply)
{
	return sd_bus_message_is_method_error(reply, SD_BUS_ERROR_NO_REPLY) ||
	       sd_bus_message_is_method_error(reply, SD_BUS_ERROR_TIMEOUT) ||
	       sd_bus_message_is_method_error(reply, SD_BUS_ERROR_SERVICE_UNKNOWN) ||
	       sd_bus_message_is_method_error(reply, SD_BUS_ERROR_NAME_HAS_NO_OWNER);
}

static int on_reply(sd_bus_message *reply, void *data, sd_bus_error *error)
{
	struct blx__unit_manager *manager = data;
	bool has_hung = blx__unit_manager_hangs(manager);

	(void)error;
	manager->ping.slot = sd_bus_slot_unref(manager->ping.slot);
	if (!is_unanswered(reply)) {
		manager->ping.missed = 0;
		if (has_hung) {
			blx__unit_watches_read(manager, NULL);
		}
	}
	return 0;
}

static void send_ping(struct blx__unit_manager *manager, sd_bus *bus)
{
	PRE(manager->ping.slot == NULL);

	if (sd_bus_call_method_async(bus, &manager->ping.slot, BLX__SD_DEST, BLX__SD_PATH,
		    "org.freedesktop.DBus.Peer", "Ping", on_reply, manager, "") < 0) {
		manager->ping.slot = NULL;
	}
}

static void on_timer(struct blx__timer *timer)
{
	struct blx__unit_manager *manager = timer->data;
	sd_bus *bus = blx__bus_get(manager->bus);

	(void)blx__timer_start_ms(manager->owner->env, timer, PING_MS);
	if (bus == NULL || blx__list_empty(&manager->watches)) {
		return;
	}
	if (manager->ping.slot == NULL) {
		send_ping(manager, bus);
	}
	manager->ping.missed += !blx__unit_manager_hangs(manager);
	if (blx__unit_manager_hangs(manager)) {
		blx__unit_watches_stall(manager);
	}
}

/* The waits of a program without a cluster have their own timeouts. */
void blx__unit_ping_begin(struct blx__unit_manager *manager)
{
	blx__unit_ping_end(manager);
	if (!manager->owner->holds_nothing) {
		blx__timer_init(&manager->ping.timer, on_timer, manager);
		(void)blx__timer_start_ms(manager->owner->env, &manager->ping.timer, PING_MS);
	}
}

void blx__unit_ping_end(struct blx__unit_manager *manager)
{
	if (manager->ping.timer.data != NULL) {
		blx__timer_stop(manager->owner->env, &manager->ping.timer);
	}
	manager->ping.slot = sd_bus_slot_unref(manager->ping.slot);
	manager->ping.missed = 0;
}
