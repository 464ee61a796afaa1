// What other members send. The input is taken as each kind of message: what is read is what would
// be written, and what the library is given keeps the rules that it relies on.

#include <cstdint>
#include <string_view>

#include "base/core/check.h"
#include "containers/adapters/raft/applied_log.h"
#include "containers/adapters/raft/raft_message.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (const auto message = adapters::decode_raft_message(bytes)) {
    CHECK(adapters::decode_raft_message(adapters::encode_raft_message(*message)) == message);
    if (const auto* append = std::get_if<adapters::AppendEntries>(&*message)) {
      for (const adapters::RaftEntry& entry : append->entries) CHECK(entry.data.size() % 8 == 0);
    }
  }
  if (const auto piece = adapters::decode_snapshot_piece(bytes)) {
    CHECK(piece->position + piece->bytes.size() <= piece->head.size);
  }
  if (const auto batch = adapters::decode_batch(bytes)) {
    CHECK(adapters::decode_batch(adapters::encode_batch(*batch)) == batch);
  }
  adapters::AppliedLog log;
  (void)log.restore(bytes);
  return 0;
}
