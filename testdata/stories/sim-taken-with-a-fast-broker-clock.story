seed 31
ttl 15s
nodes a b c d
seats s1 s2 s3 s4 s5 s6 s7 s8 s9 s10 s11 s12
mail 864ms
for 2m59s
at 10s wall for=51m39s
at 15.894s take seat=s10 in=T1 for=899ms
at 15.995s write seat=s10 in=T1 times=1
at 16.448s write seat=s10 in=T1 times=2
