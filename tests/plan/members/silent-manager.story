# A host that cannot see the unit does not vouch for it, although its lease still holds.
given web runs on n2 as {}
when the member of n2 loses its systemd
then web is ready on n2 for 2 s
then web is not ready: its service manager does not answer within 2 s
then n1 calls web Unconfirmed
