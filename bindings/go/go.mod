module blixard

go 1.27
