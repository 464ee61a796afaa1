# shellcheck shell=bash
# `./dev test`. Sourced by ./dev. Each step adds to the totals, and the next step still runs.
# Nothing here retries a test: see tests/quarantine.toml.

# Only `./dev run` may contact a cloud's metadata or credential service. Sourcing passes on ./dev's arguments.
if [ "${1:-}" != run ]; then
  export AWS_EC2_METADATA_DISABLED=true
  unset AWS_CONTAINER_CREDENTIALS_{RELATIVE,FULL}_URI AWS_WEB_IDENTITY_TOKEN_FILE
fi

passed=0 failed=0 skipped=0 failed_steps=()
ALL_SERVICES=(base streams containers main)

# tally PASSED FAILED EXIT_CODE WHAT: a step that fails without a failed test counts as one failure.
tally() {
  passed=$((passed + $1)) failed=$((failed + $2))
  if [ "$3" != 0 ] && [ "$2" = 0 ]; then failed=$((failed + 1)); fi
  if [ "$3" = 0 ]; then say "$4: passed"; else say "$4: FAILED"; failed_steps+=("$4"); fi
}

# ---- steps ---------------------------------------------------------------------------------------

need_linters() {
  need "${LINT_PACKAGES[@]}"
  need_venv
  need_npm web
  need_npm tools/eslint
  need_clang_format
  configure_tests release  # clang-tidy takes its flags from there.
}

# need_release [VERSION]: may compile that release, which must not happen while scenarios run.
need_release() {
  need python3 git
  python3 tools/releases.py "$@" >/dev/null || tally 0 0 1 "the binary of an earlier release"
}

run_linters() { .venv/bin/python tools/lint.py; }
compile_unit_tests() { compile release "${ALL_SERVICES[@]/%/_tests}"; }

# start_background FUNCTION: runs it at the lowest priority, so that it does not delay the tests.
start_background() {
  background_log=$(mktemp)
  # A background job ignores Ctrl-C unless the signal is reset.
  (trap - INT; renice -n 19 -p $BASHPID >/dev/null; "$1") >"$background_log" 2>&1 &
  background_pid=$!
}

# finish_background WHAT: waits for that function, prints its output and counts it as a step.
finish_background() {
  local code=0
  if [ -z "${background_pid:-}" ]; then tally 0 0 1 "$1 (not started)"; return; fi
  say "waiting for: $1"
  wait "$background_pid" || code=$?
  cat "$background_log"
  rm "$background_log"
  background_pid=
  tally 0 0 $code "$1"
}

# Prints why this process cannot create the namespaces and cgroups of a test host, or nothing if it can.
why_no_test_hosts() {
  if [ "$(id -u)" != 0 ]; then
    echo "they need root; use sudo to run them"
  elif ! unshare --mount --net --pid --fork true 2>/dev/null; then
    echo "this system does not allow new namespaces; use a virtual machine or a privileged container"
  elif [ ! -w /sys/fs/cgroup/cgroup.procs ] && [ ! -w /sys/fs/cgroup/pids/cgroup.procs ]; then
    echo "/sys/fs/cgroup is read-only; use a virtual machine or a privileged container"
  fi
}

# Tests that need a test host skip if CLOUDULER_NO_TEST_HOSTS has a reason. CI must run them.
check_test_hosts() {
  CLOUDULER_NO_TEST_HOSTS=$(why_no_test_hosts)
  export CLOUDULER_NO_TEST_HOSTS
  if [ -n "$CLOUDULER_NO_TEST_HOSTS" ] && [ -n "${CLOUDULER_REQUIRE_TEST_HOSTS:-}" ]; then
    tally 0 0 1 "container tests ($CLOUDULER_NO_TEST_HOSTS)"
  fi
}

# unit_tests PRESET KINDS SERVICE...: KINDS is a regular expression for model, sim, system and fuzz.
# UNIT_TESTS, if set, is one for the names of the tests.
unit_tests() {
  local preset=$1 kinds=$2 code=0 what report ok bad
  shift 2
  what="unit tests and simulations ($preset: $*)"
  need "${SERVER_PACKAGES[@]}"
  if ! compile_tests "$preset" "${@/%/_tests}"; then tally 0 0 1 "$what do not compile"; return; fi
  need_versitygw
  report=$(mktemp)
  ctest --test-dir build/"$preset" -j "$((2 * $(nproc)))" --output-on-failure --no-tests=error \
    --output-junit "$report" -R "^($(IFS='|'; echo "$*"))[._]($kinds)[._].*(${UNIT_TESTS:-.})" >"$report.log" 2>&1 || code=$?
  grep -vE '^ +Start +[0-9]+:|(Passed|Skipped) +[0-9.]+ sec$' "$report.log" || true
  ok=$(grep -c '<testcase .* status="run"' "$report" || true)
  bad=$(grep -c '<testcase .* status="fail"' "$report" || true)
  skipped=$((skipped + $(grep -c '<testcase .* status="notrun"' "$report" || true)))
  tally "$ok" "$bad" $code "$what"
  rm -f "$report" "$report.log"
}

