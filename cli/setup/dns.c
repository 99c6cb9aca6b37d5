/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the host's resolver ask the member for the names of services. All other names reach the
 * servers that the host had, also while the member is down. */
#include "setup.h"

#include <sys/socket.h>

#define RESOLV_CONF     "/etc/resolv.conf"
#define RESOLV_CONF_MAX 3 /* servers; the C library ignores further ones */

/* resolv.conf cannot name a port. An address of its own leaves 127.0.0.1:53 to other servers. */
#define PLAIN_ADDRESS "127.0.0.153:53"
#define HIGH_ADDRESS  "127.0.0.1:8600"

#define LINK_UNIT     SETUP_LINK "-link.service"
#define KEEPER_UNIT   "blixard-resolv-conf.service"
#define WATCHER_UNIT  "blixard-resolv-conf.path"
#define DROP_IN       SETUP_UNIT ".d/setup-dns.conf"

/* systemd-resolved routes a domain to a link, and ignores one without a carrier or an address. */
#define LINK_TEXT                                                                                  \
	"[Unit]\n"                                                                                 \
	"Description=Routes the domain blixard to the member\n"                                    \
	"Wants=systemd-resolved.service\n"                                                         \
	"After=systemd-resolved.service\n\n"                                                       \
	"[Service]\n"                                                                              \
	"Type=oneshot\n"                                                                           \
	"RemainAfterExit=yes\n"                                                                    \
	"ExecStart=ip link add " SETUP_LINK " up type veth peer name blixard-peer\n"               \
	"ExecStart=ip link set blixard-peer up\n"                                                  \
	"ExecStart=ip address add 192.0.0.8/32 dev " SETUP_LINK "\n"                               \
	"ExecStart=resolvectl domain " SETUP_LINK " ~blixard\n"                                    \
	"ExecStart=resolvectl default-route " SETUP_LINK " no\n"                                   \
	"ExecStart=resolvectl dnssec " SETUP_LINK " no\n"                                          \
	"ExecStart=resolvectl dnsovertls " SETUP_LINK " no\n"                                      \
	"ExecStart=resolvectl dns " SETUP_LINK " %s\n"                                             \
	"ExecStopPost=-ip link delete " SETUP_LINK "\n\n"                                          \
	"[Install]\n"                                                                              \
	"WantedBy=multi-user.target\n"

/* Clients of DHCP rewrite resolv.conf, so a unit puts the line back. A path unit cannot watch a
 * link whose target is missing, as at a boot, so this one waits for the target. */
#define KEEPER_TEXT                                                                                \
	"[Unit]\n"                                                                                 \
	"Description=Keeps the blixard member first in " RESOLV_CONF "\n"                          \
	"PartOf=" WATCHER_UNIT "\n"                                                                \
	"StartLimitIntervalSec=0\n\n"                                                              \
	"[Service]\n"                                                                              \
	"ExecStart=sh -c 'while [ -L $$1 ] && [ ! -s $$1 ]; do sleep 1; done; "                    \
	"[ ! -s $$1 ] || grep -q \"^nameserver $$0 \" $$1 || sed -i --follow-symlinks "            \
	"\"1i nameserver $$0" SETUP_COMMENT "\" $$1' %s " RESOLV_CONF "\n"

/* It also wants the service, because the file may have changed before the watch began. */
#define WATCHER_TEXT                                                                               \
	"[Unit]\n"                                                                                 \
	"Description=Watches " RESOLV_CONF " for the blixard member\n"                             \
	"Wants=" KEEPER_UNIT "\n\n"                                                                \
	"[Path]\n"                                                                                 \
	"PathChanged=" RESOLV_CONF "\n\n"                                                          \
	"[Install]\n"                                                                              \
	"WantedBy=multi-user.target\n"

#define DROP_IN_TEXT                                                                               \
	"[Service]\n"                                                                              \
	"CapabilityBoundingSet=CAP_NET_BIND_SERVICE\n"                                             \
	"AmbientCapabilities=CAP_NET_BIND_SERVICE\n"

/* systemd-resolved may run although programs do not ask it. */
static bool uses_resolved(struct setup *setup)
{
	return unit_is_active("systemd-resolved.service") &&
	       (file_has(setup, RESOLV_CONF, "nameserver", "127.0.0.53") ||
		       SETUP_TRY("grep", "-Eq", "^hosts:[^#]*\\<resolve\\>", "/etc/nsswitch.conf"));
}

static void undo_link(struct setup *setup)
{
	if (file_is_own_unit(setup, LINK_UNIT)) {
		unit_disable(setup, LINK_UNIT);
		file_remove_unit(setup, LINK_UNIT);
	}
}

