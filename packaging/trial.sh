#!/usr/bin/env bash
# Runs a trial cluster on this machine: three stream nodes, PostgreSQL and an S3 server, all listening on loopback only.
# Do not use it in production: if the machine fails, all three nodes fail with it.
set -euo pipefail

usage() {
  cat <<'TEXT'
packaging/trial.sh [COMMAND] [--dir DIR] [--first-port N]

  start      Start the cluster, print commands to try, and run until Ctrl-C (the default)
  stop       Stop the cluster from another terminal, or stop the processes that a killed trial left behind
  kill N     Simulate a crash of node N (kill -9)
  node N     Restart node N after it has exited
  env        Print the cluster's endpoints as shell variables, for `eval "$(packaging/trial.sh env)"`

  --dir DIR        Directory for data and logs, which the next start reuses [./trial]
  --first-port N   First of eight consecutive ports: three for streams, three for the admin API, PostgreSQL, S3 [4437]

The trial needs Debian's PostgreSQL (apt-get install postgresql), versitygw (./dev tools) and clouduler (./dev build).
Set CLOUDULER_BINARY or CLOUDULER_VERSITYGW to use another executable. If you run the trial as root, PostgreSQL runs as
the user postgres.
TEXT
}

die() { printf 'trial: %s\n' "$*" >&2; exit 1; }
say() { printf '==> %s\n' "$*"; }

root=$(dirname "$(dirname "$(readlink -f "$0")")")
command=start number= dir=./trial first_port=
case "${1:-}" in
  start | stop | env) command=$1; shift ;;
  kill | node)
    command=$1 number=${2:-}
    [[ $number =~ ^[123]$ ]] || die "$command needs a node number: 1, 2 or 3"
    shift 2 ;;
  -h | --help | help) usage; exit ;;
esac
while [ $# -gt 0 ]; do
  case "$1" in
    --dir) dir=${2:?--dir needs a directory}; shift 2 ;;
    --first-port) first_port=${2:?--first-port needs a number}; shift 2 ;;
    -h | --help) usage; exit ;;
    *) usage >&2; die "unknown argument '$1'" ;;
  esac
done

# ---- prerequisites ---------------------------------------------------------------------------------------------------

