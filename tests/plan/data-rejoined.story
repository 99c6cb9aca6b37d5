# After a restore, a member claims its node's record only after a fence. A first start waits for such
# a host only if the host may have files.
given host a
given host b
when the node record of b says member 0
given db is to run command ["/db"] data {"path":"/db"}
then db runs on a within 3 s
when the directory /old on b is filled
given old is to run command ["/old"] data {"path":"/old"}
then old runs nowhere for 5 s
