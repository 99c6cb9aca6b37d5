# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034 # the variables are of rig.sh
# For rig.sh: the unit runs on each host, and VRRP with its default interval of 1 s moves the address.
units=keepalived daemon=keepalived.service

product_up() {
	local i
	for i in 1 2 3; do
		install -D -m 644 /dev/stdin "$dir/h$i/disk/etc/keepalived/keepalived.conf" <<-END
			global_defs {
				script_user nobody nogroup
				enable_script_security
			}
			vrrp_script web {
				script "/usr/bin/curl -fs -m 0.5 -o /dev/null http://127.0.0.1/"
				interval 1
				fall 2
			}
			vrrp_instance site {
				interface eth0
				virtual_router_id 50
				priority $((200 - 10 * i))
				nopreempt
				virtual_ipaddress {
					$floating/32 dev eth1
				}
				track_script {
					web
				}
			}
		END
		mkdir "$dir/h$i/disk/etc/systemd/system/multi-user.target.wants"
		ln -s ../web.service "$dir/h$i/disk/etc/systemd/system/multi-user.target.wants/"
	done
	peer_up keepalived
}

product_repair() { host_in "$1" systemctl start web keepalived; }
is_whole() { sleep 5; } # it cannot be asked; a host that is back listens for 3.2 s before it may take over

leader() { :; }
lead() { false; }
move() { host_in "$1" systemctl stop keepalived; }