# scenarios PRESET [PYTEST_ARG...]: MEANWHILE names a function that uses the CPU time that they leave.
scenarios() {
  local preset=$1 code=0 out ok bad errors skips
  shift
  if ! compile "$preset" clouduler; then tally 0 0 1 "scenarios ($preset does not compile)"; return; fi
  need "${SERVER_PACKAGES[@]}" "${SCENARIO_PACKAGES[@]}"
  [ -n "${CORE_ONLY:-}" ] || need_linters  # tooling_test.py tries them.
  [ -z "${MEANWHILE:-}" ] || start_background "$MEANWHILE"
  need_venv
  need_npm web
  need_go
  need_versitygw
  need_traefik
  need_docker_compose
  need_kafka_java
  need_sshd
  need_npm tests/streams/conformance
  need_npm tests/streams/clients
  out=$(mktemp)
  CLOUDULER_BINARY=${SCENARIO_BINARY:-$PWD/build/$preset/clouduler} .venv/bin/python -m pytest "$@" 2>&1 | tee "$out" || code=$?
  read -r ok bad errors skips < <(for word in passed failed error skipped; do
    tail -n 1 "$out" | grep -oE "[0-9]+ $word" | grep -oE '[0-9]+' || echo 0
  done | xargs)
  rm "$out"
  skipped=$((skipped + skips))
  tally "$ok" $((bad + errors)) $code "scenarios ($preset)"
}

# Scenarios mostly wait for timeouts, so several run on each core.
parallel_scenarios() { scenarios "$@" --numprocesses="${SCENARIO_WORKERS:-4}"; }

# mutants [SERVICE_OR_NAME...]
mutants() {
  local code=0 out
  need python3
  configure_tests release
  out=$(mktemp)
  python3 tools/mutants.py "$@" 2>&1 | tee "$out" || code=$?
  tally "$(grep -c ': caught' "$out" || true)" "$(grep -cE ': SURVIVES|bring it up' "$out" || true)" $code "mutants"
  rm "$out"
}

fuzzer_names() { find fuzz -name '*_fuzz.cc' -printf '%f\n' | sed 's/_fuzz.cc//' | sort; }

# fuzzer_home NAME: the folder with that fuzzer, its corpus and its dictionary.
fuzzer_home() { find fuzz -name "$1_fuzz.cc" -printf '%h\n' | grep .; }

# one_fuzzer NAME SECONDS
one_fuzzer() {
  local name=$1 log=build/clang/$1.log home
  home=$(fuzzer_home "$name")
  mkdir -p build/clang/found/"$name"
  if build/clang/"${name}"_fuzz -dict="$home/dictionaries/$name.dict" -max_total_time="$2" \
    -timeout=20 -rss_limit_mb=4096 -artifact_prefix=build/clang/found/"$name"- \
    build/clang/found/"$name" "$home/corpus/$name" >"$log" 2>&1; then
    echo "fuzz $name: $(sed -n 's/^Done \([0-9]*\) runs.*/\1 runs/p' "$log")"
  else
    tail -n 60 "$log"
    echo "fuzz $name: FAILED, input kept as build/clang/found/$name-*"
    return 1
  fi
}

# fuzzers SECONDS: each fuzzer for that long, unless CLOUDULER_FUZZ_SEC is set.
fuzzers() {
  local seconds=${CLOUDULER_FUZZ_SEC:-$1} bad failures
  if ! compile_tests clang fuzzers; then tally 0 0 1 "fuzzers do not compile"; return; fi
  say "running each fuzzer for $seconds s"
  export -f one_fuzzer fuzzer_home
  bad=$(mktemp)
  fuzzer_names | xargs -P "$(nproc)" -I NAME bash -c "one_fuzzer NAME $seconds || echo NAME >>$bad"
  failures=$(wc -l <"$bad")
  rm "$bad"
  tally $(($(fuzzer_names | wc -l) - failures)) "$failures" "$failures" fuzzers
}

# ---- the long run --------------------------------------------------------------------------------

