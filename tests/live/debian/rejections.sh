#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# rejections.sh nginx|haproxy|notify: a daemon that rejects its files fails their version. The first two
# are Debian's, with the recipes of docs/operate/files.md, and their ExecReload= passes these files.
# shellcheck source-path=SCRIPTDIR
BLX_LIVE_DIR=/tmp # short, for sockets
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/fresh.sh"

daemon=${1:?nginx, haproxy or notify}
site=$dir/shared
files=/run/blixard-agentd/files/$daemon.service
on() { host_in 1 bash -ec "cd /srv/shared; $*"; }
apply() { on blixard apply site.yaml --wait --timeout 60s; }

prepare_nginx() {
	on "rm /etc/systemd/system/nginx.service /etc/nginx/sites-enabled/default
		echo 'include $files/*.conf;' >/etc/nginx/conf.d/blixard.conf"
	rejected=('access_log /var/log/absent/access.log;' 'listen 192.0.2.1:81;')
	quoted=('open() "/var/log/absent/access.log" failed' 'bind() to 192.0.2.1:81 failed')
}
configure_nginx() { # ANSWER LINE
	echo "server { listen 443 ssl; $2
		ssl_certificate $files/site.crt; ssl_certificate_key $files/site.crt.key;
		return 200 $1; }" >"$site/conf"
}

prepare_haproxy() {
	local root=${HAPROXY_ROOT:-$debian/../haproxy}
	[ -d "$root" ] || cannot "there is no HAProxy in $root: run \"scripts/deps all\""
	cp -a "$root" "$site/haproxy"
	on "cp -a haproxy/etc haproxy/usr /; [ ! -d haproxy/lib ] || cp -a haproxy/lib /usr/; ldconfig
		useradd --system haproxy; mkdir -p /run/haproxy /var/lib/haproxy/dev
		echo 'EXTRAOPTS=\"-S /run/haproxy-master.sock -f $files/site.conf\"' >>/etc/default/haproxy"
	rejected=('bind 192.0.2.1:81')
	quoted=('cannot bind socket')
}
configure_haproxy() {
	printf '%s\n' 'frontend www' "bind :443 ssl crt $files/site.crt" "$2" \
		"http-request return status 200 content-type text/plain string $1" >"$site/conf"
}

# It takes a while to load, so only its notices tell the result.
prepare_notify() {
	install -m 755 /dev/stdin "$site/notify" <<-'END'
		#!/usr/bin/perl
		use IO::Socket::UNIX;
		my $systemd = IO::Socket::UNIX->new(Type => SOCK_DGRAM, Peer => $ENV{NOTIFY_SOCKET}) or die;
		sub load {
			my $text = `cat $ENV{BLIXARD_FILES}/site.conf`;
			return $systemd->send("READY=1\nERRNO=22\nSTATUS=no such word") if $text =~ /nonsense/;
			system "cp $ENV{BLIXARD_FILES}/site.conf /run/loaded";
			$systemd->send("READY=1\nERRNO=0");
		}
		$SIG{HUP} = sub { $systemd->send("RELOADING=1"); sleep 1; load() }; # a slow load
		exit 1 if `cat $ENV{BLIXARD_FILES}/site.conf` =~ /nonsense/;
		load();
		sleep 1 while 1; # until a signal
	END
	# shellcheck disable=SC2016 # for systemd
	printf '%s\n' '[Service]' Type=notify ExecStart=/srv/shared/notify 'ExecReload=/bin/kill -HUP $MAINPID' \
		>"$dir/h1/units/notify.service"
	rejected=(nonsense)
	quoted=('no such word')
}
configure_notify() { echo "$1$2" >"$site/conf"; }

answer() { if [ "$daemon" = notify ]; then on cat /run/loaded; else on curl -sSk -m 5 https://127.0.0.1/; fi; }
answers() { [ "$(answer)" = "$1" ]; }
presents() { on curl -svk -m 5 https://127.0.0.1/ 2>&1 | grep "subject: CN=$1" >/dev/null; }
has_state() { on blixard deploy status lb -o json | jq -e ".versions[$1].state == \"$2\"" >/dev/null; }

for name in first second; do
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$name" \
		-out "$site/$name.crt" -keyout "$site/$name.key" 2>/dev/null
done
cat >"$site/site.yaml" <<-END
	files:
	  lb/conf: {path: conf}
	services:
	  lb:
	    unit: $daemon.service
	    copies: each-node
	    files: {site.conf: /:files/lb/conf}
	    secrets: {site.crt: tls/cert, site.crt.key: tls/key}
	    reload: true
	    failures_max: 1
	    update: {healthy_for: 0}
END

# HAProxy 3.2 sends READY=1 even if its start fails. Version 2.6 pauses its listeners for two seconds
# while it tries an address that it cannot bind.
[ "$daemon" != haproxy ] ||
	printf '%s\n' '    check: {tcp: https, every: 200ms, fall: 50}' '    ports: {https: 443}' >>"$site/site.yaml"

trap hosts_down EXIT
[ "$(id -u)" = 0 ] || cannot "hosts in namespaces need root"
net_up 1 || cannot "no network namespaces can be made"
touch "$dir/units.list"
fresh_disk 1
fresh_boot 1
until_true 120 host_has_booted 1
host_install 1
on blixard setup --trust-cluster --timeout 60s >/dev/null
"prepare_$daemon"
on systemctl daemon-reload
on blixard secret put tls/cert=first.crt tls/key=first.key
"configure_$daemon" one ''
apply
until_true 20 answers one
pid=$(on systemctl show -P MainPID "$daemon")

echo "-- a file that the daemon takes"
"configure_$daemon" two ''
apply
until_true 20 answers two

if [ "$daemon" != notify ]; then
	echo "-- a certificate changes with its key, and not without it"
	on blixard secret put tls/cert=second.crt tls/key=second.key
	on blixard deploy wait lb --timeout 60s
	until_true 20 presents second
	on blixard secret put tls/cert '<first.crt'
	until_true 30 has_state -2 Failed
	presents second || fail "the certificate has changed without its key"
	on blixard secret put tls/key '<first.key'
	until_true 30 presents first
fi

for i in "${!rejected[@]}"; do
	echo "-- ${rejected[i]}"
	"configure_$daemon" three "${rejected[i]}"
	! said=$(apply 2>&1) || fail "apply has succeeded: $said"
	[[ $said == *"has rejected the files"* && $said == *"${quoted[i]}"* ]] || fail "$said"
	echo "$said"
	until_true 30 has_state -1 Complete
	has_state -2 Failed || fail "the version has not failed"
	answers two || fail "the daemon has lost its files"
done
[ "$(on systemctl show -P MainPID "$daemon")" = "$pid" ] || fail "the daemon has restarted"

echo "-- a restart tries the file of the store again, and its revert can start"
expect 1 "reverted to version" on blixard restart lb --wait --timeout 60s
until_true 60 has_state -1 Complete
until_true 20 answers two
echo OK
