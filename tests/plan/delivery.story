# Every host that could get a service fetches its program, and the first start waits for that.
given host a
given host b
given host c
when downloads of @1 on all stall
given db is to run program @1 command ["./run"]
then db says has fetched its program within 2 s
then db runs nowhere for 3 s
then nothing is written for 5 s
when downloads of @1 on all work
then db is ready within 3 s
then host all stores @1
then db has no explanation
when 1 s pass
then nothing is written for 25 s

# The first host that has a new program does not get all that use it.
when downloads of @2 on all stall
when downloads of @2 on a work
given one is to run program @2 command ["./run"] cpu 1500
given two is to run program @2 command ["./run"] cpu 1500
when 3 s pass
when downloads of @2 on all work
then one runs on a within 3 s
then two runs on b within 3 s

# A slow host is not waited for.
when downloads of @3 on c stall
given three is to run program @3 command ["./run"] cpu 1000
then three runs nowhere for 15 s
then three is ready within 8 s
then the report of c has "state":"Slow","service":"three"

# A program that no host can get fails the start with its cause. The hosts try again.
when downloads of @4 on all fail
given four is to run program @4 command ["./run"] start_request 1
then four says cannot get the program: 404 Not Found within 3 s
then the record of four has "result":"Failed" within 1 s
then the report of a has "cause":"404 Not Found"
when 1 s pass
then nothing is written for 5 s
when downloads of @4 on b work
then four runs on b as /4/run 5000 within 3 s

# A program goes with the last record that names it.
when an operator stops one
when an operator stops two
then one is Stopped within 3 s
then two is Stopped within 3 s
when 1 s pass
when a client deletes /:services/one
then host a stores @1 @2 @3 for 2 s
when a client deletes /:services/two
then host a stores @1 @3 within 1 s

# The hosts try each URL that a definition has for a program.
given old is defined program {"sha256":"5555555555555555555555555555555555555555555555555555555555555555","url":"http://z/dead"} command ["./run"]
then the report of a has "state":"Failed","service":"old" within 2 s
given new is to run program {"sha256":"5555555555555555555555555555555555555555555555555555555555555555","url":"http://a/app"} command ["./run"]
then new is ready within 5 s
