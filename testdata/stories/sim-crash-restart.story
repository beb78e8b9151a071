# A node that crashes and restarts in place has its seat back within two seconds, three
# times. The fourth time it waits for the TTL.
seed 5
ttl 15s
nodes a b
seats s1 s2 s3 s4
mail 700ms
for 2m
at 1s place seat=s1 to=a for=110s
at 30s crash node=a how=in-place for=100ms
at 32s holds node=a seat=s1
at 40s crash node=a how=in-place for=1ms
at 40.002s crash node=a how=in-place for=1ms
at 42s holds node=a seat=s1
at 50s crash node=a how=in-place for=100ms
at 80s holds node=a seat=s1
