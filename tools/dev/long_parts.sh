# shellcheck shell=bash
# The parts of `./dev test long`. Sourced by ./dev after tests.sh, whose steps they use.

# mutants [SERVICE_OR_NAME...]
mutants() {
  local code=0 out
  need_python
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
CONTAINERS=tests/containers/scenario
PARITY=$CONTAINERS/parity
SCENARIO_GROUPS=(node cluster kafka containers network operations volumes go-suites librdkafka)
LONG_PARTS=(variations crashes stores kafka applications go-suites librdkafka fuzz seeds-{streams,containers}-{1..4}
  mutants-{streams,containers} network operations drives storage-debian-{12,13,unstable} compose-applications machine
  volumes install clone-debian-{12,13} docker-debian-{13,unstable} parity-debian-{12,13,unstable} upgrade arm64
  sanitize-{streams,containers} "${SCENARIO_GROUPS[@]/#/asan-}" "${SCENARIO_GROUPS[@]/#/tsan-}")

need_earlier_daemons() {
  need libraft2
  need_release
  need_release 0.2.0
}

# scenario_group PRESET GROUP: all scenarios of one of SCENARIO_GROUPS, the long ones included.
scenario_group() {
  local kafka=tests/streams/scenario/kafka marks="not suite and not load"
  case "$2" in
    node)  # The ignored files test packages, which only the parts `install`, `clone-*` and `arm64` build.
      parallel_scenarios "$1" tests/streams/scenario tests/main -m "$marks" \
        --ignore=tests/streams/scenario/{cluster,kafka} --ignore=tests/main/scenario/{install,arm64}_test.py ;;
    cluster | kafka) parallel_scenarios "$1" "tests/streams/scenario/$2" -m "$marks" --ignore=$OTHER_STORES --ignore=$APPLICATIONS ;;
    containers)
      need_earlier_daemons
      parallel_scenarios "$1" tests/containers -m "$marks" --ignore=$CONTAINERS/{network,operations,parity,volumes,drives,storage,applications,machine} ;;
    network) need "${FIREWALL_PACKAGES[@]}"; parallel_scenarios "$1" $CONTAINERS/network -m "$marks" ;;
    operations) parallel_scenarios "$1" $CONTAINERS/operations $PARITY -m "$marks" -k "not all_projects" ;;
    volumes) parallel_scenarios "$1" $CONTAINERS/{volumes,drives,storage} -m "$marks and not ceph" ;;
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
  SCENARIO_WORKERS=${SCENARIO_WORKERS:-2} scenarios_on "$1" \
    $CONTAINERS/{containers,container_{partitions,handover,systemd,deploy,engine,storage,compose}}_test.py \
    $CONTAINERS/network/data_path_test.py $CONTAINERS/volumes/{existing_data,moving_data,mount_options}_test.py
}

# Unit tests of the stored formats, and an append, a kill and a read, under qemu-user.
# qemu-user lacks Linux AIO, so the raft library's own storage cannot run there.
test_arm64() {
  local formats='Golden|Format|Codec|Crc|Wal|Object|Snapshot[A-Za-z]*Test|Batch|Record|Marker|History|StoredLog'
  formats+='|ContainerLog|ProducerTable|Identity[A-Za-z]*Test|NodeFile|PeerFrame|RaftMessage|DockerJson'
  UNIT_TESTS="(model|system).*($formats)" unit_tests arm64 'model|system' base streams containers
  make_packages arm64
  scenarios release tests/main/scenario/arm64_test.py -m long
}

# many_seeds SERVICE COUNT N: the Nth range of COUNT seeds. Crashes at single steps have no seed, so the first range runs them.
many_seeds() {
  SIM_FIRST=${SIM_FIRST:-$(($2 * ($3 - 1) + 1))} SIM_SEEDS=${SIM_SEEDS:-$2} SIM_CRASHES=${SIM_CRASHES:-$(($3 == 1 ? 500 : 6))} \
    UNIT_TESTS=${UNIT_TESTS:-"(model|sim)[.]($(random_suites))"} unit_tests release 'model|sim' "$1"
}

# Sizes come from the environment, so that a failure can be repeated alone.
long_part() {
  export SCENARIO_SEED=${SCENARIO_SEED:-$((16#$(git rev-parse --short=7 HEAD)))}
  case "$1" in
    variations) need_release; parallel_scenarios release -m "variation and not long" ;;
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
      SCENARIO_WORKERS=${SCENARIO_WORKERS:-1} parallel_scenarios release $CONTAINERS/network -m long
      ;;
    operations | volumes) SCENARIO_WORKERS=${SCENARIO_WORKERS:-1} parallel_scenarios release "$CONTAINERS/$1" -m long ;;
    drives) need "${CEPH_PACKAGES[@]}"; scenarios release $CONTAINERS/drives -m long ;;
    storage-*) need_storage_root "${1#storage-}"; make_packages; scenarios release $CONTAINERS/storage -m long -k "${1#storage-}" ;;
    compose-applications)
      need_storage_root debian-12
      need_application_image
      make_packages
      scenarios release $CONTAINERS/applications -m long ;;
    machine) need_machine_root; make_packages; scenarios release $CONTAINERS/machine -m long ;;
    install) test_install ;;
    clone-*) need_root "${1#clone-}"; scenarios release tests/main/scenario/install_test.py -m long -k "clone and ${1#clone-}" ;;
    parity-debian-12) scenarios release $PARITY -m long ;;
    parity-*) SCENARIO_WORKERS=1 scenarios_on "${1#parity-}" $PARITY -m long ;;
    docker-*) test_docker "${1#docker-}" ;;
    upgrade)
      need_earlier_daemons
      scenarios release -m long -k "container_upgrade_test or mixed_stream_releases or mixed_container_releases" ;;
    arm64) test_arm64 ;;
    fuzz) fuzzers 180 ;;
    seeds-streams-*) many_seeds streams 750 "${1##*-}" ;;
    seeds-containers-*) many_seeds containers 750 "${1##*-}" ;;
    mutants-streams) mutants base streams ;;
    mutants-containers) mutants containers ;;
    sanitize-streams) unit_tests clang all base streams ;;
    sanitize-containers) unit_tests clang all containers main ;;
    asan-*) SCENARIO_WORKERS=${SCENARIO_WORKERS:-2} SCENARIO_SANITIZED=address scenario_group clang "${1#asan-}" ;;
    tsan-*) SCENARIO_WORKERS=${SCENARIO_WORKERS:-2} SCENARIO_SANITIZED=thread SCENARIO_NETWORK_THREADS=2 scenario_group tsan "${1#tsan-}" ;;
    *) die "the long run has no part '$1'; use one of: ${LONG_PARTS[*]}" ;;
  esac
}

# test_long [NAME]
test_long() {
  need git
  need_python
  exec python3 tools/long_run.py "$1" "${LONG_PARTS[@]}"
}