static void undo_resolv_conf(struct setup *setup)
{
	if (file_is_own_unit(setup, WATCHER_UNIT)) {
		unit_disable(setup, WATCHER_UNIT);
		file_remove_unit(setup, WATCHER_UNIT);
	}
	file_remove_unit(setup, KEEPER_UNIT);
	file_remove_lines(setup, RESOLV_CONF);
}

static void ensure_link(struct setup *setup, const char *address)
{
	const char *text = ctx_format(setup->ctx, LINK_TEXT, address);

	undo_resolv_conf(setup);
	if (file_needs_unit(setup, LINK_UNIT, text)) {
		undo_link(setup); /* it has another address */
	}
	file_put_unit(setup, LINK_UNIT, text);
	unit_enable(setup, LINK_UNIT);
}

/* The member forwards other zones to the servers that follow it in the file. */
static void ensure_resolv_conf(struct setup *setup, const char *ip)
{
	size_t count = json_array_size(file_words(setup, RESOLV_CONF, "nameserver"));

	undo_link(setup);
	if (count == 0) { /* the default of the C library */
		file_add_line(setup, RESOLV_CONF, "nameserver 127.0.0.1", 0);
	}
	if (!file_has(setup, RESOLV_CONF, "nameserver", ip)) {
		file_add_line(setup, RESOLV_CONF, ctx_format(setup->ctx, "nameserver %s", ip),
			FILE_AT_TOP);
		count++;
	}
	if (count > RESOLV_CONF_MAX) {
		setup_note(setup,
			RESOLV_CONF
			" has %zu servers, and programs ask only the first %d while the "
			"member is down.",
			count, RESOLV_CONF_MAX);
	}
	if (SETUP_TRY("grep", "-Eq", "^options.*[[:blank:]]rotate", RESOLV_CONF)) {
		setup_note(setup, "Names of services resolve only SOMETIMES here, until you remove "
				  "the option rotate from " RESOLV_CONF ".");
	}
	if (setup->is_dry || file_has_added_lines(setup, RESOLV_CONF)) {
		file_put_unit(setup, KEEPER_UNIT, ctx_format(setup->ctx, KEEPER_TEXT, ip));
		file_put_unit(setup, WATCHER_UNIT, WATCHER_TEXT);
		unit_enable(setup, WATCHER_UNIT);
	}
}

static bool is_free(struct setup *setup, const char *address)
{
	return !address_is_taken(setup, address, SOCK_DGRAM) &&
	       !address_is_taken(setup, address, SOCK_STREAM);
}

/* Returns where the member answers. NULL: nowhere. */
static const char *ensure_server(struct setup *setup, bool has_resolved)
{
	const char *address = config_get(setup, "dns");

	if (address == NULL) {
		address = !has_resolved && is_free(setup, PLAIN_ADDRESS) ? PLAIN_ADDRESS
									 : HIGH_ADDRESS;
		if (!is_free(setup, address)) {
			return NULL;
		}
		config_add(setup, "dns", address);
	}
	if (setup_is(address, PLAIN_ADDRESS) && file_needs_unit(setup, DROP_IN, DROP_IN_TEXT)) {
		member_outdate(setup);
		file_put_unit(setup, DROP_IN, DROP_IN_TEXT);
	}
	return setup_begins(address, "0.0.0.0:")
		       ? ctx_format(setup->ctx, "127.0.0.1%s", strchr(address, ':'))
		       : address;
}

void dns_ensure(struct setup *setup)
{
	bool has_resolved = uses_resolved(setup);
	const char *address;

	if (blx_dns_start(NULL, NULL, NULL, setup->ctx->error) == BLX_ENOSYS) {
		setup_note(setup, "Names of services do NOT resolve here (%s).",
			setup->ctx->error->message);
		return;
	}
	address = ensure_server(setup, has_resolved);
	if (address == NULL) {
		setup_note(setup,
			"Names of services do NOT resolve here: another program has " HIGH_ADDRESS
			". Set dns in " SETUP_CONF ", and repeat setup.");
	} else if (has_resolved) {
		ensure_link(setup, address);
	} else if (file_is_broken_link(RESOLV_CONF)) {
		setup_note(setup, "Names of services do NOT resolve here: " RESOLV_CONF
				  " is a link to a missing file. Start the resolver that writes "
				  "it, and repeat setup.");
	} else if (setup_is(strchr(address, ':'), ":53")) {
		ensure_resolv_conf(
			setup, ctx_format(setup->ctx, "%.*s", (int)strcspn(address, ":"), address));
	} else {
		setup_note(setup,
			"Names of services resolve here only if your DNS server forwards the zone "
			"blixard to %s, because " RESOLV_CONF " cannot name a port.",
			address);
	}
}

void dns_undo(struct setup *setup)
{
	undo_link(setup);
	undo_resolv_conf(setup);
	file_remove_unit(setup, DROP_IN);
}
