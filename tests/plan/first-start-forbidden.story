# A host that forbids a unit confirms once that the unit does not run. While the first start waits
# for another host, nothing is written, so that an operator can change the service.
given host a
given host b
given host c
given web is forbidden on b
when host c is cut off
given web is to run
when 40 s pass
then web says waits for c
then nothing is written for 5 s
when host c is back
then web runs on a within 3 s
