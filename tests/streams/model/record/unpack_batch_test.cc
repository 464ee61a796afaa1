#include "streams/model/record/unpack_batch.h"

#include <gtest/gtest.h>
#include <lz4frame.h>
#include <snappy.h>
#include <zstd.h>

#include "streams/model/record/gather.h"
#include "tests/streams/model/record/packed_batch.h"

namespace stream {
namespace {
namespace unpack_batch_test {

std::string raw_snappy(const std::string& text) {
  std::string out;
  snappy::Compress(text.data(), text.size(), &out);
  return out;
}

/// As Java's clients do: in blocks.
std::string xerial(const std::string& text) {
  std::string out("\x82SNAPPY\0\0\0\0\x01\0\0\0\x01", 16);
  for (std::size_t at = 0; at < text.size(); at += 32768) {
    const std::string block = raw_snappy(text.substr(at, 32768));
    char size[4];
    core::store_be(size, static_cast<std::int32_t>(block.size()));
    out.append(size, 4);
    out += block;
  }
  return out;
}

std::string lz4(const std::string& text) {
  std::string out(LZ4F_compressFrameBound(text.size(), nullptr), '\0');
  out.resize(LZ4F_compressFrame(out.data(), out.size(), text.data(), text.size(), nullptr));
  return out;
}

std::string zstd(const std::string& text) {
  std::string out(ZSTD_compressBound(text.size()), '\0');
  out.resize(ZSTD_compress(out.data(), out.size(), text.data(), text.size(), 3));
  return out;
}

using Pack = std::string (*)(const std::string&);
struct Codec {
  const char* name;
  int number;
  Pack pack;
};

/// The batch as a producer with that codec would have sent it.
std::string packed(const std::string& batch, const Codec& codec) {
  return with_records(batch, codec.number, codec.pack(batch.substr(kBatchHeaderSize)));
}

std::string batch_of(const std::vector<std::string_view>& values) {
  std::string bytes = frame_batch(values, 77).bytes;
  set_place(bytes, 10, core::Epoch{3});
  return bytes;
}

class UnpackBatchTest : public testing::TestWithParam<Codec> {};

TEST_P(UnpackBatchTest, WhatWasPackedComesBackAsTheBatchThatItWas) {
  const std::string large(300'000, 'x');
  const std::string plain = batch_of({"a", large, "ccc"});
  const std::string sent = packed(plain, GetParam());
  EXPECT_LT(sent.size(), plain.size());
  ASSERT_TRUE(check_batch(sent));
  const auto back = unpack_batch(sent + "what follows it");
  ASSERT_TRUE(back) << back.error().context;
  EXPECT_EQ(*back, plain);
}

TEST_P(UnpackBatchTest, ReadersGetTheValues) {
  const std::string large(100'000, 'y');
  const std::string sent = packed(batch_of({"a", large, "ccc"}), GetParam());
  BatchSlice slice{core::Bytes(sent), 11, 13};
  std::string text;
  ASSERT_TRUE(append_values(slice, Join::raw, text));
  EXPECT_EQ(text, large + "ccc");
  ValueGather gather(Join::raw);
  ASSERT_TRUE(gather.add(slice));
  std::string gathered;
  for (const core::Bytes& part : gather.finish()) gathered += part.view();
  EXPECT_EQ(gathered, text);
}

TEST(PackedInPiecesTest, WhatAClientWroteInSeveralGoesIsOneBatch) {
  const std::vector<std::string_view> values{"a", "b", "c"};
  const std::string plain = frame_batch(values, 77).bytes;
  const std::string records = plain.substr(kBatchHeaderSize);
  for (const Codec& codec : {Codec{"gzip", 1, gzip}, Codec{"zstd", 4, zstd}}) {
    const std::string pieces = codec.pack(records.substr(0, 5)) + codec.pack(records.substr(5));
    const auto back = unpack_batch(with_records(plain, codec.number, pieces));
    ASSERT_TRUE(back) << codec.name << ": " << back.error().context;
    EXPECT_EQ(*back, plain);
  }
}

TEST_P(UnpackBatchTest, DamageIsAnError) {
  const std::string sent = packed(batch_of({"a", std::string(5000, 'z')}), GetParam());
  std::string cut = sent.substr(0, sent.size() - 6);
  core::store_be(cut.data() + 8, static_cast<std::int32_t>(cut.size() - 12));
  EXPECT_FALSE(unpack_batch(cut));
  std::string garbage = sent.substr(0, kBatchHeaderSize) + "no such thing";
  core::store_be(garbage.data() + 8, static_cast<std::int32_t>(garbage.size() - 12));
  EXPECT_FALSE(unpack_batch(garbage));
}

TEST_P(UnpackBatchTest, ALittleThatBecomesTooMuchIsRefused) {
  const std::string_view name = GetParam().name;
  if (name == "snappy" || name == "xerial") GTEST_SKIP() << "it packs no better than 20 to 1";
  std::string batch = batch_of({"a"});
  batch += std::string(kMostUnpacked, '\0');
  EXPECT_EQ(unpack_batch(packed(batch, GetParam())).error().code, core::Errc::limit);
}

TEST(UnpackSnappyTest, ASizeThatItsBytesCannotComeToIsDamage) {
  const Codec lying{"snappy", 2, [](auto) { return std::string("\xff\xff\xff\xff\x07"); }};
  EXPECT_EQ(unpack_batch(packed(batch_of({"a"}), lying)).error().code, core::Errc::corrupt);
}

TEST(UnpackSnappyTest, WhatPacksBestIsNoLie) {
  const std::string zeros(1 << 20, '\0');
  EXPECT_TRUE(unpack_batch(packed(batch_of({zeros}), Codec{"snappy", 2, raw_snappy})));
}

INSTANTIATE_TEST_SUITE_P(, UnpackBatchTest,
                         testing::Values(Codec{"gzip", 1, gzip}, Codec{"snappy", 2, raw_snappy},
                                         Codec{"xerial", 2, xerial}, Codec{"lz4", 3, lz4},
                                         Codec{"zstd", 4, zstd}),
                         [](const auto& param) { return std::string(param.param.name); });

}  // namespace unpack_batch_test
}  // namespace
}  // namespace stream