OTHER_STORES=tests/streams/scenario/cluster/other_stores_test.py  # Only the part `stores` installs them.
APPLICATIONS=tests/streams/scenario/kafka/kafka_applications_test.py  # Only the part `applications` installs them.
CEPH=(tests/containers/scenario/drives/cephfs_*_test.py)  # Only the part `drives` installs Ceph.
STORAGE=tests/containers/scenario/storage  # Only the parts `storage-*` make its roots.
PARITY=tests/containers/scenario/parity
SCENARIO_GROUPS=(node cluster kafka containers go-suites librdkafka)
LONG_PARTS=(crashes stores kafka applications go-suites librdkafka fuzz seeds-{streams,containers} mutants-{streams,containers}
  network drives storage-debian-{12,13} volumes install clone-debian-{12,13} docker-debian-{13,unstable} parity-debian-{12,13,unstable} upgrade arm64
  sanitize-{streams,containers} "${SCENARIO_GROUPS[@]/#/asan-}" "${SCENARIO_GROUPS[@]/#/tsan-}")

# scenario_group PRESET GROUP: all scenarios of one of SCENARIO_GROUPS, the long ones included.
scenario_group() {
  local kafka=tests/streams/scenario/kafka marks="not suite and not load"
  case "$2" in
    node)  # The ignored files test packages, which only the parts `install`, `clone-*` and `arm64` build.
      parallel_scenarios "$1" tests/streams/scenario/node tests/main -m "$marks" \
        --ignore=tests/main/scenario/{install,arm64}_test.py ;;
    cluster | kafka) parallel_scenarios "$1" "tests/streams/scenario/$2" -m "$marks" --ignore=$OTHER_STORES --ignore=$APPLICATIONS ;;
    containers) parallel_scenarios "$1" tests/containers -m "$marks" -k "not all_projects" "${CEPH[@]/#/--ignore=}" \
      --ignore-glob="$STORAGE/*_on_ceph_test.py" ;;
    go-suites) parallel_scenarios "$1" $kafka/kafka_suites_test.py -m suite ;;
    librdkafka) scenarios "$1" $kafka/librdkafka_suite_test.py -m suite ;;
  esac
}

test_install() {
  local system
  for system in debian-{12,13,unstable}; do need_root "$system"; done
  need_base_image
  make_packages
  SCENARIO_WORKERS=${SCENARIO_WORKERS:-2} parallel_scenarios release tests/main/scenario/install_test.py -m long -k "not clone"
}

# scenarios_on SYSTEM PYTEST_ARG...: with that system's Docker and systemd, and the packaged program.
scenarios_on() {
  local work
  make_packages
  work=$(mktemp -d)  # Test hosts see only the temporary directory.
  root_with_package "$1" "$work/root"
  CLOUDULER_TEST_ROOT=$work/root SCENARIO_BINARY=$work/root/usr/bin/clouduler parallel_scenarios release "${@:2}"
  rm -rf --one-file-system "$work"
}

test_docker() {
  local folder=tests/containers/scenario
  scenarios_on "$1" $folder/{containers,container_{partitions,handover,systemd,deploy,engine,storage,compose}}_test.py \
    $folder/network/data_path_test.py $folder/volumes/{existing_data,moving_data,mount_options}_test.py
}

# Unit tests of the stored formats, and an append, a kill and a read, under qemu-user.
# qemu-user lacks Linux AIO, so the raft library's own storage cannot run there.
test_arm64() {
  local formats='Golden|Format|Codec|Crc|Wal|Object|Snapshot[A-Za-z]*Test|Batch|Record|Marker|History|StoredLog'
  formats+='|ContainerLog|ProducerTable|Identity[A-Za-z]*Test|NodeFile|PeerFrame|RaftMessage|DockerJson'
  UNIT_TESTS=$formats unit_tests arm64 'model|system' base streams containers
  make_packages arm64
  scenarios release tests/main/scenario/arm64_test.py -m long
}

