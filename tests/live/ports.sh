#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Declared ports: who gets them, who listens there, and at which address. The members run in the
# sandbox of the installed unit.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/hosts.sh"
. "$(dirname "$0")/installed.sh"
: "${SERVE:?the path of the serve program}"

printf '%s\n' 'unit *.service' "command $SERVE" 'command /bin/sleep' 'command /usr/bin/python3' >"$dir/units.list"
host_unit() {
	installed_unit "$1"
	# shellcheck disable=SC2016 # systemd replaces it
	printf '[Service]\nExecStart=%s 0.0.0.0 $BLIXARD_PORT_HTTP /run/sick\n' "$SERVE" >"$dir/h$1/units/packaged.service"
	printf '[Socket]\nListenStream=7003\n' >"$dir/h$1/units/lazy.socket"
	printf '[Unit]\nRequires=lazy.socket\nAfter=lazy.socket\n[Service]\nExecStart=/bin/sleep infinity\n' \
		>"$dir/h$1/units/lazy.service"
}
host_boot() { installed_boot "$1"; }
hosts_up

b() { host_on 1 --timeout 60s "$@"; }
is() { [ "$(field 1 "$1" "$2")" = "$3" ]; } # SERVICE FIELD VALUE
has_endpoints() { # NAME "ADDRESS:PORT..."
	[ "$( (b svc endpoints "$1" --consistent -o json || true) | jq -r '[.endpoints[] | "\(.address):\(.port)"] | sort | join(" ")')" = "$2" ]
}
rollout_is() { (b deploy status "$1" -o json || true) | jq -e ".rollout == \"$2\""; }
serve() { echo "$SERVE" "$1" "$2" /run/sick; } # ADDRESS PORT
# shellcheck disable=SC2016 # the host replaces it
own_port='${BLIXARD_PORT_HTTP}'
quick=every=200ms,timeout=5s
rolling=(--healthy-for 1s --shutdown-delay 0s)

# shellcheck disable=SC2046 # the words of a command
{
	b deploy define app --copies 1 --ports http=8001 --check "http=/,$quick" "${rolling[@]}" -- $(serve 0.0.0.0 8001)
	b deploy define assigned --copies 1 --ports http=auto --check "http=/,$quick" "${rolling[@]}" -- $(serve 0.0.0.0 "$own_port")
	b deploy define local --copies 1 --ports http=8002 --check "http=/,$quick" "${rolling[@]}" -- $(serve 127.0.0.1 8002)
	b svc define shop --on n1 --ports http=8080 --check "http=/,$quick" -- $(serve 0.0.0.0 8080)
	b svc define old --on n2 --ports http=8003 --check "http=/,$quick,grace=5s,restart-after=100ms" -- $(serve 127.0.0.1 8003)
	b svc define plain --on n2 --ports http=8004 -- $(serve 127.0.0.1 8004)
	host_in 3 systemd-run -q --unit squatter $(serve 0.0.0.0 7001)
	host_in 3 systemd-run -q $(serve 0.0.0.0 7002)
} >/dev/null
b svc define checked --on n3 --ports http=7001 --check "http=/,$quick,grace=200ms" -- /bin/sleep infinity
b svc define front --after old -- /bin/sleep infinity
b svc define lazy --on n3 --ports tcp=7003 --check tcp=tcp,every=200ms
b svc define udp --on n3 --ports udp=7002 -- /usr/bin/python3 -SIc \
	'import socket, time; s = socket.socket(type=socket.SOCK_DGRAM); s.bind(("", 7002)); time.sleep(999)'
for name in shop old plain checked front lazy udp; do b svc start "$name" >/dev/null; done

echo "-- a declared port is a resource of the node"
expect 0 "" b svc start shop --wait
has_endpoints shop 10.79.0.1:8080 || fail "$(b svc endpoints shop)"
expect 0 "warning: n1: has port 8080 in use by shop" b svc define blog --on n1 --ports http=8080 -- /bin/sleep infinity
expect 0 "warning: ports: shop declares port 8080 too" b deploy define wide --copies 3 --manager driver:none --ports http=8080 -- v1
b deploy stop wide >/dev/null
expect 0 "warning: n1: has port 8080 in use by shop" b svc set blog --ports web=8080
expect 0 "warning: n1: has port 8080 in use by shop" b deploy set wide --ports web=8080
expect 5 "has port 8080 in use by shop" b place why-not n1 --ports http=8080
expect 1 "has port 8080 in use by shop" b svc can-run blog --node n1
echo '{"services": {"wiki": {"copies": 3, "ports": {"http": 8080}}}}' >"$dir/wiki.json"
expect 2 "shop declares port 8080 too" b apply --strict --dry-run "$dir/wiki.json"

