# shellcheck shell=bash
# `./dev test`. Sourced by ./dev. Each step adds to the totals, and the next step still runs.
# Nothing here retries a test: see tests/quarantine.toml.

# Only `./dev run` may contact a cloud's metadata or credential service. Sourcing passes on ./dev's arguments.
if [ "${1:-}" != run ]; then
  export AWS_EC2_METADATA_DISABLED=true
  unset AWS_CONTAINER_CREDENTIALS_{RELATIVE,FULL}_URI AWS_WEB_IDENTITY_TOKEN_FILE
fi

passed=0 failed=0 skipped=0 failed_steps=() step_began=0
ALL_SERVICES=(base streams containers main)
TIMES=build/times  # The duration of each step in steps.tsv, and of each test in JUnit reports.

# record_time WHAT: records the seconds since the previous step ended.
record_time() {
  mkdir -p $TIMES
  printf '%s\t%d\t%s\n' "$(date +%FT%T)" $((SECONDS - step_began)) "$1" >>$TIMES/steps.tsv
  step_began=$SECONDS
}

# tally PASSED FAILED EXIT_CODE WHAT: a step that fails without a failed test counts as one failure.
tally() {
  record_time "$4"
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
# shellcheck disable=SC2120  # long_parts.sh passes a version.
need_release() {
  need git
  need_python
  python3 tools/releases.py "$@" >/dev/null || tally 0 0 1 "the binary of an earlier release"
}

run_linters() { .venv/bin/python tools/lint.py; }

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

# unit_tests PRESET KINDS SERVICE...: KINDS is `all`, or some of model, sim and system with | between them.
# UNIT_TESTS, if set, is a regular expression for the start of KIND.Suite.Name.
unit_tests() {
  local preset=$1 kinds=$2 code=0 what report ok bad kind targets=()
  shift 2
  what="${kinds//|/ and } tests ($preset: $*)"
  report=$PWD/$TIMES/$(date +%FT%T)-$preset-${kinds//|/-}.xml
  for kind in ${kinds//|/ }; do targets+=("${@/%/_${kind}_test}"); done
  if [ "$kinds" = all ]; then targets=("${@/%/_tests}") kinds='model|sim|system|fuzz'; fi
  if [[ $kinds = *system* ]]; then need "${SERVER_PACKAGES[@]}" "${RADOS_PACKAGES[@]}"; need_versitygw; fi
  if ! compile_tests "$preset" "${targets[@]}"; then tally 0 0 1 "$what do not compile"; return; fi
  record_time "preparing $what"
  ctest --test-dir build/"$preset" -j "$((2 * $(nproc)))" --output-on-failure --no-tests=error \
    --output-junit "$report" -R "^($(IFS='|'; echo "$*"))[._](${UNIT_TESTS:-$kinds})" >"$report.log" 2>&1 || code=$?
  grep -vE '^ +Start +[0-9]+:|(Passed|Skipped) +[0-9.]+ sec$' "$report.log" || true
  ok=$(grep -c '<testcase .* status="run"' "$report" || true)
  bad=$(grep -c '<testcase .* status="fail"' "$report" || true)
  skipped=$((skipped + $(grep -c '<testcase .* status="notrun"' "$report" || true)))
  tally "$ok" "$bad" $code "$what"
  rm "$report.log"
}

# named_unit_tests SERVICE.KIND[.NAME]: compiles only the program that has those tests.
named_unit_tests() {
  [[ $1 =~ ^(base|streams|containers|main)\.(model|sim|system)(\.|$) ]] ||
    die "invalid test name '$1'; use SERVICE.KIND.NAME, such as streams.sim.StreamExpiryTest, where KIND is model, sim or system"
  UNIT_TESTS=${1#*.} unit_tests release "${BASH_REMATCH[2]}" "${BASH_REMATCH[1]}"
}

# A regular expression for the test suites that SIM_SEEDS, SIM_LARGE_SEEDS or SIM_CRASHES can shorten.
random_suites() {
  grep -rlE --include='*_test.cc' 'chosen_seeds|"SIM_(LARGE_SEEDS|CRASHES)"' tests |
    xargs sed -nE 's/^TEST(_F)?\((\w+),.*/\2[.]/p' | sort -u | paste -sd '|'
}

need_core_tools() {
  need "${SERVER_PACKAGES[@]}" curl
  need_venv
  need_npm tests/streams/conformance
}

need_scenario_tools() {
  need "${SERVER_PACKAGES[@]}" "${SCENARIO_PACKAGES[@]}" "${RADOS_PACKAGES[@]}"
  need_core_tools
  need_linters  # tooling_test.py tries them.
  need_go
  need_versitygw
  need_traefik
  need_docker_compose
  need_kafka_java
  need_sshd
  need_npm tests/streams/clients
}

# scenarios PRESET [PYTEST_ARG...]: MEANWHILE names a function that uses the CPU time that they leave.
# PREPARE names one that installs their tools, if they do not need all.
scenarios() {
  local preset=$1 code=0 out ok bad errors skips
  shift
  if ! compile "$preset" clouduler; then tally 0 0 1 "scenarios ($preset does not compile)"; return; fi
  record_time "compiling the program ($preset)"
  "${PREPARE:-need_scenario_tools}"
  record_time "preparing the scenarios' tools"
  [ -z "${MEANWHILE:-}" ] || start_background "$MEANWHILE"
  out=$(mktemp)
  CLOUDULER_BINARY=${SCENARIO_BINARY:-$PWD/build/$preset/clouduler} .venv/bin/python -m pytest \
    --junitxml="$TIMES/$(date +%FT%T)-$preset-scenarios.xml" "$@" 2>&1 | tee "$out" || code=$?
  read -r ok bad errors skips < <(for word in passed failed error skipped; do
    tail -n 1 "$out" | grep -oE "[0-9]+ $word" | grep -oE '[0-9]+' || echo 0
  done | xargs)
  rm "$out"
  skipped=$((skipped + skips))
  tally "$ok" $((bad + errors)) $code "scenarios ($preset)"
}

# Scenarios mostly wait for timeouts, so several run on each core.
parallel_scenarios() { scenarios "$@" --numprocesses="${SCENARIO_WORKERS:-4}"; }

can_test_real_ceph() { [ -z "$CLOUDULER_NO_TEST_HOSTS" ] && [ "$(system_name)" = debian-12 ]; }

# It runs alone, because Ceph's short timeouts do not suit an overloaded machine.
test_real_ceph() {
  if ! can_test_real_ceph; then
    say "skipping the test on real Ceph, which needs test hosts and a package that was built on Debian 12"
    skipped=$((skipped + 1))
    return
  fi
  if ! make_packages; then tally 0 0 1 "the package"; return; fi
  scenarios release tests/containers/scenario/storage/real_ceph_test.py -m long
}

# ---- commands ------------------------------------------------------------------------------------

run_tests() {
  local core
  PATH=$PATH:/usr/sbin:/sbin  # Only root has these by default, and the tests start servers from there.
  check_test_hosts
  case "${1:-all}" in
    all | quick)
      # Before the first compile: a package that upgrades a system header invalidates the compiler cache.
      need "${BUILD_PACKAGES[@]}" "${GTEST_PACKAGES[@]}" "${SERVER_PACKAGES[@]}" curl
      SIM_SEEDS=6 SIM_LARGE_SEEDS=1 SIM_CRASHES=6 unit_tests release 'model|sim' base streams containers
      mapfile -t core < <(grep '^tests/' tests/core.txt)
      PREPARE=need_core_tools parallel_scenarios release "${core[@]}" ;;
    remaining)
      need "${SERVER_PACKAGES[@]}" "${SCENARIO_PACKAGES[@]}" "${RADOS_PACKAGES[@]}"
      UNIT_TESTS="system|(model|sim)[.]($(random_suites))" unit_tests release all "${ALL_SERVICES[@]}"
      need_release
      # A worker takes whole files, so that the cluster of a file starts only once.
      SCENARIO_WORKERS=${SCENARIO_WORKERS:-5} MEANWHILE=run_linters \
        parallel_scenarios release --dist loadfile --no-loadscope-reorder -m "not core and not variation and not long"
      if can_test_real_ceph; then need_storage_root debian-12; fi  # It leaves a core to the linters.
      finish_background "format, linters and tidy"
      test_real_ceph ;;
    streams | containers)
      need_release
      unit_tests release all base "$1"
      parallel_scenarios release "tests/$1" tests/main ;;
    unit) if [ $# = 1 ]; then unit_tests release all "${ALL_SERVICES[@]}"; else named_unit_tests "$2"; fi ;;
    scenario) shift; scenarios release "$@" ;;
    conformance) shift; PREPARE=need_core_tools scenarios release tests/streams/scenario/node/conformance_test.py "$@" ;;
    -*) scenarios release "$@" ;;
    long) test_long "${2:-}" ;;
    long-part) long_part "${2:-}" ;;  # For tools/long_run.py.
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
