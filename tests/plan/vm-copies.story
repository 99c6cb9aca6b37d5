# Each copy of a VM has a node and addresses of its own.
given host a
given host b
given host c
given the pool lan has ip 10.0.0.1/24 to 10.0.0.2
given the pool macs has mac 02:00:00:00:00:01 to 02:00:00:00:00:09
when an operator deploys app with vm true copies 2 stop_timeout 2000 disks [{"path":"var.img"}] networks [{"address_pool":"lan","mac_pool":"macs"}]
then the copies of microvm@app are a:microvm@app.service b:microvm@app.service within 3 s
then version 1 of app is Complete within 5 s
then the VM app.1 has "address":"10.0.0.1/24","mac":"02:00:00:00:00:01"
then the VM app.2 has "address":"10.0.0.2/24","mac":"02:00:00:00:00:02"
then the VM app.2 has "home":"b"
then nothing is written for 12 s
when a client may not put {"wanted":"Stopped"} at /:vms/app
when a client may not put {"wanted":"Running"} at /:vms/app.1

# The copy on a lost host runs on, so it keeps its address. Its replacement waits for one.
when host a is cut off
then app.3 says the ip pool lan has no free value within 60 s
then the copies of microvm@app are a:microvm@app.service b:microvm@app.service for 20 s
when host a is back
then the copies of microvm@app are b:microvm@app.service c:microvm@app.service within 10 s
then the VM app.3 has "address":"10.0.0.1/24"
then app has 2 records within 3 s

# A copy that is stopped by hand is replaced, and a stopped deployment leaves nothing.
when an operator stops the VM app.2
then the copies of microvm@app are c:microvm@app.service within 2 s
then the VM app.1 is Running within 5 s
when an operator deploys app with wanted Stopped
then app has 0 records within 5 s
then the copies of microvm@app are
then host c has no tap within 2 s
given the VM db is to run networks [{"address":"10.0.0.1/24"},{"address":"10.0.0.2/24"}]
then the VM db is Running within 5 s

# No copy boots with the MAC of its runner.
given microvm@web has a fixed MAC on a
given microvm@web has a fixed MAC on b
when an operator deploys web with vm true copies 3
then web waits for Capacity within 5 s
when 1 s pass
then the copies of microvm@web are c:microvm@web.service for 20 s
when microvm@web is repaired on a
then the copies of microvm@web are a:microvm@web.service c:microvm@web.service within 15 s
