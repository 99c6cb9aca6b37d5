# The leader does not see the copy that it has created on d. When c joins, that copy's name seems to
# be free for c, and the next name for d. The copy's own group refuses both.
given services are sharded
given host a
when an operator deploys app with copies each-node
then version 1 of app is Complete within 5 s
when the leaders lose sight of each other
given host d
then app has 2 records within 3 s
given host c
then app has 2 records for 10 s
when the leaders see each other again
then the copies of app are a:app.service c:app.service d:app.service within 5 s
then app has 3 records

# The node is free again when its copy is gone.
when an operator drains d
then app has 2 records within 10 s
when an operator undrains d
then the copies of app are a:app.service c:app.service d:app.service within 5 s
