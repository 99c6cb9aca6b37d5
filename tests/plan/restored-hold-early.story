# A host joins a restored cluster whose wait an operator has ended, and gets the id that it had
# before. Its new lease must not keep the guard from ending the old cluster's unit.
given host a
given db runs on a
given db does not stop on a
when the cluster is restored
when an operator stops db
when a client deletes /:config/recovered.fence
when host a joins again with its old id
then db runs nowhere within 2 s