echo "-- a server on loopback keeps working, with a warning, and is not given out"
expect 0 "" b svc start old --wait
expect 0 "" b svc start front --wait
expect 0 "does not listen at the published address" b svc status old
expect 0 "not published: http" b svc ls
diagnosed "the service old on n2 does not listen on its port http" b
until_true 10 grep -q "service old .*warning: it does not listen" "$dir/h1.log"
has_endpoints old "" || fail "$(b svc endpoints old)"
until_true 20 is plain 'unreachable_ports[0]' http
has_endpoints plain "" || fail "$(b svc endpoints plain)"

echo "-- a rollout to loopback is reverted, unless the deployment has always been there"
until_true 60 rollout_is app Complete
until_true 60 rollout_is local Complete
until_true 60 rollout_is assigned Complete
# shellcheck disable=SC2046 # likewise
b deploy set app --deadline 8s -- $(serve 127.0.0.1 8001) >/dev/null
# shellcheck disable=SC2046 # likewise
b deploy set assigned --deadline 8s -- $(serve 127.0.0.1 "$own_port") >/dev/null
b deploy restart local >/dev/null

echo "-- another server on the port makes nothing ready"
expect_soon 1 "another server listens there: squatter.service" b svc status checked
has_endpoints checked "" || fail "$(b svc endpoints checked)"
pid=$(host_in 3 systemctl show -P MainPID checked.service)
b svc set checked --reset check >/dev/null
until_true 20 is checked detail "port 7001: another server listens there: squatter.service"
is checked ready false || fail "$(b svc show checked)"
host_in 3 systemctl stop squatter.service
until_true 20 is checked ready true
[ "$(host_in 3 systemctl show -P MainPID checked.service)" = "$pid" ] || fail "checked was restarted"

echo "-- a service and a copy leave a host whose port is taken, and use it again once it is free"
is_ready_on() { is "$1" 'node + (.ready | tostring)' "$2true"; } # SERVICE NODE
cannot_run() { (b svc can-run "$1" --node "$2" 2>&1 || true) | grep "has port $3 in use by another server: $4"; }
squat() { # HOST ADDRESS PORT
	# shellcheck disable=SC2046 # the words of a command
	host_in "$1" systemd-run -q --unit "squat$3" $(serve "$2" "$3")
}
squat 1 0.0.0.0 7010
squat 2 0.0.0.0 7010
squat 2 0.0.0.0 7011
squat 2 127.0.0.1 7012
# shellcheck disable=SC2046 # likewise
{
	b svc define avoids --ports http=7010 -- $(serve 0.0.0.0 7010)
	b svc define waits --on n2 --ports http=7011 --check "http=/,$quick" -- /bin/sleep infinity
	b svc define crashes --on n2 --ports http=7012 -- $(serve 0.0.0.0 7012)
} >/dev/null
until_true 20 cannot_run avoids n1 7010 squat7010.service
until_true 20 cannot_run avoids n2 7010 squat7010.service
expect 0 "" b svc can-run crashes --node n2
for name in avoids waits crashes; do b svc start "$name" >/dev/null; done
until_true 30 is_ready_on avoids n3
expect_soon 1 "another server listens there: squat7011.service" b svc status waits
epoch=$(field 1 waits epoch)
until_true 30 cannot_run waits n2 7011 squat7011.service
until_true 30 cannot_run crashes n2 7012 squat7012.service
is waits epoch "$epoch" || fail "it has moved without a host that fits: $(b svc show waits)"
b svc set waits --reset constraints >/dev/null
b svc set crashes --reset constraints >/dev/null
has_left_n2() { [[ $(field 1 "$1" 'node + .state') = n[13]Running ]]; }
until_true 30 has_left_n2 waits
until_true 60 has_left_n2 crashes
b svc stop waits --wait >/dev/null
squat 2 0.0.0.0 7014
# shellcheck disable=SC2046 # likewise
b deploy define pair --copies 3 --ports http=7014 "${rolling[@]}" -- $(serve 0.0.0.0 7014) >/dev/null
until_true 30 has_endpoints pair "10.79.0.1:7014 10.79.0.3:7014"
names_taker() { (b deploy status pair || true) | grep "n2 has port 7014 in use by another server: squat7014.service"; }
until_true 30 names_taker
host_in 2 systemctl stop squat7010.service squat7014.service
until_true 30 has_endpoints pair "10.79.0.1:7014 10.79.0.2:7014 10.79.0.3:7014"
until_true 20 b svc can-run avoids --node n2
is_ready_on avoids n3 || fail "$(b svc show avoids)"

