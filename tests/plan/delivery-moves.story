# A failover goes only to a host that has the program.
given the setting health.failed_after is 10s
given host a
given host b
given host c cpu 1000
when downloads of @1 on b stall
given db runs on a program @1 command ["./run"] cpu 500
when host a is cut off
then db runs on c within 25 s
when host a is back
then host a is Healthy within 5 s

# Nothing stops for a migration to a host that lacks it.
when an operator migrates db to b
then db runs on c for 3 s
then the migration of db failed: has not fetched the program yet

# Nor for a drain.
when downloads of @1 on a stall
when host a loses the delivered program @1
when 1 s pass
when an operator drains c
then db runs on c for 10 s
when downloads of @1 on b work
then db runs on b within 15 s
then db was started 3 times
when an operator undrains c

# A colocation needs all its programs.
when downloads of @3 on all stall
given first is to run colocation shop program @2 command ["./run"]
given second is to run colocation shop program @3 command ["./run"]
then first runs nowhere for 5 s
when downloads of @3 on c work
then first runs on c within 3 s
then second runs on c within 3 s
