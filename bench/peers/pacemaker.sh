# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034 # the variables are of rig.sh
# For rig.sh: a group of an address and the unit, with the default times of Corosync, and a fence agent.
units='corosync|pacemaker' daemon=corosync.service

configure_host() { # I
	local i
	install -D -m 644 /dev/stdin "$dir/h$1/disk/etc/corosync/corosync.conf" <<-END
		totem {
			version: 2
			cluster_name: bench
		}
		system {
			allow_knet_handle_fallback: yes
		}
		logging {
			to_syslog: yes
		}
		quorum {
			provider: corosync_votequorum
		}
		nodelist {
		$(for i in 1 2 3; do printf 'node {\nname: h%s\nnodeid: %s\nring0_addr: 10.79.0.%s\n}\n' $i $i $i; done)
		}
	END
	# Pacemaker also asks an agent to describe itself.
	install -D /dev/stdin "$dir/h$1/disk/usr/sbin/fence_rig" <<-'END'
		#!/bin/bash
		options=$(cat)
		[[ $options == *action=metadata* ]] || exec /srv/shared/pdu/fence_rig <<<"$options"
		echo '<resource-agent name="fence_rig"><parameters><parameter name="plug"/></parameters><actions>
			<action name="off"/><action name="status"/><action name="monitor"/></actions></resource-agent>'
	END
}

configuration() {
	cat <<-END
		<configuration>
		<crm_config><cluster_property_set id="options">
		  <nvpair id="off" name="stonith-action" value="off"/>
		</cluster_property_set></crm_config>
		<resources>
		  <primitive id="pdu" class="stonith" type="fence_rig"><instance_attributes id="pdu-options">
		    <nvpair id="plugs" name="pcmk_host_map" value="h1:1;h2:2;h3:3"/>
		    <nvpair id="plug" name="pcmk_host_argument" value="plug"/>
		  </instance_attributes></primitive>
		  <group id="site">
		    <primitive id="address" class="ocf" provider="heartbeat" type="IPaddr2">
		      <instance_attributes id="address-options"><nvpair id="ip" name="ip" value="$floating"/></instance_attributes>
		      <operations><op id="address-monitor" name="monitor" interval="10s"/></operations>
		    </primitive>
		    <primitive id="web" class="systemd" type="web">
		      <operations><op id="web-monitor" name="monitor" interval="2s"/></operations>
		    </primitive>
		  </group>
		</resources>
		<rsc_defaults><meta_attributes id="defaults">
		  <nvpair id="sticky" name="resource-stickiness" value="100"/>
		</meta_attributes></rsc_defaults>
		</configuration>
	END
}

are_all_online() { [[ $(host_in 1 crm_mon -1) == *'Online: [ h1 h2 h3 ]'* ]]; }
product_up() {
	local i
	for i in 1 2 3; do configure_host "$i"; done
	peer_up corosync pacemaker
	for _ in {1..60}; do
		sleep 2 # between two polls, which are costly
		! are_all_online 2>/dev/null || break
	done
	are_all_online || fail "Pacemaker has not found its hosts"
	configuration | host_in 1 cibadmin --modify --allow-create --scope configuration --xml-pipe
}

product_repair() { host_in "$1" systemctl start corosync pacemaker; }
is_whole() {
	are_all_online && host_in 1 sh -ec 'crm_resource --clear -r site; crm_resource --wait --timeout 20s'
}

leader() { host_in 1 crm_mon -1 | sed -n 's/.*Current DC: h\([123]\).*/\1/p'; }
lead() { false; } # nothing moves the DC
move() { host_in "$2" crm_resource --move -r site --node "h$2"; }
