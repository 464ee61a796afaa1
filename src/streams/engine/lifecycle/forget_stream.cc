#include "streams/engine/lifecycle/forget_stream.h"

#include <utility>

namespace drivers {
namespace {

void tell_gone(ActiveStream& stream) {
  if (!stream.listeners) return;
  auto update = std::make_shared<stream::TailUpdate>();
  update->tail = stream.durable;
  update->gone = true;
  const auto listeners = std::exchange(stream.listeners, nullptr);
  for (const std::weak_ptr<TailListener>& one : *listeners) {
    if (const std::shared_ptr<TailListener> listener = one.lock()) listener->on_tail(update);
  }
}

}  // namespace

void forget_stream(EngineContext& context, const stream::View& before, core::StreamId id) {
  const stream::ViewPtr now = context.view();
  for (;;) {
    const stream::StreamRow* was = before.find(id);
    const stream::StreamRow* row = now->find(id);
    if (was == nullptr || (row != nullptr && !row->deleted)) return;
    if (ActiveStream* stream = context.active.find(id)) tell_gone(*stream);
    context.expiry.forget(id);
    if (row != nullptr) return;  // Soft-deleted: its data stays for its forks.
    context.active.erase(id);
    context.upload_wanted.notify_all();  // What the logs had of it is not needed any more.
    if (!was->fork) return;
    id = was->fork->parent;
  }
}

}  // namespace drivers
