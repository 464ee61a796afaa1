#include "streams/cli/server/serve_options.h"

#include <gtest/gtest.h>

namespace app {
namespace {

using namespace std::chrono_literals;
using Given = std::map<std::string, std::string>;

core::Result<ServeOptions> parse(const Given& given, const Given& environment = {}) {
  const Environment look_up = [&](const std::string& name) -> std::optional<std::string> {
    const auto it = environment.find(name);
    if (it == environment.end()) return std::nullopt;
    return it->second;
  };
  return parse_serve_options(Flags(serve_flags(), given, look_up));
}

std::string refusal(const Given& given, const Given& environment = {}) {
  const auto options = parse(given, environment);
  if (options) return "accepted";
  EXPECT_EQ(options.error().code, core::Errc::invalid);
  EXPECT_EQ(options.error().context.find('\n'), std::string::npos);
  return options.error().context;
}

TEST(ServeOptionsTest, WithoutFlagsItIsACompleteNodeUnderData) {
  const auto options = parse({});
  ASSERT_TRUE(options.has_value()) << options.error().context;
  EXPECT_EQ(options->node_id, core::NodeId{1});
  EXPECT_EQ(options->listen, (HostPort{"127.0.0.1", 4437}));
  EXPECT_EQ(options->admin_listen, (HostPort{"127.0.0.1", 9090}));
  EXPECT_EQ(options->meta, (MetaUrl{false, "./data/meta.db"}));
  EXPECT_EQ(options->storage_path, "./data/objects");
  EXPECT_EQ(options->wal, (WalUrl{WalKind::local, "./data/wal"}));
  EXPECT_EQ(options->heartbeat_interval, 5s);
  EXPECT_EQ(options->node_timeout, 30s);
  EXPECT_EQ(options->shutdown_drain, 0s);
  EXPECT_EQ(options->shutdown_timeout, 30s);
  EXPECT_EQ(options->long_poll_timeout, 25s);
  EXPECT_EQ(options->sse_max_duration, 55s);
  EXPECT_EQ(options->max_body_bytes, 10U << 20);
  EXPECT_EQ(options->snapshot_entries, 100'000U);
  EXPECT_FALSE(options->http_address.has_value());
}

TEST(ServeOptionsTest, TheDataDirectoryMovesAllThatIsNotNamed) {
  const auto options = parse({{"data-dir", "/d"}, {"wal", "chain+file:///w"}});
  ASSERT_TRUE(options.has_value());
  EXPECT_EQ(options->meta.path, "/d/meta.db");
  EXPECT_EQ(options->storage_path, "/d/objects");
  EXPECT_EQ(options->wal, (WalUrl{WalKind::chain, "/w"}));
}

TEST(ServeOptionsTest, UrlsSayWhereThingsLie) {
  const auto options = parse({{"meta-url", "sqlite::memory:"},
                              {"storage", "file://./o"},
                              {"wal", "file://w"},
                              {"http-address", "http://n1.example:80/"}});
  ASSERT_TRUE(options.has_value());
  EXPECT_TRUE(options->meta.in_memory);
  EXPECT_EQ(options->storage_path, "./o");
  EXPECT_EQ(options->wal.path, "w");
  EXPECT_EQ(options->http_address->text(), "http://n1.example:80");
}

TEST(ServeOptionsTest, KeyCompactionHasLimits) {
  const auto options = parse(
      {{"compaction-memory", "8MiB"}, {"compaction-rate", "0"}, {"compaction-interval", "0.5"}});
  ASSERT_TRUE(options.has_value());
  EXPECT_EQ(options->compaction_memory_bytes, 8U << 20);
  EXPECT_EQ(options->compaction_bytes_per_s, 0U);
  EXPECT_EQ(options->compaction_interval, 500ms);
  for (const auto& [flag, value] : Given{{"compaction-memory", "7MiB"},
                                         {"compaction-rate", "100"},
                                         {"compaction-interval", "0"}}) {
    EXPECT_TRUE(refusal({{flag, value}}).starts_with("--" + flag + " " + value)) << flag;
  }
}

TEST(ServeOptionsTest, TimesTakeFractions) {
  const auto options = parse({{"heartbeat-interval-sec", "0.5"}, {"node-timeout-sec", "1.25"}});
  ASSERT_TRUE(options.has_value());
  EXPECT_EQ(options->heartbeat_interval, 500ms);
  EXPECT_EQ(options->node_timeout, 1250ms);
}

TEST(ServeOptionsTest, AFlagWinsOverItsVariable) {
  const auto options =
      parse({{"slots", "3"}}, {{"CLOUDULER_SLOTS", "2"}, {"CLOUDULER_CLUSTER_ID", "blue"}});
  ASSERT_TRUE(options.has_value());
  EXPECT_EQ(options->slots, 3U);
  EXPECT_EQ(options->cluster_id, "blue");
}

TEST(ServeOptionsTest, EveryFlagHasItsVariable) {
  for (const FlagSpec& flag : serve_flags()) {
    if (flag.value.empty()) continue;  // Switches: below.
    EXPECT_NE(refusal({}, {{env_name(flag.name), "\x01 no value"}}), "") << flag.name;
  }
  EXPECT_EQ(refusal({}, {{"CLOUDULER_INSECURE_ALLOW_REMOTE", "perhaps"}}),
            "CLOUDULER_INSECURE_ALLOW_REMOTE=perhaps: must be true or false");
}

TEST(ServeOptionsTest, ABadVariableIsNamedAsSuch) {
  EXPECT_EQ(refusal({}, {{"CLOUDULER_NODE_ID", "x"}}),
            "CLOUDULER_NODE_ID=x: must be a whole number");
}

TEST(ServeOptionsTest, AWriteAheadLogMayBeInPostgres) {
  const std::string url = "postgres://u:secret@h/wals?schema=blue";
  const auto options = parse({{"wal", url}, {"meta-url", "postgres://u@h/d"}});
  ASSERT_TRUE(options.has_value()) << options.error().context;
  EXPECT_EQ(options->wal, (WalUrl{WalKind::chain, url}));
  EXPECT_EQ(options->wal_flush, 0ms);
}

// P17
TEST(ServeOptionsTest, AWriteAheadLogInTheDatabaseOfTheCommandLogIsRefused) {
  const std::string told =
      refusal({{"wal", "postgres://u:secret@h/d?schema=wals"}, {"meta-url", "postgres://u@h/d"}});
  EXPECT_TRUE(told.starts_with(
      "--wal postgres://u:***@h/d?schema=wals: the command log is also in PostgreSQL h:5432/d;"))
      << told;
}

TEST(ServeOptionsTest, ALogInPostgresIsNamedByItsDatabaseAndSchema) {
  const auto options =
      parse({{"meta-url", "postgres://u:secret@h:5433/d?schema=blue"}, {"wal", "chain+file:///w"}});
  ASSERT_TRUE(options.has_value()) << options.error().context;
  ASSERT_TRUE(options->meta.postgres.has_value());
  EXPECT_EQ(options->meta.postgres->name, "h:5433/d");
  EXPECT_EQ(options->meta.postgres->schema, "blue");
}

// P17
TEST(ServeOptionsTest, ALocalWriteAheadLogIsRefusedWithALogInPostgres) {
  const std::string rule = "with the command log in PostgreSQL, other nodes must be able to read";
  EXPECT_NE(refusal({{"meta-url", "postgres://u@h/d"}}).find(rule), std::string::npos);
  EXPECT_NE(refusal({{"meta-url", "postgres://u@h/d"}}).find("the default, "), std::string::npos);
  const std::string told = refusal({{"meta-url", "postgres://u@h/d"}, {"wal", "file:///w"}});
  EXPECT_TRUE(told.starts_with("--wal file:///w: " + rule)) << told;
  EXPECT_NE(told.find("chain+file://DIR"), std::string::npos);
}

TEST(ServeOptionsTest, ARefusalNamesNoPassword) {
  EXPECT_TRUE(refusal({{"meta-url", "postgres://u:secret@h/d?schema=Blue"}})
                  .starts_with("--meta-url postgres://u:***@h/d?schema=Blue: schema= must be"));
  EXPECT_TRUE(refusal({{"meta-url", "postgres://h/d?password=secret&x=1"}})
                  .starts_with("--meta-url postgres://h/d?password=***&x=1: must be"));
  EXPECT_TRUE(
      refusal({{"wal", "postgres://u:s@ecret@h"}}).starts_with("--wal postgres://u:***@h: "));
}

TEST(ServeOptionsTest, TheLogFollowsTheObjectsIntoTheirBucket) {
  const std::string url = "s3://bucket/pre?region=x&endpoint=http://h:1&path-style=true";
  const auto options = parse({{"storage", url}});
  ASSERT_TRUE(options.has_value()) << options.error().context;
  EXPECT_EQ(options->storage_path, url);
  EXPECT_EQ(options->wal, (WalUrl{WalKind::chain, url}));
  EXPECT_EQ(options->wal_flush, 50ms);
  const auto apart = parse({{"storage", url}, {"wal", "s3://logs"}, {"wal-flush-ms", "5"}});
  EXPECT_EQ(apart->wal, (WalUrl{WalKind::chain, "s3://logs"}));
  EXPECT_EQ(apart->wal_flush, 5ms);
  const auto local = parse({{"storage", url}, {"wal", "file://w"}});
  EXPECT_EQ(local->wal, (WalUrl{WalKind::local, "w"}));
  EXPECT_EQ(local->wal_flush, 0ms);
}

TEST(ServeOptionsTest, ABucketsUrlIsCheckedAndNeverRepeated) {
  EXPECT_EQ(refusal({{"storage", "s3://KEY:hidden@b"}}).find("hidden"), std::string::npos);
  EXPECT_TRUE(refusal({{"wal", "s3://b"}}).starts_with("--wal s3://...: the bucket name"));
  EXPECT_NE(refusal({{"storage", "s3://abc?x=1"}}).find("options are region="), std::string::npos);
}

TEST(ServeOptionsTest, RoutingIsRedirectUnlessToldOtherwise) {
  EXPECT_FALSE(parse({})->relays);
  EXPECT_TRUE(parse({{"routing", "proxy"}})->relays);
  EXPECT_EQ(refusal({{"routing", "magic"}}), "--routing magic: must be redirect or proxy");
}

TEST(ServeOptionsTest, UnknownSchemesAreRefused) {
  EXPECT_EQ(refusal({{"meta-url", "mysql://x"}}),
            "--meta-url mysql://x: must be sqlite:PATH, sqlite::memory: or "
            "postgres://USER@HOST/DATABASE");
  EXPECT_EQ(refusal({{"storage", "./objects"}}),
            "--storage ./objects: must be file://DIR or s3://BUCKET");
  EXPECT_EQ(refusal({{"wal", "chain://x"}}),
            "--wal chain://x: must be file://DIR, chain+file://DIR, s3://BUCKET, "
            "rados://USER@POOL or postgres://USER:PASSWORD@HOST/DB");
  EXPECT_NE(refusal({{"storage", "file://"}}).find("must name a path"), std::string::npos);
  EXPECT_NE(refusal({{"storage", "file://x?y=1"}}).find("must not contain ?"), std::string::npos);
  EXPECT_NE(refusal({{"http-address", "n1:80"}}).find("http://HOST:PORT"), std::string::npos);
}

TEST(ServeOptionsTest, OneDirectoryIsNotTwoThings) {
  EXPECT_NE(refusal({{"storage", "file://x"}, {"wal", "file://x"}}), "accepted");
}

TEST(ServeOptionsTest, AListenerBeyondThisMachineNeedsPermission) {
  for (const char* flag : {"listen", "admin-listen"}) {
    for (const char* address : {"0.0.0.0:1", "10.0.0.1:1", "[::]:1"}) {
      EXPECT_NE(refusal({{flag, address}}).find("--insecure-allow-remote"), std::string::npos);
      EXPECT_TRUE(parse({{flag, address}, {"insecure-allow-remote", "true"}}).has_value());
    }
    for (const char* address : {"127.0.0.9:1", "[::1]:1", "localhost:0"}) {
      EXPECT_TRUE(parse({{flag, address}}).has_value()) << address;
    }
  }
}

TEST(ServeOptionsTest, ListenersMustMakeSense) {
  for (const char* address : {"4437", "127.0.0.1", "127.0.0.1:", ":1", "127.0.0.1:65536",
                              "127.0.0.1:x", "example.org:80", "[::1]", "127.0.0.1:-1", ""}) {
    EXPECT_NE(refusal({{"listen", address}}), "accepted") << address;
  }
  EXPECT_NE(refusal({{"listen", "127.0.0.1:9090"}}).find("must differ"), std::string::npos);
}

TEST(ServeOptionsTest, ANumberAloneHasTheUnitInTheNameOfItsFlag) {
  EXPECT_EQ(parse({{"wal-flush-ms", "2"}}).value().wal_flush, std::chrono::milliseconds(2));
  EXPECT_EQ(parse({{"wal-flush-ms", "2s"}}).value().wal_flush, std::chrono::seconds(2));
  EXPECT_EQ(parse({{"lease-ttl-sec", "2"}}).value().lease_ttl, std::chrono::seconds(2));
  EXPECT_EQ(parse({{"lease-ttl-sec", "2m"}}).value().lease_ttl, std::chrono::minutes(2));
  for (const char* bad : {"10001", "11s", "-1"})
    EXPECT_FALSE(parse({{"wal-flush-ms", bad}})) << bad;
}

TEST(ServeOptionsTest, TheNodeTimeoutMustExceedTheHeartbeatInterval) {
  EXPECT_EQ(refusal({{"node-timeout-sec", "5"}}),
            "--node-timeout-sec 5: must be greater than --heartbeat-interval-sec (5s)");
  EXPECT_NE(refusal({{"heartbeat-interval-sec", "0"}}), "accepted");
}

TEST(ServeOptionsTest, NumbersMustBeNumbersWithinBounds) {
  for (const auto& [flag, value] : Given{{"node-id", "0"},
                                         {"slots", "0"},
                                         {"node-id", "-1"},
                                         {"network-threads", "1000"},
                                         {"max-body-bytes", "0"},
                                         {"log-cache-bytes", "10x"},
                                         {"block-cache-bytes", "1"},
                                         {"long-poll-timeout-sec", "0"},
                                         {"cluster-id", "a b"},
                                         {"sse-max-duration-sec", "1e3"},
                                         {"sse-heartbeat-sec", "0"},
                                         {"max-answer-bytes", "1"},
                                         {"max-answer-bytes", "1GiB"},
                                         {"stream-prefix", "/a"},
                                         {"admin-origin", "dash.example"},
                                         {"admin-origin", "https://dash.example/page"},
                                         {"log-level", "loud"},
                                         {"shutdown-timeout-sec", "-1"}}) {
    const std::string line = refusal({{flag, value}});
    EXPECT_TRUE(line.starts_with("--" + flag + " " + value + ": ")) << line;
  }
}

TEST(ServeOptionsTest, StreamsMayBeBelowSeveralPaths) {
  EXPECT_EQ(parse({})->stream_prefixes, std::vector<std::string>{});
  EXPECT_EQ(parse({{"stream-prefix", "/,/v1/streams/"}})->stream_prefixes,
            (std::vector<std::string>{"/", "/v1/streams/"}));
  EXPECT_EQ(parse({})->max_answer_bytes, 0u);
  EXPECT_EQ(parse({{"admin-origin", "https://dash.example:8443,*"}})->admin_origins,
            (std::vector<std::string>{"https://dash.example:8443", "*"}));
}

TEST(ServeOptionsTest, ABodyMustStayOneAppendWhateverIsInIt) {
  EXPECT_EQ(parse({{"max-body-bytes", "128MiB"}})->max_body_bytes, 128U << 20);
  const std::string line = refusal({{"max-body-bytes", "186MiB"}});
  EXPECT_TRUE(line.starts_with("--max-body-bytes 186MiB: must be at most 134217728 bytes, "))
      << line;
  EXPECT_NE(line.find("a stored append is limited to 1 GiB"), std::string::npos) << line;
}

TEST(ServeOptionsTest, WhoComesFromElsewhereIsAskedForAToken) {
  const HostPort near{"127.0.0.1", 1};
  const HostPort far{"10.0.0.1", 1};
  EXPECT_FALSE(parse({})->asks(near));
  EXPECT_TRUE(parse({})->asks(far));
  EXPECT_FALSE(parse({{"insecure-allow-remote", "true"}})->asks(far));
  EXPECT_TRUE(parse({{"require-token", "true"}})->asks(near));
  EXPECT_NE(refusal({{"require-token", "true"}, {"insecure-allow-remote", "true"}})
                .find("cannot be combined with --insecure-allow-remote"),
            std::string::npos);
}

TEST(ServeOptionsTest, InvalidExternalListenersAndAnonymousPrefixesAreRefused) {
  const std::vector<std::pair<Given, std::string>> cases{
      {{{"kafka-external-advertise", "a:1"}}, "requires --kafka-external-listen"},
      {{{"kafka-external-listen", "127.0.0.1:9092"}}, "must differ from --kafka-listen"},
      {{{"kafka-external-listen", "0.0.0.0:1"}}, "set --kafka-external-advertise"},
      {{{"kafka-external-listen", "[::1]:1"}, {"kafka-external-advertise", "a"}}, "HOST:PORT"},
      {{{"kafka-external-listen", "[::1]:1"}, {"no-kafka", "true"}}, "with --no-kafka"},
      {{{"anonymous-read", "/public"}}, "without a leading slash"}};
  for (const auto& [given, reason] : cases) {
    EXPECT_NE(refusal(given).find(reason), std::string::npos) << reason;
  }
}

TEST(ServeOptionsTest, ACertificateComesWithItsKeyAndForWhomOthersReach) {
  EXPECT_NE(refusal({{"tls-cert", "c.pem"}})
                .find("--tls-cert c.pem: --tls-cert and --tls-key must be used together"),
            std::string::npos);
  EXPECT_NE(refusal({{"tls-key", "k.pem"}})
                .find("--tls-key k.pem: --tls-cert and --tls-key must be used together"),
            std::string::npos);
  Given both{{"tls-cert", "c.pem"}, {"tls-key", "k.pem"}};
  EXPECT_NE(refusal(both).find("all listeners are on loopback"), std::string::npos);
  both.insert({"listen", "0.0.0.0:1"});
  EXPECT_EQ(parse(both)->tls_certificate, "c.pem");
  EXPECT_EQ(refusal({{"tls-ca", "/nowhere/ca.pem"}}),
            "--tls-ca /nowhere/ca.pem: /nowhere/ca.pem: no such file");
}

TEST(ServeOptionsTest, KafkaIsServedOnItsUsualPortUnlessSomethingElseIsSaid) {
  EXPECT_EQ(parse({})->kafka_listen->text(), "127.0.0.1:9092");
  EXPECT_EQ(parse({{"no-kafka", "true"}})->kafka_listen, std::nullopt);
  EXPECT_EQ(parse({{"kafka-advertise", "broker-1:9093"}})->kafka_advertise, "broker-1:9093");
  EXPECT_EQ(refusal({{"no-kafka", "true"}, {"kafka-listen", "127.0.0.1:1"}}),
            "--kafka-listen 127.0.0.1:1: cannot be combined with --no-kafka");
  EXPECT_NE(refusal({{"kafka-listen", "0.0.0.0:9092"}}).find("--insecure-allow-remote"),
            std::string::npos);
  for (const char* bad : {"h", "h:", ":1", "h:0", "h:65536", "h:x"}) {
    EXPECT_EQ(refusal({{"kafka-advertise", bad}}),
              std::string("--kafka-advertise ") + bad + ": must be HOST:PORT");
  }
}

}  // namespace
}  // namespace app
