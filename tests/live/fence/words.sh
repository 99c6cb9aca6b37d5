#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The words of a command reach its program unchanged, whatever systemd reloads.
# shellcheck disable=SC2016 # the words must not be expanded
BLX_LEASE_MS=30000 BLX_STOP_MS=5000
# shellcheck source=tests/live/fence/host.sh
. "$(dirname "$0")/host.sh"

svc() { host_on 1 --timeout 60s svc "$@"; }
show() { host_in 1 systemctl show -P "$2" "$1"; } # UNIT PROPERTY
plain=('' ' a  b ' '%n %%' "it's \"so\"" 'back\slash\n' "\\" '^24' 'ä€' '#' '--exec' '*')
odd=('a$b ${HOME} c;d' ';' '$HOME' '$$' $'line\nfeed\ttab' '\;')
program=$dir/p
odd_program="$dir/it's \$a \"p\";"
cat >"$program" <<END
#!/bin/bash
printf '%q\n' "\$0" "\$@" >$dir/seen/\$BLIXARD_SERVICE.new
mv $dir/seen/\$BLIXARD_SERVICE{.new,}
[ "\$BLIXARD_SERVICE" != job ] || exit 7
[ -z "\${NOTIFY_SOCKET:-}" ] || systemd-notify --ready
exec sleep infinity
END
chmod 755 "$program"
cp -p "$program" "$odd_program"
mkdir -m 777 "$dir/seen"
has_seen() { # SERVICE WORD...
	until_true 30 test -e "$dir/seen/$1"
	diff <(printf '%q\n' "${@:2}") "$dir/seen/$1" || fail "$1 has got other words"
	rm "$dir/seen/$1"
}
survives() { # SERVICE WORD...
	has_seen "$@"
	host_in 1 systemctl daemon-reload
	expect 0 loaded show "$1.service" LoadState
	expect 0 "" host_in 1 systemctl restart "$1"
	has_seen "$@"
}
host_up

echo "-- plain words need no launcher"
service_start plain -- "$program" "${plain[@]}"
survives plain "$program" "${plain[@]}"
[[ $(show plain.service ExecStart) == "{ path=$program "* ]] || fail "it has a launcher"

echo "-- others survive a reload, and the program is the main process"
service_start odd --check watchdog=10m -- "$program" "${odd[@]}" "${plain[@]}"
until_true 30 svc_runs 1 odd n1
survives odd "$program" "${odd[@]}" "${plain[@]}"
is_main() { [ "$(host_in 1 cat "/proc/$(show odd.service MainPID)/comm")" = sleep ]; }
until_true 30 is_main
expect 0 p show odd.service SyslogIdentifier

echo "-- so does the path of a program, also at a restart by systemd, and as another user"
mkdir -p "$dir/h1/units/path.service.d"
printf '[Service]\nRestart=always\nUser=nobody\n' >"$dir/h1/units/path.service.d/own.conf"
service_start path --shared -- "$odd_program" x
survives path "$odd_program" x
host_in 1 systemctl kill -s KILL path
has_seen path "$odd_program" x

echo "-- and under a user's manager"
user_manager 1 65534
service_start mine --manager user:65534 -- "$odd_program" "${odd[@]}"
has_seen mine "$odd_program" "${odd[@]}"
user_ctl 1 65534 daemon-reload
expect 0 "" user_ctl 1 65534 restart mine
has_seen mine "$odd_program" "${odd[@]}"

echo "-- a job has its words and its exit status"
host_on 1 job define job -- "$odd_program" "${odd[@]}" >/dev/null
expect 1 "exit status 7" host_on 1 --timeout 60s job run job --wait
has_seen job "$odd_program" "${odd[@]}"

echo "-- a check has its words"
service_start checked --check 'command=[/bin/sh, -c, "x=a; test $x = a && test ${#0} = 2", "b;"],every=1s' \
	-- /bin/sleep infinity
is_ready() { [ "$(svc status "$1" -o json | jq .ready)" = true ]; }
until_true 60 is_ready checked

echo "-- long command lines arrive whole: in services, copies, jobs and checks"
mapfile -t many < <(seq -f '--option=%g' 600)
classpath=$(seq -s: -f '/opt/app/lib/library-%g.jar' 300)
script=$(for i in $(seq 50); do printf 'echo "$HOME" %%n \047line %d\047 \\\n\t>&2; # ä€\n' "$i"; done)
service_start many -- "$program" "${many[@]}" ''
survives many "$program" "${many[@]}" ''
service_start long -- "$program" -cp "$classpath" "$script"
survives long "$program" -cp "$classpath" "$script"
host_on 1 deploy define copies --copies 1 -- "$program" "$classpath" "$script" >/dev/null
has_seen copies.1 "$program" "$classpath" "$script"
host_on 1 job define job --calendar 2199-01-01 -- "$program" "${many[@]}" "$script" &>/dev/null
expect 1 "exit status 7" host_on 1 --timeout 60s job run job --wait
has_seen job "$program" "${many[@]}" "$script"
sum=$(printf '%s\0' "${many[@]:0:60}" "$script" | cksum)
checker=(/bin/bash -c '[ "$(printf "%s\0" "$@" | cksum)" = "$0" ]' "$sum")
printf '%s\0' "${checker[@]}" "${many[@]:0:60}" "$script" |
	jq -Rs '{services: {probed: {wanted: "running", command: ["/bin/sleep", "infinity"],
		check: {command: rtrimstr("\u0000") | split("\u0000")}}}}' | host_on 1 apply - >/dev/null
until_true 60 is_ready probed

echo "-- a missing program fails the start"
svc define missing -- "$dir/none" 'a;b' >/dev/null
svc start missing --node n1 &>/dev/null || true
is_missed() { [[ $(svc status missing) =~ 203/EXEC|$dir/none ]]; }
until_true 30 is_missed
expect 0 0 show missing.service ActiveEnterTimestampMonotonic
svc stop missing >/dev/null

echo "-- what systemd does not take as UTF-8 is refused in a definition"
bad=$'a\xef\xbf\xbe'
cause="has the noncharacter U+FFFE"
expect 2 "command: word 2 $cause" svc define bad -- /bin/echo "$bad"
expect 2 "env: A $cause" svc define bad --env "A=$bad"
expect 2 "env: A $cause" svc set plain --env "A=$bad"
expect 2 "check: command: word 2 $cause" svc define bad --check "command=[/bin/echo, $bad]"
expect 2 "command: word 2 $cause" host_on 1 job define bad -- /bin/echo "$bad"

echo "-- a stored record with it fails with that cause"
unit_write installed 'ExecStart=/bin/sleep infinity'
svc define installed --env A=placeholder >/dev/null
svc define line -- /bin/sleep placeholder >/dev/null
says() { [[ $(svc status "$1") == *"$2"* ]]; }
for name in installed line; do
	record=$(host_on 1 kv get "/:services/$name")
	host_on 1 kv put "/:services/$name" "${record/placeholder/$bad}" >/dev/null
	svc start $name --node n1 &>/dev/null
	until_true 30 says $name "$cause"
	expect 0 inactive host_unit_is 1 $name.service
done
echo "all is well"
