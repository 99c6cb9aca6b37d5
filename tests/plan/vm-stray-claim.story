# A value among the claims that no member wrote does not keep a start waiting for a full pool.
given host a
given the pool lan has ip 10.0.0.1/24 to 10.0.0.1
when a client puts "a/b" at /:claims/other
when a client puts 1 at /:claims/%2A
given the VM web runs on a networks [{"address_pool":"lan"}]
given the VM db is to run networks [{"address_pool":"lan"}]
then the VM db is Failed within 3 s
