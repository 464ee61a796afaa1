#include "streams/engine/storage/object_times.h"

#include <optional>
#include <string>

#include "streams/engine/context.h"
#include "streams/model/object/index.h"

namespace drivers {
namespace {

// A node start adds one writer. Forgetting them costs one small read each.
constexpr std::size_t kMaxWriters = 10'000;

}  // namespace

ports::Task<stream::BatchTimes> ObjectTimes::of(core::ObjectId id) {
  using stream::BatchTimes;
  const std::optional<stream::DataObject> object = context_.data_object(id);
  if (!object) co_return BatchTimes::unchecked;
  if (object->life == context_.life) co_return BatchTimes::checked;
  if (const auto known = by_writer_.find(object->life); known != by_writer_.end()) {
    co_return known->second;
  }
  if (const auto running = reads_.find(id); running != reads_.end()) {
    const std::shared_ptr<HeaderRead> read = running->second;
    co_return co_await read->wait();
  }
  const auto read = std::make_shared<HeaderRead>(context_.ports.executor);
  reads_.emplace(id, read);
  const BatchTimes times = co_await read_header(id, *object);
  reads_.erase(id);
  read->set(times);
  co_return times;
}

ports::Task<stream::BatchTimes> ObjectTimes::read_header(core::ObjectId id,
                                                         stream::DataObject object) {
  using stream::BatchTimes;
  const std::string name = name_of(object);
  const auto head = co_await context_.ports.store.get_range(name, 0, stream::kObjectHeaderSize);
  if (!head) co_return BatchTimes::unchecked;
  const auto is_checked = stream::has_checked_times(object, head->view());
  if (!is_checked) {
    // A segment object has no header. Every release that writes one checks the times.
    const auto index = co_await context_.blocks.index(id);
    co_return index && (*index)->is_segment() ? BatchTimes::checked : BatchTimes::unchecked;
  }
  const BatchTimes times = *is_checked ? BatchTimes::checked : BatchTimes::unchecked;
  if (by_writer_.size() >= kMaxWriters) by_writer_.clear();
  by_writer_.emplace(object.life, times);
  co_return times;
}

}  // namespace drivers
