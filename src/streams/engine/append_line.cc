#include "streams/engine/append_line.h"

#include <iterator>

namespace drivers {

AppendLine::Place::Place(AppendLine& line, const std::string& stream)
    : queues_(line.queues_), queue_(line.queues_->of_stream.try_emplace(stream).first) {
  queue_->second.emplace_back(line.queues_->executor);
  here_ = std::prev(queue_->second.end());
}

ports::Task<void> AppendLine::Place::turn() {
  while (here_ != queue_->second.begin()) co_await here_->wait();
}

void AppendLine::Place::leave() {
  const std::shared_ptr<Queues> queues = queues_.lock();
  if (!queues) return;
  queues_.reset();
  const bool was_first = here_ == queue_->second.begin();
  queue_->second.erase(here_);
  if (queue_->second.empty()) {
    queues->of_stream.erase(queue_);
  } else if (was_first) {
    queue_->second.front().notify_all();
  }
}

}  // namespace drivers
