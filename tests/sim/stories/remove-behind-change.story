# A removal waits for the change of membership before it.

> members 5
> lead A
ok
> stall B 5500
> stall C 5500
> stall D 5500
> remove E A
timed out
> remove D A
ok
> voters A
3
