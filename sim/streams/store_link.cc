#include "sim/streams/store_link.h"

#include <utility>

namespace sim {

using core::Errc;

namespace {

// How often a request that hangs looks whether it still does.
constexpr core::Time kLookAgain = std::chrono::milliseconds(20);

}  // namespace

template <class T>
core::Result<T> StoreLink::counted(core::Result<T> result) {
  if (result) return result;
  const Errc code = result.error().code;
  if (code != Errc::not_found && code != Errc::conflict) failures_ += 1;
  return result;
}

ports::Task<core::Result<void>> StoreLink::reach(std::string name) {
  co_await world_.pass(faults_.delay);
  while (faults_.is_hung && !faults_.is_cut) co_await world_.pass(kLookAgain);
  const std::string& hidden = faults_.out_of_reach;
  const bool is_hidden = !hidden.empty() && name.find(hidden) != std::string::npos;
  if (faults_.is_cut || is_hidden) {
    failures_ += 1;
    co_return core::fail(Errc::unavailable, "the link to the store is cut");
  }
  co_return core::Result<void>();
}

ports::Task<core::Result<void>> StoreLink::come_back(Errc lost) {
  co_await world_.pass(faults_.delay);
  if (!faults_.is_cut) co_return core::Result<void>();
  failures_ += 1;
  co_return core::fail(lost, "the link to the store was cut");
}

ports::Task<core::Result<void>> StoreLink::put_if_absent(std::string name,
                                                         std::vector<core::Bytes> parts) {
  requests_.puts += 1;
  requests_.put_bytes += core::total_size(parts);
  CO_TRY_VOID(co_await reach(name));
  const auto done = co_await store_.put_if_absent(std::move(name), std::move(parts));
  CO_TRY_VOID(co_await come_back(Errc::unknown));
  co_return counted(done);
}

ports::Task<core::Result<core::Bytes>> StoreLink::get_range(std::string name,
                                                            std::uint64_t position,
                                                            std::uint64_t length) {
  requests_.gets += 1;
  CO_TRY_VOID(co_await reach(name));
  auto read = co_await store_.get_range(std::move(name), position, length);
  CO_TRY_VOID(co_await come_back(Errc::unavailable));
  co_return counted(std::move(read));
}

ports::Task<core::Result<ports::ObjectInfo>> StoreLink::head(std::string name) {
  CO_TRY_VOID(co_await reach(name));
  auto found = co_await store_.head(std::move(name));
  requests_.gets += found ? 1 : 2;  // A second request checks that the bucket exists.
  CO_TRY_VOID(co_await come_back(Errc::unavailable));
  co_return counted(std::move(found));
}

ports::Task<core::Result<std::vector<ports::ObjectInfo>>> StoreLink::list(std::string prefix) {
  requests_.lists += 1;
  CO_TRY_VOID(co_await reach(prefix));
  auto found = co_await store_.list(std::move(prefix));
  CO_TRY_VOID(co_await come_back(Errc::unavailable));
  co_return counted(std::move(found));
}

ports::Task<core::Result<void>> StoreLink::remove(std::string name) {
  requests_.deletes += 1;
  return remove_one(name);
}

ports::Task<core::Result<void>> StoreLink::remove_all(std::vector<std::string> names) {
  requests_.deletes += 1;
  for (const std::string& name : names) CO_TRY_VOID(co_await remove_one(name));
  co_return core::Result<void>();
}

ports::Task<core::Result<void>> StoreLink::change(std::string name, Request request) {
  CO_TRY_VOID(co_await reach(name));
  const auto done = co_await request();
  CO_TRY_VOID(co_await come_back(Errc::unknown));
  co_return counted(done);
}

ports::Task<core::Result<void>> StoreLink::remove_one(const std::string& name) {
  return change(name, [this, name] { return store_.remove(name); });
}

ports::Task<core::Result<void>> StoreLink::write(ports::SegmentWrite write) {
  return change(write.name, [this, write] { return store_.write(write); });
}

ports::Task<core::Result<void>> StoreLink::seal(std::string name, bool discards) {
  return change(name, [this, name, discards] { return store_.seal(name, discards); });
}

}  // namespace sim