newest_postgres() { ls -d /usr/lib/postgresql/*/bin 2>/dev/null | sort -V | tail -n 1; }

find_programs() {
  local one
  clouduler=${CLOUDULER_BINARY:-}
  for one in "$root"/build/release/clouduler "$root"/build/dev/clouduler "$(command -v clouduler || true)"; do
    if [ -z "$clouduler" ] && [ -x "$one" ]; then clouduler=$one; fi
  done
  [ -n "$clouduler" ] || die "cannot find clouduler: run ./dev build, or set CLOUDULER_BINARY to its path"
  [ -x "$clouduler" ] || die "CLOUDULER_BINARY is $clouduler, which is not an executable file"
  versitygw=${CLOUDULER_VERSITYGW:-$(ls -d "$root"/build/tools/versitygw-* 2>/dev/null | sort -V | tail -n 1 || true)}
  [ -n "$versitygw" ] || die "cannot find the S3 server versitygw: run ./dev tools, or set CLOUDULER_VERSITYGW"
  [ -x "$versitygw" ] || die "the S3 server $versitygw is not an executable file"
  postgres=$(newest_postgres || true)
  [ -n "$postgres" ] || die "cannot find PostgreSQL in /usr/lib/postgresql: run apt-get install postgresql"
  for one in setsid curl; do command -v $one >/dev/null || die "$one is missing: install it from Debian's packages"; done
  as_its_user=()
  if [ "$(id -u)" = 0 ]; then
    command -v setpriv >/dev/null || die "setpriv is missing: run apt-get install util-linux"
    id postgres >/dev/null 2>&1 || die "PostgreSQL cannot run as root, and the user postgres does not exist"
    as_its_user=(setpriv --reuid=postgres --regid=postgres --init-groups --)
  fi
}

find_ports() {
  if [ -z "$first_port" ] && [ -f "$dir/first-port" ]; then first_port=$(cat "$dir/first-port"); fi
  first_port=${first_port:-4437}
  [[ $first_port =~ ^[0-9]{1,5}$ ]] && [ "$first_port" -ge 1 ] && [ "$first_port" -le 65528 ] ||
    die "--first-port $first_port: must be a number from 1 to 65528"
  postgres_port=$((first_port + 6)) s3_port=$((first_port + 7))
}

stream_port() { echo $((first_port + $1 - 1)); }
admin_port() { echo $((first_port + $1 + 2)); }

is_taken() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

# ---- processes: each has a file DIR/NAME.pid, and DIR in its command line --------------------------------------------

# pid_of NAME: prints the PID of a running process of this trial. Fails if another process has reused the PID.
pid_of() {
  local pid
  pid=$(cat "$dir/$1.pid" 2>/dev/null) || return 1
  [ -r "/proc/$pid/cmdline" ] && tr '\0' '\n' <"/proc/$pid/cmdline" | grep -qF -- "$dir" || return 1
  echo "$pid"
}

# launch NAME WORD...: runs a command in its own session, so that Ctrl-C reaches only this script.
launch() {
  local name=$1
  shift
  # setsid forks only if it is a process group leader. A child of a script is not, so the PID stays the same.
  (cd "$dir" && exec setsid "$@") </dev/null >>"$dir/$name.log" 2>&1 &
  echo $! >"$dir/$name.pid"
  disown -a  # Suppresses bash's job messages; watch_parts() reports exits. Without -a, it fails if the job has ended.
}

# wait_until NAME WHAT COMMAND...: retries COMMAND until it succeeds. Fails after 30 s, or if process NAME exits.
wait_until() {
  local name=$1 what=$2 tries=0
  shift 2
  until "$@" >/dev/null 2>&1; do
    tries=$((tries + 1))
    if ! pid_of "$name" >/dev/null && [ $tries -gt 5 ]; then
      tail -n 5 "$dir/$name.log" >&2
      die "$what exited; the lines above are the last lines of $dir/$name.log"
    fi
    [ $tries -lt 300 ] || die "$what did not become ready within 30 s; see $dir/$name.log"
    sleep 0.1
  done
}

# end NAME SIGNAL: signals the process and waits for it to exit. Sends SIGKILL after a minute.
end() {
  local pid tries=0
  pid=$(pid_of "$1") || { rm -f "$dir/$1.pid"; return 0; }
  kill -"$2" "$pid" 2>/dev/null || true
  while pid_of "$1" >/dev/null; do
    tries=$((tries + 1))
    if [ $tries -gt 600 ]; then
      say "$1 (process $pid) did not exit within a minute; killing it"
      kill -KILL "$pid" 2>/dev/null || true
    fi
    sleep 0.1
  done
  rm -f "$dir/$1.pid"
}

# Stops all nodes first, in parallel, because they need PostgreSQL and S3 to upload their records.
stop_all() {
  local name pid
  for name in node1 node2 node3; do
    if pid=$(pid_of $name); then kill -TERM "$pid" 2>/dev/null || true; fi
  done
  for name in node1 node2 node3; do end_quietly $name; done
  end postgres INT
  end s3 TERM
}

end_quietly() {
  local tries=0
  while pid_of "$1" >/dev/null && [ $tries -lt 600 ]; do tries=$((tries + 1)); sleep 0.1; done
  end "$1" KILL
}

# ---- servers ---------------------------------------------------------------------------------------------------------

make_secrets() {
  [ -f "$dir/secrets" ] && return
  local password key
  password=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')
  key=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')
  (umask 077; printf 'export PGPASSWORD=%s\nexport AWS_ACCESS_KEY_ID=trial\nexport AWS_SECRET_ACCESS_KEY=%s\n' \
    "$password" "$key" >"$dir/secrets")
}

start_postgres() {
  local data=$dir/postgres/data
  if [ ! -f "$data/PG_VERSION" ]; then
    say "creating a PostgreSQL database in $data"
    mkdir -p "$dir/postgres"
    (umask 077; printf '%s\n' "$PGPASSWORD" >"$dir/postgres/password")
    if [ "$(id -u)" = 0 ]; then
      chown postgres:postgres "$dir/postgres" "$dir/postgres/password"
      "${as_its_user[@]}" test -x "$dir/postgres" -a -r "$dir/postgres/password" ||
        die "the user postgres cannot access $dir/postgres: use --dir with a path that other users can enter"
    fi
    "${as_its_user[@]}" "$postgres"/initdb -D "$data" -U postgres -A scram-sha-256 --pwfile="$dir/postgres/password" \
      --no-locale -E UTF8 >"$dir/initdb.log" 2>&1 || { tail -n 5 "$dir/initdb.log" >&2; die "initdb failed"; }
    rm "$dir/postgres/password"
  fi
  launch postgres "${as_its_user[@]}" "$postgres"/postgres -D "$data" -p "$postgres_port" -c listen_addresses=127.0.0.1 \
    -c unix_socket_directories=
  wait_until postgres PostgreSQL "$postgres"/pg_isready -q -h 127.0.0.1 -p "$postgres_port"
}

start_s3() {
  mkdir -p "$dir/s3/trial"  # versitygw serves each directory as a bucket.
  ROOT_ACCESS_KEY=$AWS_ACCESS_KEY_ID ROOT_SECRET_KEY=$AWS_SECRET_ACCESS_KEY \
    launch s3 "$versitygw" --port "127.0.0.1:$s3_port" --keep-alive --quiet posix "$dir/s3"
  wait_until s3 "the S3 server" is_taken "$s3_port"
}

# The trial uses short timeouts: a dead node is detected after 5 s instead of the default 30 s.
start_node() {
  AWS_EC2_METADATA_DISABLED=true \
  AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null launch "node$1" "$clouduler" serve --node-id "$1" \
    --data-dir "$dir/node$1" --cluster-id trial --no-kafka \
    --listen "127.0.0.1:$(stream_port "$1")" --admin-listen "127.0.0.1:$(admin_port "$1")" \
    --meta-url "postgres://postgres@127.0.0.1:$postgres_port/postgres?sslmode=disable" \
    --storage "s3://trial?region=us-east-1&endpoint=http://127.0.0.1:$s3_port&path-style=true" \
    --heartbeat-interval-sec 1 --node-timeout-sec 5 --lease-ttl-sec 4
}

wait_node() {
  wait_until "node$1" "node $1" curl -fsS -o /dev/null "http://127.0.0.1:$(admin_port "$1")/ready"
}

print_env() {
  printf 'export PATH=%q:"$PATH"\n' "$(dirname "$(readlink -f "$clouduler")")"
  printf 'export CLOUDULER_ENDPOINT=http://127.0.0.1:%s,http://127.0.0.1:%s,http://127.0.0.1:%s\n' \
    "$(stream_port 1)" "$(stream_port 2)" "$(stream_port 3)"
  printf 'export CLOUDULER_ADMIN_ENDPOINT=http://127.0.0.1:%s\n' "$(admin_port 1)"
}

print_next_steps() {
  local id here="--dir $dir" me=$0
  [ "$dir" != "$PWD/trial" ] || here=
  echo
  echo "Three nodes are ready. Their data and logs are in $dir."
  echo
  for id in 1 2 3; do
    echo "  node $id   streams http://127.0.0.1:$(stream_port $id)   admin http://127.0.0.1:$(admin_port $id)"
  done
  cat <<TEXT

In another terminal:

  eval "\$($me env $here)"
  clouduler stream create hello
  echo 'good morning' | clouduler stream append hello
  clouduler admin stream hello                 # shows which node owns the stream
  clouduler admin nodes
  clouduler admin transfer hello --to-node 2 --wait
  $me kill 2 $here
  clouduler stream read hello                  # works again after the node timeout of 5 s
  clouduler admin failovers                    # lists node 1's failovers; use --admin-endpoint for another node
  $me node 2 $here

Ctrl-C here, or $me stop $here, stops everything. The next start reuses the data.
TEXT
}

# ---- commands --------------------------------------------------------------------------------------------------------

start() {
  local port name id pid
  find_programs
  mkdir -p "$dir"
  dir=$(readlink -f "$dir")
  find_ports
  if pid=$(pid_of_script); then die "a trial is already running in $dir (process $pid): run $0 stop --dir $dir"; fi
  for name in node1 node2 node3 postgres s3; do
    if pid=$(pid_of $name); then
      die "$name of an earlier trial is still running in $dir (process $pid): run $0 stop --dir $dir"
    fi
  done
  for port in $(seq "$first_port" $((first_port + 7))); do
    if is_taken "$port"; then
      die "port $port is in use: stop the program that uses it, or choose other ports with --first-port"
    fi
  done
  echo "$first_port" >"$dir/first-port"
  echo $$ >"$dir/trial.pid"
  trap finish EXIT
  trap 'exit 0' INT TERM
  make_secrets
  . "$dir/secrets"
  say "starting PostgreSQL on port $postgres_port"
  start_postgres
  say "starting an S3 server on port $s3_port"
  start_s3
  say "starting three nodes"
  for id in 1 2 3; do start_node $id; done
  for id in 1 2 3; do wait_node $id; done
  print_next_steps
  watch_parts
}

finish() {
  local status=$?
  trap '' INT TERM
  say "stopping"
  stop_all
  rm -f "$dir/trial.pid"
  say "stopped; the data and logs remain in $dir"
  exit $status
}

# Reports each process that exits. Restarts nothing, so that the user can watch a failover.
watch_parts() {
  local name seen=" node1 node2 node3 postgres s3 "
  # bash can lose a Ctrl-C that arrives just as a foreground command exits, but not one that arrives during `wait`.
  while sleep 1 & wait $!; do
    for name in node1 node2 node3 postgres s3; do
      if pid_of $name >/dev/null; then
        [[ $seen == *" $name "* ]] || { say "$name is running again"; seen+="$name "; }
      elif [[ $seen == *" $name "* ]]; then
        say "$name has exited; the last lines of $dir/$name.log:"
        tail -n 2 "$dir/$name.log" || true
        seen=${seen/ $name / }
      fi
    done
  done
}

# Finds the directory and ports of an existing trial.
enter() {
  [ -d "$dir" ] || die "there is no trial in $dir"
  dir=$(readlink -f "$dir")
  find_ports
}

stop() {
  local pid
  enter
  if pid=$(pid_of_script); then
    kill -TERM "$pid"
    while pid_of_script >/dev/null; do sleep 0.1; done
  fi
  stop_all
  rm -f "$dir/trial.pid"
}

# Like pid_of, but for this script, whose command line may not contain the directory.
pid_of_script() {
  local pid
  pid=$(cat "$dir/trial.pid" 2>/dev/null) || return 1
  [ -r "/proc/$pid/cmdline" ] && tr '\0' '\n' <"/proc/$pid/cmdline" | grep -q 'trial\.sh$' || return 1
  echo "$pid"
}

case $command in
  start) start ;;
  stop) stop ;;
  kill)
    enter
    pid=$(pid_of "node$number") || die "node $number is not running"
    kill -KILL "$pid"
    while pid_of "node$number" >/dev/null; do sleep 0.1; done ;;
  node)
    enter
    find_programs
    if pid=$(pid_of "node$number"); then die "node $number is already running (process $pid)"; fi
    . "$dir/secrets"
    start_node "$number"
    wait_node "$number" ;;
  env) enter; find_programs; print_env ;;
esac
