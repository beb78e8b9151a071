# A guest's note and the record of her turn land after her erasure is complete. The search a minute later has to
# remove them, and to spare what she has written since.
seed 5
ttl 15s
nodes a b
seats s1
mail 1h
for 45s
at 5s late seat=s1 stream=TURNS times=1 for=20s
at 5s late seat=s1 stream=MEMORIES times=1 for=20s
at 5s write seat=s1 in=E1 how=guest times=1
at 8s erase seat=s1 in=E1
at 35s write seat=s1 in=E1 how=guest times=1
