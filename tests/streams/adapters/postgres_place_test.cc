#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "streams/adapters/postgres/place.h"

namespace adapters {
namespace {

using testing::Contains;
using testing::Not;
using testing::Pair;

TEST(PostgresPlaceTest, AUrlNamesHostDatabaseAndSchema) {
  const auto place =
      parse_postgres_url("postgres://me:se%40cret@h:5433/d?schema=blue&sslmode=require");
  ASSERT_TRUE(place);
  EXPECT_EQ(place->name, "h:5433/d");
  EXPECT_EQ(place->schema, "blue");
  EXPECT_EQ(place->table("log"), "blue.log");
  EXPECT_THAT(place->settings, Contains(Pair("password", "se@cret")));
  EXPECT_THAT(place->settings, Contains(Pair("sslmode", "require")));
}

TEST(PostgresPlaceTest, WithoutASchemaItIsClouduler) {
  EXPECT_EQ(parse_postgres_url("postgresql://h/d")->schema, "clouduler");
  EXPECT_EQ(parse_postgres_url("postgresql://h/d")->name, "h:5432/d");
}

TEST(PostgresPlaceTest, ADeadServerIsNoticedUnlessTheUrlSaysOtherwise) {
  const auto place = parse_postgres_url("postgres://h/d?connect_timeout=9");
  EXPECT_THAT(place->settings, Contains(Pair("tcp_user_timeout", "10000")));
  EXPECT_THAT(place->settings, Contains(Pair("connect_timeout", "9")));
  EXPECT_THAT(place->settings, Not(Contains(Pair("connect_timeout", "3"))));
}

TEST(PostgresPlaceTest, OfSeveralHostsTheOneThatTakesWritesIsMeant) {
  EXPECT_THAT(parse_postgres_url("postgres://a,b/d")->settings,
              Contains(Pair("target_session_attrs", "read-write")));
}

TEST(PostgresPlaceTest, OthersFindItByAUrlWithoutCredentials) {
  const auto place = parse_postgres_url(
      "postgres://me:se%40cret@h:5433/a%26b?schema=blue&sslmode=require&sslkey=/my/key");
  EXPECT_EQ(place->bare_url,
            "postgres://?schema=blue&dbname=a%26b&host=h&port=5433&sslmode=require");
  auto found = *parse_postgres_url(place->bare_url);
  EXPECT_EQ(found.name, place->name);
  EXPECT_EQ(found.schema, "blue");
  EXPECT_THAT(found.settings, Not(Contains(Pair("password", "se@cret"))));
  found.take_credentials_of(*parse_postgres_url("postgres://you:other@elsewhere/d"));
  EXPECT_THAT(found.settings, Contains(Pair("user", "you")));
  EXPECT_THAT(found.settings, Contains(Pair("password", "other")));
  EXPECT_THAT(found.settings, Contains(Pair("host", "h")));
}

TEST(PostgresPlaceTest, OnlyKnownHarmlessOptionsAreStored) {
  for (const char* keyword : {"user", "password", "passfile", "sslkey", "sslcert", "sslpassword",
                              "sslcertmode", "oauth_client_id", "oauth_client_secret",
                              "scram_client_key", "scram_server_key", "option_of_a_later_libpq"}) {
    EXPECT_FALSE(is_public_option(keyword)) << keyword;
  }
}

// The expected value is what earlier releases stored for this URL.
TEST(PostgresPlaceTest, TheStoredUrlKeepsEveryHarmlessOptionOfLibpq15) {
  const std::string options =
      "service=s&channel_binding=prefer&connect_timeout=1&dbname=d&host=h&hostaddr=127.0.0.1&"
      "port=1&client_encoding=UTF8&options=o&application_name=a&fallback_application_name=f&"
      "keepalives=1&keepalives_idle=1&keepalives_interval=1&keepalives_count=1&tcp_user_timeout=1&"
      "sslmode=require&sslcompression=0&sslrootcert=r&sslcrl=c&sslcrldir=d&sslsni=1&requirepeer=p&"
      "ssl_min_protocol_version=TLSv1.2&ssl_max_protocol_version=TLSv1.3&gssencmode=disable&"
      "krbsrvname=k&gsslib=g&replication=0&target_session_attrs=any";
  EXPECT_EQ(parse_postgres_url("postgres://me:pw@?" + options)->bare_url,
            "postgres://?schema=clouduler&" + options);
}

// An earlier release with libpq 18 stored these options in the command log.
TEST(PostgresPlaceTest, OwnCredentialsReplaceStoredOnesOfTheSameName) {
  PostgresPlace stored = *parse_postgres_url("postgres://h/d");
  stored.settings.emplace_back("oauth_client_id", "stored");
  stored.settings.emplace_back("oauth_client_secret", "stored");
  PostgresPlace own = *parse_postgres_url("postgres://elsewhere/d");
  own.settings.emplace_back("oauth_client_secret", "own");
  stored.take_credentials_of(own);
  EXPECT_THAT(stored.settings, Contains(Pair("oauth_client_id", "stored")));
  EXPECT_THAT(stored.settings, Contains(Pair("oauth_client_secret", "own")));
  EXPECT_THAT(stored.settings, Not(Contains(Pair("oauth_client_secret", "stored"))));
  EXPECT_THAT(stored.settings, Not(Contains(Pair("host", "elsewhere"))));
}

TEST(PostgresPlaceTest, WhatMakesNoSenseIsRefusedWithoutThePassword) {
  for (const char* url :
       {"postgres://u:secret@h",
        "postgres://u:secret@h/d?schema=", "postgres://u:secret@h/d?schema=Blue",
        "postgres://u:secret@h/d?schema=pg_x", "postgres://u:secret@h/d?schema=a;b",
        "postgres://u:secret@h/d?secret=1", "postgres://u:secret@[h/d"}) {
    const auto place = parse_postgres_url(url);
    ASSERT_FALSE(place) << url;
    EXPECT_EQ(place.error().code, core::Errc::invalid);
    EXPECT_EQ(place.error().context.find("secret"), std::string::npos) << place.error().context;
  }
}

}  // namespace
}  // namespace adapters
