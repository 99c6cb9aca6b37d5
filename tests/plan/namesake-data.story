# A new member has the name and an image of the disk of a removed one. The directory would pass the
# check, because the stamp does not change while the service runs.
given host a
given host b
when the directory /d on a is filled
given db runs on a data {"path":"/d"}
given app is to run prefer a
then app runs on a within 3 s
when an operator stops app
then app is Stopped within 3 s
when host a is cut off
when host a is removed from the cluster
then host a has no record within 60 s
then db says its data is on a, which is no node of this cluster within 3 s
when host a is back
when host a joins again
then db runs nowhere for 30 s
then db says --current NODE

# The operator knows that it is the same directory.
when a client sets data_nodes of db to ["a"]
then db runs on a within 5 s

# Data that is declared later is not expected on the new host.
when the record of app says data {"path":"/app"}
when an operator starts app
then app runs nowhere for 10 s
then app says its data is on a@former
when a client sets data_accepted of app to a
then app runs on a within 5 s
