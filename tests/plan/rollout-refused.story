# The quota has no room for the version of a put. The version before it still fails, and is reverted.
given host a
given host b
when a client puts one at /:files/conf
when an operator deploys app with copies 2 program /v1 files {"conf":"/:files/conf"}
then version 1 of app is Complete within 5 s
given the setting quota.bytes is 28000
when an operator deploys app with program /hang
when an operator fills the template of app to 16000 bytes
when 5 s pass
when a client puts two at /:files/conf
then the last version of app is 2 for 5 s
then version 2 of app is Failed within 30 s
then version 3 of app is Complete within 30 s
then the copies of app are a:/v1 b:/v1
