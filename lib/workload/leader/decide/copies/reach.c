/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A copy that listens only on loopback is ready, because its deployment may always have been like
 * that. But it must not replace copies that clients could reach. These may be gone when the new
 * one reports, so each version keeps the unreachable ports of its copies.
 */
#include "workload/leader/decide/copies/copies.h"

#include "store/record/service/ports.h"

#include <string.h>

static bool is_noted(const struct blx__version *version, const char *port)
{
	for (size_t i = 0; i < version->unreachable_ports_count; i++) {
		if (strcmp(version->unreachable_ports[i], port) == 0) {
			return true;
		}
	}
	return false;
}

/* Hosts say nothing about the ports of a service with such a check. */
static bool is_exempt(const struct blx__service *template)
{
	return template->check.loopback || template->check.command_count > 0;
}

const char *blx__copies_lost_port(const struct blx__copies *copies, const struct blx__copy *copy)
{
	const struct blx__service *target = &copies->templates[BLX__TARGET];
	const struct blx__service *stable = &copies->templates[BLX__STABLE];

	if (copy->role != BLX__TARGET || copies->versions[BLX__STABLE] == NULL ||
		is_exempt(stable)) {
		return NULL;
	}
	for (size_t i = 0; i < target->ports_count; i++) {
		const char *port = target->ports[i].name;

		if ((copy->service->unreachable_ports >> i & 1) != 0 &&
			blx__service_declares_port(stable, port) &&
			!is_noted(copies->versions[BLX__STABLE], port)) {
			return port;
		}
	}
	return NULL;
}

/* Leaves the version as it is if out of memory. */
static bool write_ports(
	const struct blx__version *version, const struct blx__service *template, unsigned set)
{
	json_t *names = json_array();
	int rv = 0;

	for (size_t i = 0; i < template->ports_count; i++) {
		if ((set >> i & 1) != 0) {
			rv |= json_array_append_new(names, json_string(template->ports[i].name));
		}
	}
	if (rv == 0) {
		rv = set != 0 ? json_object_set(version->json, "unreachable_ports", names)
			      : json_object_del(version->json, "unreachable_ports");
	}
	json_decref(names);
	return rv == 0;
}

/* The stable version forgets no port, because a rollout takes its copies away. */
static bool note_version(struct blx__copies *copies, int role)
{
	const struct blx__service *template = &copies->templates[role];
	bool has_ready = false;
	unsigned noted = 0;
	unsigned set = 0;

	for (size_t i = 0; i < template->ports_count; i++) {
		noted |= (unsigned)is_noted(copies->versions[role], template->ports[i].name) << i;
	}
	for (size_t i = 0; i < copies->count; i++) {
		const struct blx__copy *copy = &copies->list[i];

		if (copy->role == role && copy->service->is_ready) {
			has_ready = true;
			set |= copy->service->unreachable_ports;
		}
	}
	set |= role == BLX__STABLE ? noted : 0;
	return has_ready && set != noted && write_ports(copies->versions[role], template, set);
}

bool blx__copies_note_reach(struct blx__copies *copies)
{
	bool is_changed = false;

	for (int role = 0; role < BLX__TEMPLATE_ROLES; role++) {
		if (copies->versions[role] != NULL && note_version(copies, role)) {
			is_changed = true;
		}
	}
	return is_changed;
}
