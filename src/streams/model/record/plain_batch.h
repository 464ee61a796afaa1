#pragma once

#include <string>
#include <string_view>

#include "base/core/result.h"
#include "streams/model/record/record_batch.h"
#include "streams/model/record/record_reader.h"

namespace stream {

/// A batch whose records can be read, however its producer packed them.
class PlainBatch {
 public:
  /// The batch that `bytes`, which must outlive this, begins with. Its checksum is not looked at.
  ///
  /// corrupt: this is no batch, or it cannot be unpacked. limit: unpacked it is too large.
  static core::Result<PlainBatch> open(std::string_view bytes);

  /// The whole batch, not compressed.
  std::string_view bytes() const { return unpacked_.empty() ? given_ : unpacked_; }
  const BatchHeader& header() const { return header_; }  // Of bytes().
  RecordReader records() const { return RecordReader(header_, bytes()); }

 private:
  std::string_view given_;
  std::string unpacked_;  // Empty: it was not compressed.
  BatchHeader header_;
};

}  // namespace stream
