/* SPDX-License-Identifier: Apache-2.0 */
/* The service managers in use. Each has a connection, which is made when it is needed. */
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/record/table/names.h"
#include "systemd/units/unit_ends.h"

#include <stdio.h>
#include <string.h>

/* Maximum number of managers. Each has a connection. No host has services of more users than
 * that. */
#define MANAGERS_MAX 64

/* How long an unused manager stays connected. */
#define MANAGER_IDLE_MS 10000

const char *blx__unit_manager_name(const struct blx__unit_bus *bus, const char *name)
{
	return strcmp(name, bus->manager != NULL ? bus->manager : "system") == 0 ? "" : name;
}

struct blx__unit_manager *blx__unit_manager_find(const struct blx__unit_bus *bus, const char *name)
{
	struct blx__list *at;

	blx__list_foreach (at, &bus->managers) {
		struct blx__unit_manager *manager =
			blx__container_of(at, struct blx__unit_manager, link);

		if (strcmp(manager->name, name) == 0) {
			return manager;
		}
	}
	return NULL;
}

void blx__unit_manager_free(struct blx__unit_manager *manager)
{
	if (manager != NULL) {
		blx__unit_ends_destroy(manager->ends);
		blx__free(manager);
	}
}

static void on_left(void *data)
{
	struct blx__unit_manager *manager = data;
	struct blx__unit_bus *bus = manager->owner;

	blx__unit_manager_free(manager);
	blx__unit_bus_left(bus);
}

static bool is_needed(const struct blx__unit_manager *manager)
{
	return manager->name[0] == '\0' || !blx__list_empty(&manager->watches) ||
	       !blx__list_empty(&manager->calls);
}

static void leave(struct blx__unit_manager *manager)
{
	struct blx__unit_bus *bus = manager->owner;

	PRE(!is_needed(manager));
	INVARIANT(bus->managers_count > 0);

	blx__timer_stop(bus->env, &manager->idle);
	blx__timer_stop(bus->env, &manager->resume);
	blx__unit_reloads_end(manager);
	blx__unit_guard_forget(manager);
	blx__unit_ping_end(manager);
	blx__list_remove(&manager->link);
	bus->managers_count--;
	bus->leaving++;
	blx__bus_close(manager->bus, on_left, manager);
}

static void on_idle(struct blx__timer *timer)
{
	struct blx__unit_manager *manager = timer->data;

	if (!is_needed(manager)) {
		leave(manager);
	}
}

/* Returns whether there is room for one more manager. If there is none, unused managers are
 * left at once. */
static bool has_room(struct blx__unit_bus *bus)
{
	struct blx__list *at;
	struct blx__list *tmp;

	if (bus->managers_count < MANAGERS_MAX) {
		return true;
	}
	blx__list_foreach_safe (at, tmp, &bus->managers) {
		struct blx__unit_manager *manager =
			blx__container_of(at, struct blx__unit_manager, link);

		if (!is_needed(manager)) {
			leave(manager);
		}
	}
	return bus->managers_count < MANAGERS_MAX;
}

void blx__unit_manager_rest(struct blx__unit_manager *manager)
{
	if (!is_needed(manager) && !manager->owner->ending) {
		(void)blx__timer_start_ms(manager->owner->env, &manager->idle, MANAGER_IDLE_MS);
	}
}

static struct blx__unit_manager *manager_make(
	struct blx__unit_bus *bus, const char *name, blx_error *error)
{
	struct blx__unit_manager *manager = blx__calloc(1, sizeof *manager);
	bool is_default = name[0] == '\0';

	PRE(bus->managers_count < MANAGERS_MAX);

	if (manager == NULL || (manager->ends = blx__unit_ends_create()) == NULL) {
		blx__unit_manager_free(manager);
		(void)blx__error_set(
			error, BLX_ENOMEM, "service manager %.40s: out of memory", name);
		return NULL;
	}
	manager->owner = bus;
	(void)snprintf(manager->name, sizeof manager->name, "%s", name);
	blx__list_init(&manager->watches);
	blx__list_init(&manager->calls);
	blx__list_init(&manager->unread);
	blx__unit_reloads_init(manager);
	blx__timer_init(&manager->resume, blx__unit_calls_resume, manager);
	blx__timer_init(&manager->idle, on_idle, manager);
	if (blx__bus_create(bus->env, is_default && bus->manager != NULL ? bus->manager : name,
		    is_default ? bus->address : NULL, &blx__unit_bus_cbs, manager, &manager->bus,
		    error) != 0) {
		blx__unit_manager_free(manager);
		return NULL;
	}
	blx__list_push_back(&bus->managers, &manager->link);
	bus->managers_count++;
	return manager;
}

struct blx__unit_manager *blx__unit_manager_of(
	struct blx__unit_bus *bus, const char *name, blx_error *error)
{
	struct blx__unit_manager *manager;

	name = blx__unit_manager_name(bus, name);
	if (name[0] != '\0' && !blx__manager_name_ok(name)) {
		(void)blx__error_set(error, BLX_EINVAL, "service manager \"%.40s\": must be %s",
			name, blx__rule_manager.must_be);
		return NULL;
	}
	manager = blx__unit_manager_find(bus, name);
	if (manager == NULL && !has_room(bus)) {
		(void)blx__error_set(error, BLX_EBUSY,
			"service manager %s: this host already uses %d service managers, which is "
			"the maximum",
			name, MANAGERS_MAX);
		return NULL;
	}
	return manager != NULL ? manager : manager_make(bus, name, error);
}
