#include "streams/model/record/plain_batch.h"

#include "streams/model/record/unpack_batch.h"

namespace stream {

core::Result<PlainBatch> PlainBatch::open(std::string_view bytes) {
  PlainBatch batch;
  TRY(batch.header_, peek_batch(bytes));
  batch.given_ = bytes.substr(0, batch.header_.size);
  if (!batch.header_.is_compressed) return batch;
  TRY(batch.unpacked_, unpack_batch(batch.given_));
  TRY(batch.header_, peek_batch(batch.unpacked_));
  return batch;
}

}  // namespace stream
