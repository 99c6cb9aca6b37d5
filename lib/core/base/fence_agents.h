/* SPDX-License-Identifier: Apache-2.0 */
/* What the agents of the project fence-agents mean by "off", according to their sources. */
#ifndef BLX_BASE_FENCE_AGENTS_H
#define BLX_BASE_FENCE_AGENTS_H

#include <stdbool.h>
#include <string.h>

enum blx__fence_agent_kind {
	BLX__FENCE_AGENT_UNKNOWN,
	BLX__FENCE_AGENT_POWERLESS,  /* it succeeds while the host runs on */
	BLX__FENCE_AGENT_CUTS_POWER, /* but it may call a host off that is asleep or saved */
	BLX__FENCE_AGENT_PROVES_OFF  /* it calls a host off only if that has lost its processes */
};

/* The list is a string in which blanks separate the names. */
static inline bool blx__fence_agent_is_in(const char *name, const char *list)
{
	while (*list != '\0') {
		size_t len = strcspn(list, " ");

		if (len == strlen(name) && memcmp(list, name, len) == 0) {
			return true;
		}
		list += len + (list[len] == ' ');
	}
	return false;
}

/* The list "hardware" has service processors, blade chassis and power switches. It lacks amt and
 * cisco_ucs, which call each state off that is not "on", such as the sleep state S3. The agents in
 * "guests" call only one state off: Halted, down, TERMINATED or SHUTOFF. Their hypervisors give a
 * saved guest another state. aws_vpc_net does not wait for its optional power-off. */
static inline enum blx__fence_agent_kind blx__fence_agent_kind_of(const char *path)
{
	static const char powerless[] = "ack_manual aws_vpc_net compute evacuate";
	static const char hardware[] =
		"alom apc apc_snmp bladecenter cdu cyberpower_ssh drac drac5 eaton_snmp emerson "
		"eps hds_cb hpblade ibmblade idrac ilo ilo2 ilo3 ilo3_ssh ilo4 ilo4_ssh ilo5 "
		"ilo5_ssh ilo_moonshot ilo_mp ilo_ssh imm intelmodular ipdu ipmilan ipmilanplus "
		"ironic lindypdu netio powerman raritan raritan_px3 redfish rsa rsb "
		"tripplite_snmp wti";
	static const char guests[] = "gce openstack rhevm xenapi";
	static const char others[] =
		"aliyun amt amt_ws aws azure_arm cisco_ucs crosslink docker eaton_ssh ecloud "
		"epsr2 hetzner_cloud ibm_powervs ibm_vpc ibmz kubevirt ldom lpar nutanix_ahv ovh "
		"ovm pve rcd_serial shelly_gen2 skalar vbox virsh virt vmware vmware_rest "
		"vmware_soap vmware_vcloud xvm zvm zvmip";
	const char *slash = strrchr(path, '/');
	const char *name = slash != NULL ? slash + 1 : path;

	if (strncmp(name, "fence_", strlen("fence_")) != 0) {
		return BLX__FENCE_AGENT_UNKNOWN;
	}
	name += strlen("fence_");
	if (blx__fence_agent_is_in(name, powerless)) {
		return BLX__FENCE_AGENT_POWERLESS;
	}
	if (blx__fence_agent_is_in(name, hardware) || blx__fence_agent_is_in(name, guests)) {
		return BLX__FENCE_AGENT_PROVES_OFF;
	}
	return blx__fence_agent_is_in(name, others) ? BLX__FENCE_AGENT_CUTS_POWER
						    : BLX__FENCE_AGENT_UNKNOWN;
}

#endif
