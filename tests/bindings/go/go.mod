module interpreter

go 1.27

require blixard v0.0.0

replace blixard => ../../../bindings/go