# Sizes come from the environment, so that a failure can be repeated alone.
long_part() {
  case "$1" in
    crashes)
      CLOUDULER_KILLS=${CLOUDULER_KILLS:-300} CLOUDULER_POWER_CUTS=${CLOUDULER_POWER_CUTS:-200} \
        parallel_scenarios release tests/streams/scenario/{node,cluster} -m "long or crashes" \
        --ignore=$OTHER_STORES ;;
    stores) need_other_stores; scenarios release $OTHER_STORES -m long ;;
    kafka)
      SCENARIO_WORKERS=${SCENARIO_WORKERS:-2} parallel_scenarios release tests/streams/scenario/kafka -m "long and not suite" \
        --ignore=$APPLICATIONS ;;
    applications) need_kafka_applications; scenarios release $APPLICATIONS -m long ;;
    go-suites | librdkafka) scenario_group release "$1" ;;
    network)
      need "${FIREWALL_PACKAGES[@]}"
      SCENARIO_WORKERS=${SCENARIO_WORKERS:-1} parallel_scenarios release tests/containers/scenario/network -m long
      ;;
    volumes) SCENARIO_WORKERS=${SCENARIO_WORKERS:-1} parallel_scenarios release tests/containers/scenario/volumes -m long ;;
    drives) need "${CEPH_PACKAGES[@]}"; scenarios release "${CEPH[@]}" -m long ;;
    storage-*) need_storage_root "${1#storage-}"; make_packages; scenarios release $STORAGE -m long -k "${1#storage-}" ;;
    install) test_install ;;
    clone-*) need_root "${1#clone-}"; scenarios release tests/main/scenario/install_test.py -m long -k "clone and ${1#clone-}" ;;
    parity-debian-12) scenarios release $PARITY -m long ;;
    parity-*) SCENARIO_WORKERS=1 scenarios_on "${1#parity-}" $PARITY -m long ;;
    docker-*) test_docker "${1#docker-}" ;;
    upgrade) need libraft2; need_release 0.2.0; scenarios release tests/containers/scenario/container_upgrade_test.py -m long ;;
    arm64) test_arm64 ;;
    fuzz) fuzzers 180 ;;
    seeds-*) SIM_SEEDS=${SIM_SEEDS:-3000} SIM_CRASHES=${SIM_CRASHES:-500} unit_tests release 'model|sim' "${1#seeds-}" ;;
    mutants-streams) mutants base streams ;;
    mutants-containers) mutants containers ;;
    sanitize-streams) unit_tests clang '[a-z]+' base streams ;;
    sanitize-containers) unit_tests clang '[a-z]+' containers main ;;
    asan-*) SCENARIO_WORKERS=${SCENARIO_WORKERS:-2} SCENARIO_SANITIZED=1 scenario_group clang "${1#asan-}" ;;
    tsan-*) SCENARIO_WORKERS=${SCENARIO_WORKERS:-2} SCENARIO_SANITIZED=1 SCENARIO_NETWORK_THREADS=2 scenario_group tsan "${1#tsan-}" ;;
  esac
}

# test_long [NAME]: a part, or all parts that start with `NAME-`.
test_long() {
  local name=${1:-} parts part
  [ "$name" = sanitized ] && name='(sanitize|asan|tsan)'
  mapfile -t parts < <(printf '%s\n' "${LONG_PARTS[@]}" | grep -E "^${name:-.*}(-|$)")
  [ ${#parts[@]} != 0 ] || die "the long run has no part '$name'; use one of: ${LONG_PARTS[*]}"
  for part in "${parts[@]}"; do long_part "$part"; done
}

# ---- commands ------------------------------------------------------------------------------------

run_tests() {
  PATH=$PATH:/usr/sbin:/sbin  # Only root has these by default, and the tests start servers from there.
  check_test_hosts
  case "${1:-all}" in
    all)
      # Before the first compile: a package that upgrades a system header invalidates the compiler cache.
      need "${BUILD_PACKAGES[@]}" "${GTEST_PACKAGES[@]}" "${SERVER_PACKAGES[@]}" "${SCENARIO_PACKAGES[@]}"
      configure_tests release
      CORE_ONLY=1 MEANWHILE=compile_unit_tests parallel_scenarios release -m "core and not long"
      finish_background "compiling the unit tests"
      unit_tests release '[a-z]+' "${ALL_SERVICES[@]}" ;;
    remaining)
      need_release
      MEANWHILE=run_linters parallel_scenarios release -m "not core and not long"
      finish_background "format, linters and tidy" ;;
    streams | containers)
      need_release
      unit_tests release '[a-z]+' base "$1"
      parallel_scenarios release "tests/$1" tests/main ;;
    unit) unit_tests release '[a-z]+' "${ALL_SERVICES[@]}" ;;
    quick)
      SIM_SEEDS=10 SIM_CRASHES=10 unit_tests release '[a-z]+' "${ALL_SERVICES[@]}"
      parallel_scenarios release -m quick ;;
    scenario) shift; scenarios release "$@" ;;
    conformance) shift; scenarios release -k conformance "$@" ;;
    -*) scenarios release "$@" ;;
    long)
      if [ "${2:-}" = list ]; then printf '%s\n' "${LONG_PARTS[@]}"; return; fi
      test_long "${2:-}" ;;
    mutants) shift; mutants "$@" ;;
    sanitize) test_long sanitize ;;
    fuzz) fuzzers 30 ;;
    *) die "no tests are called '$1'; ./dev help lists them" ;;
  esac
  [ ${#failed_steps[@]} = 0 ] || printf 'FAILED: %s\n' "${failed_steps[@]}"
  [ -z "${CLOUDULER_NO_TEST_HOSTS:-}" ] || echo "SKIPPED: the tests that need containers or mounts, because $CLOUDULER_NO_TEST_HOSTS"
  echo "$passed passed, $failed failed$([ "$skipped" = 0 ] || echo ", $skipped skipped")"
  [ "$failed" = 0 ]
}
