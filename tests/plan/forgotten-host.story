# A host stops a shared service that it has started, even if the record no longer names the host.
given host a
given host b
given web runs on a shared true
when host a is cut off
then web has a copy on b within 40 s
when the record of web says left []
then web has a copy on a for 2 s
when host a is back
then web runs on b within 2 s
