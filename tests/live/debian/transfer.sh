#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# transfer.sh [MIB]: a version of that size (100) rolls out to six copies with no failed request,
# although its source and then a receiver lose power during the transfer. Neither the command nor a
# member takes memory for the program's size.
# shellcheck source-path=SCRIPTDIR disable=SC2119 # hosts_up needs no arguments
BLX_LIVE_DIR=/tmp # short, for sockets
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/hosts.sh"
mib=${1:-100}
store=var/lib/blixard-programs
growth_max_kib=16384
[[ $(ldd "$BLIXARD") != *san.so* ]] || growth_max_kib=$((1 << 20)) # a sanitizer keeps freed memory

apply_and_measure() {
	python3 - $((2 * growth_max_kib)) "$BLIXARD" --socket "$dir/h1/sock" --timeout 900s apply "$dir/site.yaml" <<-END
		import resource, subprocess, sys
		subprocess.run(sys.argv[2:], check=True)
		kib = resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss
		print(f"the command has taken {kib} KiB at most")
		sys.exit(kib > int(sys.argv[1]))
	END
}
peak_kib() { # I
	host_in "$1" cat "/proc/$(host_in "$1" systemctl show -P MainPID blixard)/status" | awk '/^VmHWM/ { print $2 }'
}
check_memory() { # I
	echo "the member n$1 has taken $(peak_kib "$1") KiB at most; before the version ${before_kib[$1]} KiB"
	[ "$(peak_kib "$1")" -lt $((before_kib[$1] + growth_max_kib)) ] || fail "the memory of n$1 has grown"
}
slow_down() { tc -n "${net}sw" qdisc add dev "p$1" root tbf rate 4mbit burst 64k latency 50ms; }
speed_up() { tc -n "${net}sw" qdisc del dev "p$1" root; }
power_off() {
	touch "$dir/off.n$1"
	host_kill "$1"
}
power_on() {
	host_boot "$1"
	host_ready "$1"
	host_back "$1"
	rm "$dir/off.n$1"
}
has_program() { [ -d "$dir/h$1/disk/$store/$digest" ]; }
arrived() { stat -c %s "$dir"/h3/disk/"$store"/*.part/package; }
has_more_than() { [ "$(arrived)" -gt "$1" ]; }
six_copies_run_it() {
	[ "$(for i in 1 2 3; do host_in $i sh -c 'readlink /proc/[0-9]*/cwd; true'; done | grep -c "$digest")" = 6 ]
}

printf '%s\n' 'unit app.*.service' 'program app.*.service' >"$dir/units.list"
mkdir "$dir/app"
cat >"$dir/app/serve" <<'PERL'
#!/usr/bin/perl
use IO::Socket::INET;
$SIG{PIPE} = "IGNORE";
my $server = IO::Socket::INET->new(LocalPort => $ENV{BLIXARD_PORT_HTTP}, Listen => 64, ReuseAddr => 1) or die;
while (my $client = $server->accept) { print $client "ok\n"; }
PERL
chmod +x "$dir/app/serve"
cat >"$dir/site.yaml" <<-YAML
	services:
	  app:
	    program: {path: app}
	    command: [./serve]
	    copies: 6
	    ports: {http: auto}
	    check: {tcp: http, every: 2s}
	    update: {parallel: 2, healthy_for: 1s, shutdown_delay: 3s, deadline: 20m}
YAML
hosts_up
host_on 1 --timeout 300s apply "$dir/site.yaml" --wait
before_kib=(0 "$(peak_kib 1)" "$(peak_kib 2)")
mkfifo "$dir/endpoints"
ip netns exec "${net}2" "$rig/../debian/transfer_client.py" "$dir" >"$dir/requests" < <(jq -c --unbuffered . "$dir/endpoints") &
pids+=($!)
"$BLIXARD" --socket "$dir/h2/sock" svc endpoints app --watch -o json >"$dir/endpoints" &
pids+=($!)

echo "-- n3 begins to fetch from n1, because only that has the new version"
head -c "${mib}M" /dev/urandom >"$dir/app/data"
slow_down 2
slow_down 3
apply_and_measure &
applying=$!
pids+=("$applying")
until_true 900 has_more_than 0
digest=$(basename "$dir"/h3/disk/"$store"/*.part .part)
speed_up 2
until_true 900 has_program 2
wait "$applying"
check_memory 1
check_memory 2

echo "-- n1 loses power, and n3 continues from n2"
power_off 1
until_true 120 has_more_than $(($(arrived) + 2000000))
power_on 1

echo "-- n3 loses power, and continues after its boot"
power_off 3
! has_program 3 || fail "n3 has a program that cannot have arrived"
speed_up 3
power_on 3
until_true 900 has_program 3
cmp "$dir/app/data" "$dir/h3/disk/$store/$digest/files/data"

host_on 2 --timeout 600s deploy wait app
until_true 120 six_copies_run_it
! grep failed "$dir/requests" || fail "requests have failed"
grep -q ok "$dir/requests" || fail "the client has sent no request"
for name in serve new; do
	expect 1 "Permission denied" host_in 3 runuser -u blixard -- touch "/$store/$digest/files/$name"
done
echo "OK: $mib MiB have reached all hosts, and $(wc -l <"$dir/requests") requests were answered"
