// Segments of a WAL in RADOS. The input is parsed as a segment and as a front. It then overwrites
// bytes of a valid segment, whose records must come back unchanged or be reported as corrupt.

#include <cstdint>
#include <string>
#include <vector>

#include "base/core/check.h"
#include "streams/adapters/chain/chain_object.h"
#include "streams/adapters/segments/segment_format.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const adapters::WalOwner owner{{7, 8}, {core::NodeId{1}, core::Epoch{2}}};
  const adapters::SegmentStart start{.number = 3, .sequence = 5};
  const core::Bytes input(std::string(data, data + size));
  const auto front = adapters::decode_segment_front(owner, input.view());
  CHECK(!front || adapters::encode_segment_front(*front) == input.view());
  (void)adapters::parse_segment(owner, start, input);

  const std::vector<std::string> payloads{"first", "", "the third record"};
  std::string segment;
  for (std::size_t i = 0; i < payloads.size(); ++i) {
    segment += adapters::encode_segment_record(chain_name(owner, start.number), start.sequence + i,
                                               {core::Bytes(payloads[i])});
    segment += payloads[i];
  }
  for (std::size_t i = 0; i + 2 <= size; i += 2) {
    segment[data[i] % segment.size()] = static_cast<char>(data[i + 1]);
  }
  const auto records = adapters::parse_segment(owner, start, core::Bytes(segment));
  CHECK(records ? records->size() == payloads.size() : records.error().code == core::Errc::corrupt);
  for (std::size_t i = 0; records && i < records->size(); ++i) {
    CHECK(!(*records)[i].damage.empty() || (*records)[i].payload.view() == payloads[i]);
  }
  return 0;
}
