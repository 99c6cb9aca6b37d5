module blixard

go 1.19
