#include "streams/engine/read/size_search.h"

#include <ranges>
#include <utility>
#include <vector>

#include "streams/engine/context.h"

namespace drivers {

ports::Task<core::Result<core::Offset>> find_cut_offset(const LocalNode& local,
                                                        stream::ExtentCut cut) {
  BlockReader& reader = local.context().blocks;
  CO_TRY(const auto index, co_await reader.index(cut.extent.object));
  const stream::ObjectStream* part = index->find(cut.stream);
  if (part == nullptr) co_return reader.no_block(cut.extent.object, cut.stream, cut.extent.base);
  std::uint64_t missing = cut.keep_bytes;
  for (const stream::BlockInfo& block : index->blocks(*part) | std::views::reverse) {
    if (block.base >= cut.extent.end) continue;
    if (block.length < missing) {
      missing -= block.length;
      continue;
    }
    std::vector<ObjectBlock> wanted(1, {cut.extent.object, {cut.stream, block}});
    CO_TRY(const auto contents, co_await reader.read_uncached(std::move(wanted)));
    co_return stream::start_of_newest(contents.front().view(), missing);
  }
  co_return cut.extent.base;
}

}  // namespace drivers
