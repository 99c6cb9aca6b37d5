# The node that "svc reassign" has chosen no longer fits, nor does any other. The colocation then takes
# the next node that fits: only a start on a named node waits for that node.
given host a
given host b
given db runs on a colocation shop
given app runs on a colocation shop
given these are never apart: db app
when the record of app says owner "" seen Unknown prefer b
when the record of db says owner "" seen Unknown constraints [{"kind":"not-node","values":["a","b"]}]
when 60 s pass
given host c
then db runs on c within 10 s
then app runs on c within 10 s
