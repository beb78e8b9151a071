#!/bin/sh
# sandbox.sh DIR: a command that writes its brief to DIR/launches, and runs for as long as DIR/hold exists.
read -r brief
echo "$brief" >>"$1/launches"
while [ -e "$1/hold" ]; do sleep 0.5; done
echo "built $brief"
