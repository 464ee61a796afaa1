// Snapshots of the stream service. Whatever the bytes are, decoding ends; what is accepted is a
// whole state, encodes to the same state, and can be worked on.
//
// The input is the body of a snapshot, without its head.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/check.h"
#include "base/log/sealed.h"
#include "streams/model/state/apply.h"
#include "streams/model/state/check_view.h"
#include "streams/model/state/snapshot.h"
#include "tests/streams/support/founding.h"

namespace {

std::vector<std::string> snapshot_of(const stream::View& view) {
  stream::SnapshotWriter writer(std::make_shared<const stream::View>(view), 200);
  while (!writer.step(3)) {
  }
  return std::move(writer).finish();
}

/// Trims and deletes everything: what a state refers to must be there.
void take_apart(stream::View view) {
  (void)stream::apply(view, tests::founding());
  view.nodes.cluster.format_level = cluster::kNewestFormat;
  const auto registered = stream::apply(
      view, cluster::RegisterNode{.node = core::NodeId{1}, .address = "", .token = 0});
  const core::Life life{.node = core::NodeId{1}, .epoch = core::Epoch{registered.value}};
  std::vector<std::pair<core::StreamId, core::Offset>> streams;
  for (const auto& [id, row] : view.streams) streams.emplace_back(id, row.end);
  for (const auto& [id, end] : streams) {
    (void)stream::apply(view, stream::TrimStream{.life = life, .stream = id, .start = end / 2});
    CHECK(stream::broken_invariant(view).empty());
  }
  for (const auto& [id, end] : streams) {
    (void)stream::apply(view, stream::DeleteStream{.life = life, .stream = id});
    CHECK(stream::broken_invariant(view).empty());
  }
  CHECK(view.streams.empty() && view.names.empty() && view.inheritances.empty());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string_view rest(reinterpret_cast<const char*>(data), size);
  (void)stream::decode_snapshot({std::string(rest)});
  // Parts behind their lengths, two bytes each.
  std::vector<std::string> parts;
  while (rest.size() > 2) {
    const std::size_t length = static_cast<unsigned char>(rest[0]) +
                               std::size_t{static_cast<unsigned char>(rest[1])} * 256;
    parts.push_back(cmdlog::seal(stream::kSnapshotVersion, rest.substr(2, length)));
    rest.remove_prefix(std::min(rest.size(), 2 + length));
  }
  const auto view = stream::decode_snapshot(parts);
  if (!view) {
    CHECK(!view.error().context.empty());
    return 0;
  }
  const auto again = stream::decode_snapshot(snapshot_of(*view));
  CHECK(again && *again == *view);
  take_apart(*view);
  return 0;
}