echo "-- socket activation and UDP are no other server"
until_true 30 is lazy ready true
until_true 30 has_endpoints udp 10.79.0.3:7002

echo "-- a check that asks for loopback has no warning"
is old failures 0 || fail "$(b svc show old)"
b svc set old --check "http=/,$quick,loopback" >/dev/null
until_true 20 has_endpoints old 10.79.0.2:8003
is old loopback_only false || fail "$(b svc show old)"

echo "-- the label of a node is probed, as discovery gives it out"
ip -n "${net}1" addr add 10.79.0.11/24 dev eth0
# shellcheck disable=SC2046 # likewise
b svc define near --on n1 --ports http=8005 --check "http=/,$quick" -- $(serve 10.79.0.1 8005) >/dev/null
expect 0 "" b svc start near --wait
has_endpoints near 10.79.0.1:8005 || fail "$(b svc endpoints near)"
b node label n1 service-address=10.79.0.11
until_true 20 has_endpoints near ""
until_true 20 has_endpoints shop 10.79.0.11:8080

echo "-- two that run with one port stay, and the doctor names them"
b svc set near --ports http=8005,more=8080 --check "http=/,$quick" >/dev/null
diagnosed "the services near and shop both declare port 8080, and both are on n1" b
is near 'node + .state' n1Running || fail "$(b svc show near)"

until_true 60 rollout_is app Reverted
expect 0 "does not listen on its port http" b deploy history app
until_true 60 rollout_is assigned Reverted
until_true 60 rollout_is local Complete
expect 0 "" test "$(b deploy status local -o json | jq .version)" = 2

echo "-- copies with an assigned port share the hosts, and answer at their endpoints"
cat >"$dir/many.yaml" <<YAML
services:
  many:
    command: [$SERVE, 0.0.0.0, "\${BLIXARD_PORT_HTTP}", /run/sick]
    copies: 6
    ports: {http: auto}
    check: {http: /, every: 500ms, timeout: 5s}
    update: {healthy_for: 1s}
  packaged: {wanted: running, "on": [n2], ports: {http: auto}}
YAML
endpoints_of() { b svc endpoints "$1" --consistent -o json | jq -r '.endpoints[] | "\(.address)/\(.port)"' | sort -u; }
answers() { # ADDRESS/PORT
	# shellcheck disable=SC2016 # the inner shell replaces it
	host_in 1 bash -c 'exec 3<>"/dev/tcp/$1" && echo GET / >&3 && grep -q hi <&3' - "$1"
}
expect 0 "" b apply --strict --check "$dir/many.yaml"
expect 0 "" b apply --wait "$dir/many.yaml"
mapfile -t places < <(endpoints_of many && endpoints_of packaged)
[ ${#places[@]} = 7 ] || fail "the endpoints are ${places[*]}"
for place in "${places[@]}"; do until_true 10 answers "$place"; done
expect 0 "no changes" b apply "$dir/many.yaml"
expect 0 "http: auto" b dump
expect 0 "http=${places[6]#*/}" b svc status packaged
expect 2 "floating address" b deploy set many --address 10.79.0.50/24
expect 2 "a guest gets no variables" b vm define guest --ports http=auto

echo "-- a service gets another port if a program has taken its own"
b svc stop packaged --wait >/dev/null
# shellcheck disable=SC2046 # the words of a command
host_in 2 systemd-run -q $(serve 0.0.0.0 "${places[6]#*/}")
until_true 10 answers "${places[6]}"
expect 0 "" b svc start packaged --wait
[ "$(endpoints_of packaged)" != "${places[6]}" ] || fail "$(b svc show packaged)"
until_true 10 answers "$(endpoints_of packaged)"
