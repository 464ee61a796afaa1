#include "streams/adapters/store_probe.h"

#include <fmt/format.h>

#include <array>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ports/side_by_side.h"

namespace adapters {
namespace {

using core::Errc;
using core::fail;
using Outcome = core::Result<void>;

constexpr std::array<std::string_view, 2> kContents{"first", "second"};
constexpr std::uint64_t kMore = 100;  // Than any of these.

ports::Task<Outcome> put_probe(ports::ObjectStore& store, std::string name,
                               std::string_view content) {
  std::vector<core::Bytes> parts;
  parts.emplace_back(std::string(content));
  co_return co_await store.put_if_absent(std::move(name), std::move(parts));
}

bool is_clear(const Outcome& outcome) {
  return outcome || outcome.error().code == Errc::conflict;
}

bool is_passing(const core::Error& error) {
  return error.code == Errc::unavailable || error.code == Errc::unknown;
}

std::unexpected<core::Error> unfit(std::string_view name, std::string_view what) {
  return fail(Errc::invalid, fmt::format("the object store {}", what),
              fmt::format("use another store, because this one cannot safely store data objects or "
                          "write-ahead logs (test object: {})",
                          name));
}

/// Which of the two contents won; the error is passing if there is no telling.
ports::Task<core::Result<std::size_t>> race(ports::ObjectStore& store, std::string name) {
  const auto one = [&store, name](std::size_t i) { return put_probe(store, name, kContents[i]); };
  const std::vector<Outcome> raced =
      co_await ports::side_by_side<Outcome>(kContents.size(), kContents.size(), one);
  for (const Outcome& outcome : raced) {
    if (!is_clear(outcome)) co_return std::unexpected<core::Error>(outcome.error());
  }
  if (raced[0] && raced[1]) {
    co_return unfit(name, "accepted two concurrent conditional writes of the same object");
  }
  if (!raced[0] && !raced[1]) {
    co_return unfit(name, "rejected both of two concurrent conditional writes of a new object");
  }
  co_return raced[0] ? std::size_t{0} : std::size_t{1};
}

ports::Task<Outcome> check_once(ports::ObjectStore& store, std::string name) {
  CO_TRY(const std::size_t winner, co_await race(store, name));
  const Outcome again = co_await put_probe(store, name, kContents[1 - winner]);
  if (again)
    co_return unfit(name,
                    "overwrote an existing object despite a conditional write (If-None-Match)");
  if (again.error().code != Errc::conflict) co_return again;
  const auto there = co_await store.get_range(name, 0, kMore);
  if (!there && is_passing(there.error())) co_return std::unexpected<core::Error>(there.error());
  if (!there || there->view() != kContents[winner]) {
    co_return unfit(name, "did not return an object that was just written");
  }
  CO_TRY(const auto listed, co_await store.list(name));
  if (listed.size() != 1) co_return unfit(name, "did not list an object that was just written");
  co_return Outcome();
}

}  // namespace

ports::Task<Outcome> probe_store(ports::ObjectStore& store, ports::Timers& timers,
                                 core::Random& random, core::BackoffOptions patience,
                                 std::string folder) {
  core::Backoff backoff(patience, timers.now());
  for (;;) {
    const std::string name = fmt::format("{}{:016x}", folder, random.next());
    const Outcome checked = co_await check_once(store, name);
    (void)co_await store.remove(name);
    if (checked || !is_passing(checked.error()) || backoff.has_given_up(timers.now()))
      co_return checked;
    co_await timers.sleep_until(timers.now() + backoff.next(random));
  }
}

}  // namespace adapters
