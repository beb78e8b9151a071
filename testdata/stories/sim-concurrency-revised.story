# Revisions raise and lower a seat's concurrency while its mail keeps coming.
seed 9
ttl 15s
nodes a b
seats s1 s2
mail 400ms
for 50s
at 10s burst seat=s1 times=12
at 11s concurrency seat=s1 times=8
at 15s burst seat=s1 times=12
at 15.2s concurrency seat=s1 times=1
at 16s burst seat=s1 times=6
at 25s concurrency seat=s1 times=2
at 25s burst seat=s1 times=12
at 28s concurrency seat=s1 times=16
at 28s burst seat=s1 times=16
at 28.1s concurrency seat=s1 times=3
at 29s burst seat=s1 times=12
at 35s concurrency seat=s1 times=1
at 35.1s concurrency seat=s1 times=4
at 36s burst seat=s1 times=12
