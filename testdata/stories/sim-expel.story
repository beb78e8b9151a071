# Nodes are removed while one works, one is frozen, and one is dead. Each ends, none starts again, and no mail is lost.
seed 1
ttl 15s
nodes a b c d e
seats s1 s2 s3 s4 s5 s6 s7
mail 1s
for 1m30s
at 15s expel node=a
at 25s stop node=b for=25s
at 30s expel node=b
at 31s expel node=b
at 55s crash node=c for=10s
at 57s expel node=c
at 70s join node=a
