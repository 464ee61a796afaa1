#include "base/http/coding.h"

#include <gtest/gtest.h>
#include <isa-l/igzip_lib.h>
#include <zstd.h>

#include "streams/protocol/http/read.h"

namespace durable {
namespace {

core::HttpFields accepting(std::string_view value) {
  core::HttpFields fields;
  fields.add("Accept-Encoding", value);
  return fields;
}

std::string joined(const std::vector<core::Bytes>& parts) {
  std::string text;
  for (const core::Bytes& part : parts) text += part.view();
  return text;
}

/// As the isa-l library undoes it, which checks the sum; empty if it refuses.
std::string gunzip(const std::string& coded) {
  auto state = std::make_unique<inflate_state>();
  isal_inflate_init(state.get());
  state->crc_flag = ISAL_GZIP;
  std::string text(10'000'000, '\0');
  state->next_in = reinterpret_cast<std::uint8_t*>(const_cast<char*>(coded.data()));
  state->avail_in = static_cast<std::uint32_t>(coded.size());
  state->next_out = reinterpret_cast<std::uint8_t*>(text.data());
  state->avail_out = static_cast<std::uint32_t>(text.size());
  const int result = isal_inflate(state.get());
  if (result != ISAL_DECOMP_OK || state->block_state != ISAL_BLOCK_FINISH) return {};
  text.resize(state->total_out);
  return text;
}

std::string unzstd(const std::string& coded) {
  std::string text(10'000'000, '\0');
  const std::size_t size = ZSTD_decompress(text.data(), text.size(), coded.data(), coded.size());
  if (ZSTD_isError(size) != 0) return {};
  text.resize(size);
  return text;
}

std::string some_text(std::size_t size) {
  std::string text;
  for (int i = 0; text.size() < size; ++i) text += "line " + std::to_string(i * 7919) + "\n";
  text.resize(size);
  return text;
}

TEST(CodingTest, TheClientSaysWhatItLikes) {
  EXPECT_EQ(http::preferred_coding({}), http::Coding::identity);
  EXPECT_EQ(http::preferred_coding(accepting("gzip, deflate, br, zstd")), http::Coding::zstd);
  EXPECT_EQ(http::preferred_coding(accepting("gzip, deflate")), http::Coding::gzip);
  EXPECT_EQ(http::preferred_coding(accepting("GZIP;q=1.0, zstd ; q=0.5")), http::Coding::gzip);
  EXPECT_EQ(http::preferred_coding(accepting("gzip;q=0, zstd;q=0")), http::Coding::identity);
  EXPECT_EQ(http::preferred_coding(accepting("br, *;q=0.1, identity")), http::Coding::identity);
  EXPECT_EQ(http::preferred_coding(accepting("gzip;q=nan,zstd;q=x,,;")), http::Coding::identity);
  EXPECT_TRUE(http::takes_gzip(accepting("zstd, gzip;q=0.1")));
  EXPECT_FALSE(http::takes_gzip(accepting("zstd")));
}

TEST(CodingTest, TextAndJsonAreWorthIt) {
  for (const char* type :
       {"text/plain", "Text/HTML; charset=utf-8", "application/json", "application/ld+json"}) {
    EXPECT_TRUE(is_worth_coding(type)) << type;
  }
  for (const char* type : {"application/octet-stream", "image/png", "application/jsonx"}) {
    EXPECT_FALSE(is_worth_coding(type)) << type;
  }
}

TEST(CodingTest, PiecesOfAnySizeComeBackAsTheyWere) {
  for (const std::size_t size : {std::size_t{0}, std::size_t{1}, std::size_t{65'535},
                                 std::size_t{65'536}, std::size_t{3'000'000}}) {
    const std::string text = some_text(size);
    const std::vector<core::Bytes> halves{core::Bytes(text.substr(0, size / 2)), core::Bytes(),
                                          core::Bytes(text.substr(size / 2))};
    for (const bool in_two : {false, true}) {
      http::Encoder gzip(http::Coding::gzip);
      http::Encoder zstd(http::Coding::zstd);
      const auto coded = [&](http::Encoder& encoder) {
        std::string all = joined(encoder.next(halves, !in_two));
        if (in_two) all += joined(encoder.next({}, true));
        return all;
      };
      EXPECT_TRUE(gunzip(coded(gzip)) == text) << size;
      EXPECT_TRUE(unzstd(coded(zstd)) == text) << size;
    }
  }
}

TEST(CodingTest, WhatIsKnownBeforehandIsWholeToo) {
  const std::string text = some_text(5000);
  EXPECT_EQ(unzstd(joined(http::Encoder(http::Coding::zstd, 5000).next({core::Bytes(text)}, true))),
            text);
  EXPECT_LT(joined(http::Encoder(http::Coding::zstd, 5000).next({core::Bytes(text)}, true)).size(),
            3000u);
}

// Readers begin anywhere: what one of them gets is a body of its own, of pieces made for all.
TEST(CodingTest, PackedPiecesDoNotDependOnWhatWasBefore) {
  http::PiecePacker packer;
  const std::vector<std::string> texts{"event: data\n\n", std::string(200'000, 'x'), ":\n\n",
                                       some_text(100'000), ""};
  std::vector<std::string> packed;
  for (const std::string& text : texts) packed.emplace_back(packer.pack(text).view());
  for (std::size_t first = 0; first < texts.size(); ++first) {
    http::PackedSum sum;
    std::string body(http::PiecePacker::head().view());
    std::string expected;
    for (std::size_t i = first; i < texts.size(); ++i) {
      body += packed[i];
      sum.add(texts[i]);
      expected += texts[i];
    }
    body += sum.end().view();
    EXPECT_TRUE(gunzip(body) == expected) << first;
  }
}

TEST(CodingTest, EachCodingIsARepresentationOfItsOwn) {
  stream::ReadReply reply;
  reply.facts.config.content_type = "text/plain";
  const std::string text = some_text(5000);
  const auto answer_to = [&](std::string_view accepted, std::string_view if_none_match) {
    core::HttpFields fields = accepting(accepted);
    fields.add("If-None-Match", if_none_match);
    return answer_read(parse_read("", fields).value(), reply, {core::Bytes(text)}, std::nullopt);
  };
  const auto plain = answer_to("", "");
  EXPECT_EQ(plain.headers.value_of("ETag"), "\"0:0:0\"");
  EXPECT_EQ(plain.headers.value_of("Content-Encoding"), "");
  EXPECT_EQ(plain.headers.value_of("Vary"), "Accept-Encoding, *");
  const auto gzip = answer_to("gzip", "");
  EXPECT_EQ(gzip.headers.value_of("ETag"), "\"0:0:0-gzip\"");
  EXPECT_EQ(gzip.headers.value_of("Content-Encoding"), "gzip");
  EXPECT_EQ(gunzip(joined(gzip.body)), text);
  EXPECT_EQ(answer_to("zstd", "").headers.value_of("ETag"), "\"0:0:0-zstd\"");
  EXPECT_EQ(answer_to("gzip", "\"0:0:0-gzip\"").status, 304u);
  EXPECT_EQ(answer_to("gzip", "\"0:0:0\"").status, 200u);
  EXPECT_EQ(answer_to("", "\"0:0:0-gzip\"").status, 200u);
}

TEST(CodingTest, LittleAndOtherTypesAreSentAsTheyAre) {
  ReadQuery query;
  query.accepts = http::Coding::zstd;
  EXPECT_EQ(coding_of(query, "text/plain", http::kLeastCoded - 1), http::Coding::identity);
  EXPECT_EQ(coding_of(query, "text/plain", http::kLeastCoded), http::Coding::zstd);
  EXPECT_EQ(coding_of(query, "image/png", 1'000'000), http::Coding::identity);
}

}  // namespace
}  // namespace durable
