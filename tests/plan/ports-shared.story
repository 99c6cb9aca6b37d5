# Services that run side by side with one port stay, although another node is free.
given host a
given shop runs on a ports {"http":80} constraints [{"kind":"not-node","values":["z"]}]
given blog runs on a constraints [{"kind":"not-node","values":["z"]}]
when an operator deploys app with copies 1 program /v1 ports {"http":81}
then the copies of app are a:/v1 within 3 s
given host b
when a client sets ports of blog to {"http":80,"more":81}
then blog runs on a for 70 s
then shop runs on a
then the copies of app are a:/v1
then nothing is written for 10 s
