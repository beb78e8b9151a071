# A revision that no node can apply moves nothing. One that only a cannot apply
# makes it shed its seats. It takes its share again when the revision applies.
seed 1
ttl 15s
nodes a
seats s1 s2
mail 1s
for 2m30s
at 5s place seat=s1 to=a for=30s
at 5s place seat=s2 to=b for=30s
at 6s join node=b
at 40s unreadable for=40s
at 1m15s holds node=a seat=s1
at 1m15s holds node=b seat=s2
at 1m40s unreadable node=a for=40s
at 2m0s holds node=b seat=s1
at 2m0s holds node=b seat=s2
