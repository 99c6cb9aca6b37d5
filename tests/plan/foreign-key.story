# A user's own key has the name of a field that hosts write from cluster version 6 on.
given the cluster has version 5
given host a
given web runs on a
when a client sets outcomes of web to "mine"
when 2 s pass
then the record of web has "outcomes":"mine"

# The key keeps its value under another name, and the host can write its field.
given the cluster has version 6
then the record of web has "outcomes@former":"mine" within 2 s
when a client sets start_request of web to 1
then the record of web has "result":"Done" within 2 s
then the record of web has "outcomes@former":"mine"
then nothing is written for 10 s
