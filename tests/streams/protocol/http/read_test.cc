#include "streams/protocol/http/read.h"

#include <gtest/gtest.h>

namespace durable {
namespace {
namespace read_test {

Parsed<ReadQuery> parsed(std::string_view query) {
  return parse_read(query, {});
}

TEST(ReadTest, AnOffsetIsTheBeginningTheTailOrANumber) {
  EXPECT_EQ(parsed("")->from, stream::ReadStart::beginning);
  EXPECT_EQ(parsed("offset=-1")->from, stream::ReadStart::beginning);
  EXPECT_EQ(parsed("offset=now")->from, stream::ReadStart::now);
  EXPECT_EQ(parsed("offset=0000000000000012_1000000000000000")->offset, 12u);
  EXPECT_EQ(parsed("offset=0_1&unknown=x")->from, stream::ReadStart::offset);
}

TEST(ReadTest, WhatIsNoOffsetIsRefused) {
  for (const char* bad :
       {"offset=", "offset=-1&offset=-1", "offset=-1%0A", "offset=now%0D%0A", "offset=0_1%00",
        "offset=-2", "offset=12", "offset=a,b", "offset=../x", "offset=NOW", "offset=%"}) {
    EXPECT_EQ(parsed(bad).error().status, 400u) << bad;
  }
}

TEST(ReadTest, ALiveReadNamesAnOffset) {
  EXPECT_EQ(parsed("offset=-1&live=sse")->live, Live::sse);
  EXPECT_EQ(parsed("offset=now&live=long-poll&cursor=5")->cursor, "5");
  EXPECT_FALSE(parsed("live=sse"));
  EXPECT_FALSE(parsed("live=long-poll"));
  EXPECT_FALSE(parsed("offset=-1&live=maybe"));
}

stream::ReadReply reply(core::Offset start, core::Offset next, core::Offset tail, bool closed) {
  stream::ReadReply made;
  made.facts.id = core::StreamId{1};
  made.facts.config.content_type = "text/plain";
  made.facts.tail = tail;
  made.facts.closed = closed;
  made.start = start;
  made.next = next;
  return made;
}

TEST(ReadTest, AReadUpToTheTailSaysSo) {
  const auto whole = answer_read({}, reply(0, 3, 3, false), {core::Bytes("abc")}, std::nullopt);
  EXPECT_EQ(whole.status, 200u);
  EXPECT_EQ(whole.headers.value_of("Stream-Up-To-Date"), "true");
  EXPECT_EQ(whole.headers.value_of("Stream-Closed"), "");
  EXPECT_EQ(whole.headers.value_of("Stream-Cursor"), "");
  EXPECT_EQ(whole.body.at(0).view(), "abc");
}

TEST(ReadTest, APartialChunkIsNeitherUpToDateNorTheEnd) {
  const auto part = answer_read({}, reply(0, 2, 3, true), {}, 7);
  EXPECT_EQ(part.headers.value_of("Stream-Up-To-Date"), "");
  EXPECT_EQ(part.headers.value_of("Stream-Closed"), "");
  EXPECT_EQ(part.headers.value_of("Stream-Cursor"), "7");
}

TEST(ReadTest, TheLastChunkOfAClosedStreamIsTheEnd) {
  const auto last = answer_read({}, reply(2, 3, 3, true), {}, 7);
  EXPECT_EQ(last.headers.value_of("Stream-Closed"), "true");
  EXPECT_EQ(last.headers.value_of("Stream-Cursor"), "");
}

TEST(ReadTest, AnETagChangesWithTheDataTheEndAndTheStream) {
  const auto etag = [](const stream::ReadReply& of) {
    return std::string(answer_read({}, of, {}, std::nullopt).headers.value_of("ETag"));
  };
  const std::string open = etag(reply(0, 3, 3, false));
  EXPECT_NE(open, etag(reply(0, 4, 4, false)));
  EXPECT_NE(open, etag(reply(0, 3, 3, true)));
  auto other = reply(0, 3, 3, false);
  other.facts.id = core::StreamId{2};
  EXPECT_NE(open, etag(other));
}

TEST(ReadTest, AKnownETagNeedsNoBody) {
  ReadQuery query;
  query.if_none_match = "\"other\", W/\"1:0:3\"";
  const auto same = answer_read(query, reply(0, 3, 3, false), {core::Bytes("abc")}, std::nullopt);
  EXPECT_EQ(same.status, 304u);
  EXPECT_TRUE(same.body.empty());
  EXPECT_EQ(answer_read(query, reply(0, 4, 4, false), {}, std::nullopt).status, 200u);
}

TEST(ReadTest, AnAnswerFromNowIsNeverKept) {
  ReadQuery query;
  query.from = stream::ReadStart::now;
  const auto response = answer_read(query, reply(3, 3, 3, false), {}, std::nullopt);
  EXPECT_EQ(response.headers.value_of("Cache-Control"), "no-store");
  EXPECT_EQ(response.headers.value_of("ETag"), "");
}

TEST(ReadTest, WhatCannotBeReadHasItsStatus) {
  stream::ReadReply made;
  made.facts.start = 5;
  const auto status = [&](stream::ReadStatus what) {
    made.status = what;
    return answer_unreadable(made).status;
  };
  EXPECT_EQ(status(stream::ReadStatus::not_found), 404u);
  EXPECT_EQ(status(stream::ReadStatus::deleted), 410u);
  EXPECT_EQ(status(stream::ReadStatus::beyond_tail), 400u);
  EXPECT_EQ(status(stream::ReadStatus::trimmed), 410u);
  EXPECT_EQ(answer_unreadable(made).headers.value_of("Stream-Start-Offset"),
            "0000000000000005_1000000000000000");
}

TEST(ReadTest, NothingNewIs204WithACursorOrTheEnd) {
  const auto waiting = answer_nothing_new(3, false, 9);
  EXPECT_EQ(waiting.status, 204u);
  EXPECT_EQ(waiting.headers.value_of("Stream-Cursor"), "9");
  EXPECT_EQ(waiting.headers.value_of("Stream-Up-To-Date"), "true");
  const auto ended = answer_nothing_new(3, true, 9);
  EXPECT_EQ(ended.headers.value_of("Stream-Closed"), "true");
  EXPECT_EQ(ended.headers.value_of("Stream-Cursor"), "");
}

TEST(ReadTest, HeadTellsWhatWasConfigured) {
  stream::StreamFacts facts;
  facts.config.content_type = "text/plain";
  facts.config.ttl_s = 3600;
  facts.tail = 8;
  const auto headers = answer_facts({}, facts).headers;
  EXPECT_EQ(headers.value_of("Stream-TTL"), "3600");
  EXPECT_EQ(headers.value_of("Stream-Next-Offset"), "0000000000000008_1000000000000000");
  EXPECT_EQ(headers.value_of("Cache-Control"), "no-store");
  EXPECT_EQ(headers.value_of("Stream-Closed"), "");
  facts.deleted = true;
  EXPECT_EQ(answer_facts({}, facts).status, 410u);
}

core::HttpFields fields_with(std::string_view name, std::string_view value) {
  core::HttpFields fields;
  fields.add(name, value);
  return fields;
}

TEST(ReadTest, AnEventStreamGoesOnWhereTheLastOneBroke) {
  const auto fields = fields_with("Last-Event-ID", "0000000000000004_1000000000000000");
  const auto resumed = parse_read("offset=-1&live=sse", fields);
  EXPECT_EQ(resumed->from, stream::ReadStart::offset);
  EXPECT_EQ(resumed->offset, 4u);
  EXPECT_TRUE(resumed->resumes);
  EXPECT_EQ(parse_read("offset=now&live=sse", fields)->offset, 4u);
  EXPECT_FALSE(parse_read("offset=-1&live=sse", fields_with("Last-Event-ID", ""))->resumes);
  EXPECT_FALSE(parse_read("offset=-1", fields)->resumes) << "no event stream";
  EXPECT_EQ(parse_read("offset=-1&live=sse", fields_with("Last-Event-ID", "x")).error().status,
            400u);
}

TEST(ReadTest, EventsMayBeWantedInBase64) {
  EXPECT_FALSE(parsed("offset=-1&live=sse")->in_base64);
  EXPECT_TRUE(parsed("offset=-1&live=sse&encoding=base64")->in_base64);
  EXPECT_EQ(parsed("offset=-1&live=sse&encoding=hex").error().status, 400u);
  EXPECT_EQ(parsed("offset=-1&live=sse&encoding=").error().status, 400u);
  EXPECT_FALSE(parsed("offset=-1&encoding=hex")->in_base64) << "no event stream";
}

TEST(ReadTest, AClientMayWantAPartAtATime) {
  EXPECT_EQ(parse_read("", {})->max_bytes, std::nullopt);
  EXPECT_EQ(parse_read("max_bytes=5", {})->max_bytes, 5u);
  for (const char* bad : {"max_bytes=0", "max_bytes=-1", "max_bytes=1k", "max_bytes="}) {
    EXPECT_EQ(parse_read(bad, {}).error().status, 400u) << bad;
  }
}

TEST(ReadTest, AReplyIsCutWhereTheTailWas) {
  stream::ReadReply reply;
  const core::Bytes some(std::string("x"));
  reply.slices = {{some, 0, 4}, {some, 4, 9}, {some, 9, 12}};
  reply.next = 12;
  cut_reply(reply, 7);
  EXPECT_EQ(reply.next, 7u);
  ASSERT_EQ(reply.slices.size(), 2u);
  EXPECT_EQ(reply.slices.back().end, 7u);
  cut_reply(reply, 4);
  EXPECT_EQ(reply.slices.size(), 1u);
  cut_reply(reply, 100);
  EXPECT_EQ(reply.next, 4u);
}

// What may be kept is what stays true: docs/reference/http.md has the table.
TEST(ReadTest, WhatACacheMayKeepDependsOnWhatCanChange) {
  const auto rule = [](const char* query, core::Offset start, core::Offset next) {
    stream::ReadReply reply;
    reply.facts.tail = 9;
    reply.start = start;
    reply.next = next;
    const auto read = parse_read(query, {}).value();
    return std::string(
        answer_read(read, reply, {}, std::nullopt).headers.value_of("Cache-Control"));
  };
  EXPECT_EQ(rule("", 0, 9), "no-cache");
  EXPECT_EQ(rule("", 0, 5), "no-cache");
  EXPECT_EQ(rule("offset=now", 9, 9), "no-store");
  EXPECT_EQ(rule("offset=4_1", 4, 9), "no-cache");
  EXPECT_EQ(rule("offset=4_1", 4, 5), "public, max-age=0, s-maxage=60");
  EXPECT_EQ(rule("offset=0_0", 0, 5), "no-cache");
  EXPECT_EQ(rule("offset=4_1&live=long-poll", 4, 9), "public, max-age=0, s-maxage=1");
  EXPECT_EQ(rule("offset=-1&live=long-poll", 0, 9), "no-cache");
}

// Chromium, going back, takes a `no-cache` answer from its cache; `Vary: *` makes it ask.
TEST(ReadTest, WhatTheNextAppendChangesDependsOnMoreThanTheRequest) {
  const auto vary = [](const char* query, const char* type) {
    stream::ReadReply made = reply(4, 9, 9, false);
    made.facts.config.content_type = type;
    const auto read = parse_read(query, {}).value();
    return std::string(answer_read(read, made, {}, std::nullopt).headers.value_of("Vary"));
  };
  EXPECT_EQ(vary("offset=4_1", "text/plain"), "Accept-Encoding, *");
  EXPECT_EQ(vary("offset=4_1", "image/png"), "*");
  EXPECT_EQ(vary("offset=4_1&live=long-poll", "text/plain"), "Accept-Encoding") << "it is shared";
  EXPECT_EQ(vary("offset=4_1&live=long-poll", "image/png"), "");
}

TEST(ReadTest, AnAnswerToSomebodyIsForNobodyElse) {
  for (const char* name : {"Authorization", "Cookie"}) {
    const auto read = parse_read("offset=4_1&live=long-poll", fields_with(name, "x")).value();
    EXPECT_EQ(answer_read(read, {}, {}, std::nullopt).headers.value_of("Cache-Control"),
              "private, no-cache");
  }
}

TEST(ReadTest, HeadHasTheETagThatAReadWithTheSameHeadersHas) {
  stream::ReadReply reply;
  reply.facts.id = core::StreamId{7};
  reply.facts.start = reply.start = 2;
  reply.facts.tail = reply.next = 9;
  const auto etag_of = [](const core::HttpResponse& response) {
    return std::string(response.headers.value_of("ETag"));
  };
  for (const char* type : {"text/plain", "image/png"}) {
    reply.facts.config.content_type = type;
    for (const char* accepted : {"", "gzip", "zstd", "gzip, zstd;q=0.5"}) {
      ReadQuery query = parse_read("", fields_with("Accept-Encoding", accepted)).value();
      const std::string told = etag_of(answer_facts(query, reply.facts));
      EXPECT_EQ(told.starts_with("\"7:2:9"), true) << told;
      for (const std::size_t size : {5UL, 5'000UL}) {
        std::vector<core::Bytes> body{core::Bytes(std::string(size, 'x'))};
        EXPECT_EQ(etag_of(answer_read(query, reply, std::move(body), std::nullopt)), told)
            << type << ", " << accepted << ", " << size;
      }
      query.if_none_match = told;
      EXPECT_EQ(answer_facts(query, reply.facts).status, 304u);
    }
  }
  reply.facts.closed = true;
  EXPECT_EQ(etag_of(answer_facts({}, reply.facts)), "\"7:2:9:c\"");
  EXPECT_EQ(etag_of(answer_read({}, reply, {}, std::nullopt)), "\"7:2:9:c\"");
}

TEST(ReadTest, HeadOfARestHasTheETagOfThatRest) {
  stream::StreamFacts facts;
  facts.id = core::StreamId{7};
  facts.tail = 9;
  const auto etag_at = [&](const char* query) {
    return std::string(answer_facts(parsed(query).value(), facts).headers.value_of("ETag"));
  };
  EXPECT_EQ(etag_at("offset=4_1"), "\"7:4:9\"");
  EXPECT_EQ(etag_at("offset=now"), "");
}

// Else who was told that nothing follows would be told so again, when something does.
TEST(ReadTest, APartIsNeverTakenForTheWholeThatItWas) {
  ReadQuery query;
  query.if_none_match =
      answer_read({}, reply(0, 3, 3, false), {}, std::nullopt).headers.value_of("ETag");
  EXPECT_EQ(answer_read(query, reply(0, 3, 3, false), {}, std::nullopt).status, 304u);
  EXPECT_EQ(answer_read(query, reply(0, 3, 9, false), {}, std::nullopt).status, 200u);
  query.if_none_match =
      answer_read({}, reply(0, 3, 9, false), {}, std::nullopt).headers.value_of("ETag");
  EXPECT_EQ(answer_read(query, reply(0, 3, 9, false), {}, std::nullopt).status, 304u);
}

}  // namespace read_test
}  // namespace
}  // namespace durable
