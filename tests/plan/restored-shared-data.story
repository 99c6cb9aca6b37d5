# After the backup, an operator accepts other shared data. The restored cluster starts on it only
# after another acceptance.
given host a
given host b
given db is defined data {"path":"/s","shared":true}
when the directory /s on server is filled
when an operator starts db
then db runs on a within 3 s
when the record of db says data_stamp {"id":77,"serial":1,"node":"a"}
when the cluster is restored
when host a boots
when host b boots
when host a joins again
when host b joins again
when a client deletes /:config/recovered.fence
then db runs nowhere for 10 s
then db says --accept
when a client sets data_accepted of db to b
then db runs on b within 10 s
