# The leader waits only for the stop timeout that the host has promised, and a reboot loses that
# limit. So the guard has it again as soon as the gate opens, even before systemd answers.
given host a
given the setting failover.time is 3s
given web runs on a stop_timeout 20000
then web gets from the guard of a a stop timeout of 100 ms within 3 s
when 2 s pass
when host a boots
when no status of web arrives on a
then the gate of a allows web within 1 s
then web gets from the guard of a a stop timeout of 100 ms
