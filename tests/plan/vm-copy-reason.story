# A client removes the reason for which the copy of a VM waits for an address. No leader aborts.
given host a
given host b
given host c
given the pool lan has ip 10.0.0.1/24 to 10.0.0.2
given the pool macs has mac 02:00:00:00:00:01 to 02:00:00:00:00:09
when an operator deploys app with vm true copies 3 stop_timeout 2000 disks [{"path":"var.img"}] networks [{"address_pool":"lan","mac_pool":"macs"}]
then app.3 says the ip pool lan has no free value within 60 s
when a client sets reason of app.3 to "None"
when 30 s pass
then app.3 says the ip pool lan has no free value
then nothing is written for 10 s
