#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# releases.sh ROUNDS: random bad releases under a writing client, some with a restart or a reboot,
# each followed by "release rollback". The good release must then run in every entry, no migration
# may run twice, and no request may fail. BLX_SEED repeats a run.
# shellcheck source-path=SCRIPTDIR disable=SC2119 # hosts_up needs no arguments
BLX_LIVE_DIR=/tmp # short, for sockets
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/hosts.sh"
. "$(dirname "$0")/shared_run.sh"

rounds=$1
seed=${BLX_SEED:-$RANDOM}
echo "BLX_SEED=$seed"
RANDOM=$seed

mkdir "$dir/app" "$dir/site"
install -d -m 1777 "$dir/shared/log"
install -m 666 /dev/null "$dir/shared/log/rows"
install -m 666 /dev/null "$dir/shared/log/migrations"
cat >"$dir/app/run" <<'PERL'
#!/usr/bin/perl
use IO::Socket::INET;
sub line { open(my $in, "<", $_[0]) or die "$_[0]: $!"; chomp(my $line = <$in>); $line }
sub append { open(my $out, ">>", "/srv/shared/log/$_[0]") or die $!; print $out $_[1]; close $out or die $! }
my ($role, $version, $fault) = ($ARGV[0], line("VERSION"), line("FAULT"));
if ($role eq "migrate") { append("migrations", "$version\n"); exit($fault eq "migration") }
die "bad program" if $fault eq "program";
die "bad file" if line("$ENV{CREDENTIALS_DIRECTORY}/conf") =~ /file/;
sleep if $role eq "work"; # a worker runs until its stop
my $server = IO::Socket::INET->new(LocalPort => 8080, Listen => 16, ReuseAddr => 1) or die $!;
while (my $client = $server->accept) {
	my $row = <$client> or next;
	append("rows", $row);
	print $client "stored\n";
}
PERL
chmod +x "$dir/app/run"
for unit in 'app.*' 'mailer.*' single migrate; do
	printf '%s\n' "unit $unit.service" "program $unit.service"
done >"$dir/units.list"
echo "credential conf" >>"$dir/units.list"

# The site file and the archive are gone afterwards, so a rollback cannot use them.
ship() { # VERSION FAULT
	local status=0
	echo "$1" >"$dir/app/VERSION"
	echo "$2" >"$dir/app/FAULT"
	tar -C "$dir/app" -czf "$dir/site/app.tar.gz" .
	cat >"$dir/site/site.yaml" <<-YAML
		x-app: &app {program: app.tar.gz, files: {conf: /:files/conf}, after: [migrate], failures_max: 1}
		x-update: &update {healthy_for: 1s, shutdown_delay: 1ms}
		services:
		  app: {<<: *app, copies: 3, command: [./run, serve], ports: {rows: 8080}, check: {tcp: rows, every: 500ms},
		        update: *update}
		  mailer: {<<: *app, copies: 1, command: [./run, work], update: *update}
		  single: {<<: *app, wanted: running, on: n1, command: [./run, work]}
		jobs:
		  migrate: {program: app.tar.gz, command: [./run, migrate]}
		files:
		  conf: {content: $1 $2}
	YAML
	host_on 1 --timeout 120s apply "$dir/site/site.yaml" --label "$1" --restart --wait >"$dir/apply.out" 2>&1 || status=$?
	rm "$dir"/site/*
	[ $status = "$([ "$2" = none ] && echo 0 || echo 1)" ] || fail "apply of $*: exit $status: $(cat "$dir/apply.out")"
}

# Prints the kind of each process of the site, with its program and its file.
processes() {
	local i
	for i in 1 2 3; do
		# shellcheck disable=SC2016 # for the host's shell
		host_in "$i" sh -c 'for unit in $(systemctl list-units --plain --no-legend --state=running \
			"app.*.service" "mailer.*.service" single.service | cut -d" " -f1); do
			pid=$(systemctl show -P MainPID "$unit")
			echo "${unit%%.*} $(cat "/proc/$pid/cwd/VERSION" "/proc/$pid/root/run/credentials/$unit/conf" | xargs)"
		done'
	done | sort
}
all_run() { [ "$(processes)" = "$(printf "%s $1 $1 none\n" app app app mailer single)" ]; } # VERSION
definitions() { host_on 1 dump -o json | jq -S '{services, jobs, files}'; }

# As a balancer would, the client takes the next host if one does not answer.
client() {
	local row=0 i
	while [ ! -e "$dir/client.stop" ]; do
		row=$((row + 1))
		for i in 1 2 3 1 2 3; do
			# shellcheck disable=SC2016 # for that shell
			[ "$(ip netns exec "${net}1" timeout 5 bash -c 'exec 3<>"/dev/tcp/$0/8080"; echo "$1" >&3; head -1 <&3' \
				"10.79.0.$i" $row 2>/dev/null)" = stored ] && break
			i=0
		done
		echo $row >>"$dir/$([ "$i" = 0 ] && echo failed || echo acknowledged)"
		sleep 0.2 # the pace of the client
	done
}

reboot_host() { # I
	host_shut_down "$1"
	host_boot "$1"
	host_ready "$1"
	host_back "$1"
}

hosts_up
has_releases() { host_on 1 cluster status -o json | jq -e '.cluster_version >= 7'; }
until_true 60 has_releases
good=good0
ship $good none
expected=$(definitions)
client &
client_pid=$!
pids+=("$client_pid")

faults=(program migration file none) # the last one starts, and is unwanted
first=$RANDOM
for ((round = 1; round <= rounds; round++)); do
	if ((RANDOM % 5 == 0 && round > 4)); then
		good=good$round
		ship $good none
		expected=$(definitions)
	fi
	fault=${faults[(round <= 4 ? first + round : RANDOM) % 4]}
	event=$((RANDOM % 3))
	echo "-- round $round: the fault is \"$fault\", and the event is $event"
	ship "bad$round" "$fault"
	if [ "$fault" != none ] && ((RANDOM % 3 == 0)); then # an attempt to mend it fails too
		ship "worse$round" "${faults[RANDOM % 3]}"
	fi
	case $event in
	1) host_on 1 restart app >/dev/null ;;
	2) reboot_host $((2 + RANDOM % 2)) ;;
	esac
	expect 0 "($good), which undoes" host_on 1 --timeout 180s release rollback --wait
	soon 60 all_run $good || fail "not all runs $good: $(processes; host_on 1 ls)"
	[ "$(definitions)" = "$expected" ] || fail "$(diff <(echo "$expected") <(definitions))"
	[ -z "$(sort "$dir/shared/log/migrations" | uniq -d)" ] || fail "a migration has run twice"
done

touch "$dir/client.stop"
wait "$client_pid"
[ ! -e "$dir/failed" ] || fail "requests have failed: $(xargs <"$dir/failed")"
[ -z "$(comm -23 <(sort "$dir/acknowledged") <(sort -u "$dir/shared/log/rows"))" ] || fail "a row is lost"
host_in 1 blixard release programs -o json |
	jq -e '[.programs[] | select(.releases != [])] | length > 1 and all(.disk_bytes > 0)' >/dev/null ||
	fail "the programs of the releases: $(host_in 1 blixard release programs)"
host_on 1 release ls
echo "OK: $rounds rollbacks, and $(wc -l <"$dir/acknowledged") requests without a failure"
