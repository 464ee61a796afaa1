// A whole chain, of which the input removes, changes, shortens and moves objects. Whatever is left,
// a takeover ends; it says that it is corrupt and leaves all as it was, or what it gives back is
// the chain as it was written, and holds all that any object which is left knows to have been
// durable.

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/core/check.h"
#include "base/ports/timers.h"
#include "streams/adapters/chain/chain_object.h"
#include "streams/adapters/chain/chain_store.h"
#include "streams/ports/object_store.h"

namespace {

namespace asio = ports::asio;
using core::Bytes;
using core::Errc;
using core::fail;
using core::Result;
using Objects = std::map<std::string, std::string>;

const ports::WalOrigin kOrigin{{7, 8}, {core::NodeId{1}, core::Epoch{2}}, core::Index{3}, 4};
const adapters::WalOwner kOwner{kOrigin.cluster, kOrigin.life};

class MapStore final : public ports::ObjectStore {
 public:
  explicit MapStore(Objects objects) : objects(std::move(objects)) {}

  ports::Task<Result<void>> put_if_absent(std::string name, std::vector<Bytes> parts) override {
    std::string content;
    for (const Bytes& part : parts) content += part.view();
    const bool is_new = objects.emplace(std::move(name), std::move(content)).second;
    if (!is_new) co_return fail(Errc::conflict, "it exists");
    co_return Result<void>();
  }
  ports::Task<Result<Bytes>> get_range(std::string name, std::uint64_t position,
                                       std::uint64_t length) override {
    const auto at = objects.find(name);
    if (at == objects.end()) co_return fail(Errc::not_found, "there is no " + name);
    const std::string_view all = at->second;
    const std::string part(all.substr(std::min<std::uint64_t>(position, all.size()), length));
    co_return Bytes(part);
  }
  ports::Task<Result<ports::ObjectInfo>> head(std::string name) override {
    const auto at = objects.find(name);
    if (at == objects.end()) co_return fail(Errc::not_found, "there is no " + name);
    co_return ports::ObjectInfo{name, at->second.size()};
  }
  ports::Task<Result<std::vector<ports::ObjectInfo>>> list(std::string prefix) override {
    std::vector<ports::ObjectInfo> found;
    for (const auto& [name, content] : objects) {
      if (name.starts_with(prefix)) found.push_back({name, content.size()});
    }
    co_return found;
  }
  ports::Task<Result<void>> remove(std::string name) override {
    objects.erase(name);
    co_return Result<void>();
  }

  Objects objects;
};

/// Nobody waits: time is what was slept.
class NoTimers final : public ports::Timers {
 public:
  core::Time now() const override { return now_; }
  core::WallMs wall_now() const override { return {}; }
  ports::Task<void> sleep_until(core::Time wake_at) override {
    now_ = std::max(now_, wake_at);
    co_return;
  }

 private:
  core::Time now_{0};
};

/// A store with chains in it, and somebody who asks.
struct Place {
  explicit Place(Objects objects) : store(std::move(objects)) {
    CHECK(run(chains.claim(kOrigin.cluster, core::StoreId{1, 2}, true)));
  }
  template <class T>
  T run(ports::Task<T> task) {
    std::optional<T> result;
    asio::co_spawn(io, std::move(task), [&result](std::exception_ptr error, T value) {
      CHECK(!error);
      result = std::move(value);
    });
    io.restart();
    io.run();
    CHECK(result);
    return std::move(*result);
  }

  asio::io_context io{1};
  MapStore store;
  NoTimers timers;
  adapters::ChainStore chains{store, timers, core::Random(1)};
};

std::string payload_of(std::uint64_t sequence) {
  return std::string(1 + sequence * 37 % 90, static_cast<char>('a' + sequence));
}

/// 14 records, of which 4 were trimmed; not sealed, or sealed.
Objects sound_chain(bool is_sealed) {
  Place place({});
  const auto wal = std::move(*place.run(place.chains.create(kOrigin)));
  for (std::uint64_t sequence = 0; sequence < 14; ++sequence) {
    CHECK(place.run(wal->append({Bytes(payload_of(sequence))})));
    if (sequence == 5) CHECK(place.run(wal->trim(4)));
  }
  CHECK(place.run(wal->trim(4)));
  if (is_sealed) CHECK(place.run(place.chains.take_over(kOrigin.life)));
  return place.store.objects;
}

/// What objects whose header can be read say, if it is the header of their place.
struct Known {
  std::uint64_t first = 0;
  std::uint64_t confirmed = 0;
};
Known known_of(const Objects& objects) {
  Known known;
  for (const auto& [name, content] : objects) {
    const std::string_view bytes = content;
    auto header = adapters::decode_chain_header(bytes);
    if (!header && bytes.size() >= 2 * adapters::kChainHeader) {
      header = adapters::decode_chain_header(bytes.substr(bytes.size() - adapters::kChainHeader));
    }
    if (!header || name != adapters::chain_name(kOwner, header->number)) continue;
    known.first = std::max(known.first, header->first);
    known.confirmed = std::max(known.confirmed, header->confirmed);
  }
  return known;
}

void spoil(Objects& objects, const std::uint8_t* op) {
  if (objects.empty()) return;
  const auto at = std::next(objects.begin(), op[1] % static_cast<int>(objects.size()));
  if (at->first.starts_with("clusters/")) return;
  std::string& content = at->second;
  switch (op[0] % 5) {
    case 0: objects.erase(at); return;
    case 1:
      if (!content.empty()) content[op[2] % content.size()] ^= static_cast<char>(op[3] | 1);
      return;
    case 2: content.resize(std::min<std::size_t>(content.size(), op[2])); return;
    case 3: {  // Put in another object's place, or where there was none.
      std::string moved = content;
      objects.insert_or_assign(adapters::chain_name(kOwner, op[2] % 40), std::move(moved));
      return;
    }
    case 4: content.assign(op[2], static_cast<char>(op[3])); return;
  }
}

void check(const Objects& left) {
  Place place(left);
  const Objects before = place.store.objects;
  const auto taken = place.run(place.chains.take_over(kOrigin.life));
  if (!taken) {
    CHECK(!taken.error().context.empty());
    const bool is_damage = taken.error().code == Errc::corrupt;
    CHECK(!is_damage || place.store.objects == before);
    CHECK(place.run(place.chains.take_over(kOrigin.life)).error() == taken.error());
    return;
  }
  const auto records = place.run(place.chains.replay(kOrigin.life, 0, 1 << 20));
  CHECK(records);
  const Known known = known_of(before);
  std::uint64_t next = known.first;  // Nothing failed, so numbers are sequences.
  for (const ports::WalRecord& record : *records) {
    CHECK(record.sequence == next++);
    CHECK(!record.damage.empty() || record.payload.view() == payload_of(record.sequence));
  }
  CHECK(next >= known.confirmed);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const Objects open = sound_chain(false);
  static const Objects sealed = sound_chain(true);
  if (size == 0) return 0;
  Objects objects = (data[0] & 1) != 0 ? sealed : open;
  for (std::size_t i = 1; i + 4 <= size; i += 4) spoil(objects, data + i);
  check(objects);
  return 0;
}
