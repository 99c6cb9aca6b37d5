# A unit that runs is not disturbed for its stamp.
given host a
given db runs on a
given host b
when the directory /d on a is filled
when the record of db says data {"path":"/d"}
then the directory /d on a has the serial 1 within 1 s
then db runs on a for 5 s
when the storage of a is hung
when the member of a restarts
then db runs on a for 40 s
when the storage of a is sound
then the directory /d on a has 1 writes
then the directory /d on a has the serial 1
when an operator migrates db to b
then the migration of db failed: does not have the data within 3 s

# Nor is one that is adopted.
given the unit of web was started by hand on b
when the directory /w on b is filled
given web is defined wanted Running state Unknown owner b node b seen_node b data {"path":"/w"}
then the directory /w on b has the serial 1 within 3 s
then web runs on b
then the guest of web has booted 0 times

# A service that stays is checked without a quorum, and stamped when that is back.
when the directory /m on a is filled
given mail is defined data {"path":"/m"} prefer a without_quorum stay
when an operator starts mail
then the waiver of mail is InEffect within 5 s
when host a is cut off
when 20 s pass
when mail crashes on a
then mail has a copy on a within 3 s
then the directory /m on a has the serial 1
when host a is back
then the directory /m on a has the serial 2 within 5 s
when host a is cut off
when 20 s pass
when the directory /m on a is wiped
when mail crashes on a
then mail runs nowhere for 30 s
