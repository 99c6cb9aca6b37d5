# A pinned service names what is against its own host, also if another host comes first by name.
given host a
given host b
given pinned runs on b constraints [{"kind":"node","values":["b"]}]
when host b shuts down
then pinned says b is shutting down within 2 s
then pinned runs nowhere
