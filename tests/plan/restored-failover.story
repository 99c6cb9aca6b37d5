# A host has joined a restored cluster, and is given up before it has stopped the old cluster's units.
# It may still run an exclusive service, so that one waits for the old leases even if it is shared now.
given host a
given host b
given db runs on b
when the cluster is restored
when host a boots
when host a joins again
when host b joins again
when host b is cut off
when 3 s pass
when the record of db says shared true
when the node record of b says evicted true
then the fence has the word undrain within 2 s
then db is Unknown for 60 s
then db is Running within 30 s
