#!/usr/bin/env bash
# Sends SIGTERM to the nodes on this machine that kafka-server-start.sh started: those whose command line begins with
# `actorbroker start --properties FILE`. As in Kafka, the options select nodes, and the script does not wait for them.
set -euo pipefail
usage() { echo "USAGE: $0 [--node-id=ID | --process-role=ROLES]" >&2; exit 2; }

node_id='' roles=''
for argument; do
  case $argument in
    --node-id=?*) node_id=${argument#*=} ;;
    --process-role=?*) roles=${argument#*=} ;;
    *) usage ;;
  esac
done

# Prints the id and the command line of each actorbroker process. Container images often have no ps.
# A node with crash-dump-directory is named exe, because it restarts itself through /proc/self/exe.
# A node of the portable archive is named dotnet.
processes() {
  local path pid name
  if [[ -r /proc/self/comm ]]; then
    for path in /proc/[0-9]*; do
      if read -r name <"$path/comm" && [[ $name == actorbroker || $name == exe || $name == dotnet ]]; then
        echo "${path#/proc/} $(tr '\0\n' '  ' <"$path/cmdline")"
      fi
    done 2>/dev/null
  else
    for pid in $(pgrep -x 'actorbroker|dotnet'); do ps -ww -o pid= -o args= -p "$pid"; done
  fi
}

# setting PATTERN DEFAULT: prints the last value of a property in the node's file and options.
setting() {
  local value
  value=$({ LC_ALL=C tr -cd '\11\12\40-\176' <"$file"; echo; tr ' ' '\n' <<<"$options"; } |
    sed -nE "s/^[[:blank:]]*(--override=|--set=)?$1[[:blank:]=:]+//p" | tail -n 1 | tr -d ' \t')
  echo "${value:-$2}"
}
sorted() { tr ',' '\n' <<<"$1" | sort; }

pids=()
while read -r pid command; do
  command=${command/actorbroker.dll start /actorbroker start }
  [[ $command == *"actorbroker start --properties "* ]] || continue
  options=${command#*actorbroker start --properties }
  file=${options%% --*}
  [[ $file == /* ]] || file=/proc/$pid/cwd/$file
  if [[ -n $node_id$roles && ! -r $file ]]; then
    echo "Skipping process $pid: failed to read $file" >&2
  elif [[ -n $node_id ]]; then
    [[ $(setting 'node\.id' "$(setting 'broker\.id' 1)") != "$node_id" ]] || pids+=("$pid")
  elif [[ -z $roles || $(sorted "$(setting 'process\.roles' broker,controller)") == "$(sorted "$roles")" ]]; then
    pids+=("$pid")
  fi
done < <(processes)

((${#pids[@]})) || { echo "No kafka server to stop"; exit 1; }
kill -s "${SIGNAL:-TERM}" "${pids[@]}"
