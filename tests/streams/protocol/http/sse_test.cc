#include "streams/protocol/http/sse.h"

#include <gtest/gtest.h>

#include "base/core/encoding/base64.h"
#include "streams/model/record/marker.h"
#include "streams/model/record/record_batch.h"
#include "streams/protocol/http/body.h"

namespace durable {
namespace {

std::vector<stream::BatchSlice> slices_of(std::string_view type, std::string_view body) {
  BodyFramer framer;
  auto batch = framer.frame(type, body, 0).value();
  return {{core::Bytes(std::move(batch.bytes)), 0, batch.records}};
}

const std::string kId1 = "id:0000000000000001_1000000000000000\n";
const std::string kId2 = "id:0000000000000002_1000000000000000\n";
const std::string kId5 = "id:0000000000000005_1000000000000000\n";

/// Without its id, which is kId1 of one record.
std::string event(std::string_view type, std::string_view body) {
  const std::string whole = data_event(type, slices_of(type, body)).value();
  return whole.substr(whole.find('\n') + 1);
}

TEST(SseTest, AnEventsIdIsTheOffsetAfterIt) {
  EXPECT_EQ(data_event("text/plain", slices_of("text/plain", "x")).value(),
            kId1 + "event: data\ndata:x\n\n");
  EXPECT_EQ(data_event("application/json", slices_of("application/json", "[1,2]")).value(),
            kId2 + "event: data\ndata:[1,2]\n\n");
}

TEST(SseTest, ATextIsSplitAtEveryKindOfLineEnd) {
  EXPECT_EQ(event("text/plain", "line1"), "event: data\ndata:line1\n\n");
  EXPECT_EQ(event("text/plain", "a\nb\r\nc\rd"), "event: data\ndata:a\ndata:b\ndata:c\ndata:d\n\n");
  EXPECT_EQ(event("text/plain", " a\n  b\n\tc"), "event: data\ndata:  a\ndata:   b\ndata:\tc\n\n")
      << "clients drop one space";
  EXPECT_EQ(event("text/plain", "a\n"), "event: data\ndata:a\ndata:\n\n");
}

TEST(SseTest, NothingInAPayloadBeginsAnEvent) {
  EXPECT_EQ(event("text/plain", "x\n\nevent: control\ndata: {}\r\r"),
            "event: data\ndata:x\ndata:\ndata:event: control\ndata:data: {}\ndata:\ndata:\n\n");
}

TEST(SseTest, JsonIsAnArrayOfTheMessages) {
  EXPECT_EQ(event("application/json", "[1, {\"a\":2}]"), "event: data\ndata:[1,{\"a\":2}]\n\n");
  auto two = slices_of("application/json", "1");
  two.push_back(slices_of("application/json", "2").at(0));
  EXPECT_EQ(data_event("application/json", two), kId1 + "event: data\ndata:[1,2]\n\n");
}

/// As the marker of a transaction is.
stream::BatchSlice without_values(core::Offset base) {
  std::string marker = stream::frame_marker({7, 0, true}, 1).bytes;
  stream::set_place(marker, base, core::Epoch{1});
  return {core::Bytes(std::move(marker)), base, base + 1};
}

TEST(SseTest, RecordsWithoutAValueLeaveNoCommaInJson) {
  std::vector<stream::BatchSlice> slices = slices_of("application/json", "[1]");
  slices.push_back(without_values(1));
  EXPECT_NE(data_event("application/json", slices)->find("data:[1]\n"), std::string::npos);
  BodyPieces pieces("application/json");
  std::string body;
  for (const auto& some :
       {slices, std::vector{without_values(2)}, slices_of("application/json", "[2]")}) {
    const std::vector<core::Bytes> parts = pieces.next(some, false).value();
    for (const core::Bytes& part : parts) body += part.view();
  }
  EXPECT_EQ(body, "[1,2");
}

TEST(SseTest, OtherTypesAreSentInBase64) {
  EXPECT_EQ(event("application/octet-stream", "\r\n"), "event: data\ndata:DQo=\n\n");
  EXPECT_EQ(begin_sse("image/png", false).headers.value_of("stream-sse-data-encoding"), "base64");
  EXPECT_EQ(begin_sse("Text/Html; charset=x", false).headers.value_of("stream-sse-data-encoding"),
            "");
  EXPECT_EQ(begin_sse("application/json", false).headers.value_of("stream-sse-data-encoding"), "");
  EXPECT_EQ(begin_sse("application/json", false).headers.value_of("Content-Type"),
            "text/event-stream");
}

TEST(SseTest, AControlEventSaysWhereTheReaderStands) {
  EXPECT_EQ(control_event({5, 77, true, false}),
            kId5 +
                "event: control\ndata:{\"streamNextOffset\":\"0000000000000005_1000000000000000\","
                "\"streamCursor\":\"77\",\"upToDate\":true}\n\n");
  EXPECT_EQ(control_event({5, 77, true, true}),
            kId5 +
                "event: control\ndata:{\"streamNextOffset\":\"0000000000000005_1000000000000000\","
                "\"upToDate\":true,\"streamClosed\":true}\n\n");
}

TEST(SseTest, DamagedRecordsAreAnError) {
  EXPECT_FALSE(data_event("text/plain", {{core::Bytes(std::string("no batch")), 0, 1}}));
}

TEST(Base64Test, TheVectorsOfTheRfc) {
  const std::pair<std::string, std::string> all[] = {{"", ""},
                                                     {"f", "Zg=="},
                                                     {"fo", "Zm8="},
                                                     {"foo", "Zm9v"},
                                                     {"foob", "Zm9vYg=="},
                                                     {"fooba", "Zm9vYmE="},
                                                     {"foobar", "Zm9vYmFy"},
                                                     {"\xff\xfe\xfd", "//79"}};
  for (const auto& [plain, coded] : all) {
    std::string out;
    core::append_base64(plain, out);
    EXPECT_EQ(out, coded);
  }
}

TEST(BodyTest, AReadJoinsWhatWasAppended) {
  const auto joined = join_body("application/json", slices_of("application/json", "[1,2]")).value();
  std::string text;
  for (const auto& part : joined) text += part.view();
  EXPECT_EQ(text, "[1,2]");
  EXPECT_EQ(join_body("application/json", {}).value().at(0).view(), "[]");
  EXPECT_TRUE(join_body("text/plain", {}).value().empty());
}

}  // namespace
}  // namespace durable
