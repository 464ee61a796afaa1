#include "streams/engine/storage/object_writer.h"

#include <algorithm>
#include <string>
#include <utility>

#include "streams/engine/audit/store_check.h"
#include "streams/model/rejection_text.h"

namespace drivers {
namespace {

constexpr std::uint64_t kComparedAtOnce = 4u << 20;

}  // namespace

ports::Task<core::Result<core::ObjectId>> ObjectWriter::reserve() {
  CO_TRY_VOID(co_await check_store());
  const stream::Command command =
      stream::ReserveObjects{context_.life, 1, context_.now().provisional_date_ms()};
  context_.reservations->ask();
  const auto outcome = co_await context_.ports.proposer.propose(command);
  const bool is_reserved = outcome && outcome->holds();
  if (is_reserved) context_.reservations->use(core::ObjectId{outcome->value});
  context_.reservations->settle();
  if (!outcome) co_return std::unexpected<core::Error>(outcome.error());
  if (is_reserved) co_return core::ObjectId{outcome->value};
  core::Error error{core::Errc::fenced, std::string("could not reserve an object ID: ") +
                                            stream::rejection_text(outcome->verdict)};
  context_.on_fatal(error);
  co_return std::unexpected<core::Error>(std::move(error));
}

/// The store was away when this node started: is it ours?
ports::Task<core::Result<void>> ObjectWriter::check_store() {
  if (context_.ports.is_store_checked) co_return core::Result<void>{};
  const core::StoreId none;
  auto checked = co_await check_objects(context_.ports.proposer, context_.ports.store, none, false);
  const bool is_another = !checked && checked.error().code != core::Errc::unavailable;
  if (is_another) context_.on_fatal(checked.error());
  context_.ports.is_store_checked = checked.has_value();
  if (!checked) co_return std::unexpected<core::Error>(checked.error());
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> ObjectWriter::store(core::ObjectId object,
                                                    const stream::BuiltObject& built) {
  const std::string name = name_of(this->object(object));
  const std::uint64_t size = built.size;
  std::vector<core::Bytes> parts = built.parts;
  auto put = co_await context_.ports.store.put_if_absent(name, parts);
  if (put) co_return put;
  const core::Errc code = put.error().code;
  if (code != core::Errc::unknown && code != core::Errc::conflict) co_return put;
  auto same = co_await compare(name, std::move(parts), size);
  // Whether it is there is not known: another object, then.
  if (!same && same.error().code != core::Errc::corrupt) co_return put;
  co_return same;
}

/// Whether what the store has under our name is what was sent, byte by byte: that its answer was
/// lost is no proof that it is.
ports::Task<core::Result<void>> ObjectWriter::compare(std::string name,
                                                      std::vector<core::Bytes> parts,
                                                      std::uint64_t size) {
  CO_TRY(const ports::ObjectInfo found, co_await context_.ports.store.head(name));
  bool is_same = found.size == size;
  std::uint64_t position = 0;
  for (const core::Bytes& part : parts) {
    for (std::uint64_t at = 0; is_same && at < part.size(); at += kComparedAtOnce) {
      const core::Bytes sent = part.slice(at, std::min(kComparedAtOnce, part.size() - at));
      CO_TRY(const core::Bytes there,
             co_await context_.ports.store.get_range(name, position + at, sent.size()));
      is_same = there.view() == sent.view();
    }
    position += part.size();
  }
  if (is_same) co_return core::Result<void>{};
  co_return core::fail(core::Errc::corrupt,
                       name +
                           ": the object store already has different content under this name; "
                           "another process is writing to the same location");
}

ports::Task<void> ObjectWriter::abandon(core::ObjectId object) {
  context_.reservations->drop(object);
  const stream::Command command = stream::AbandonObjects{context_.life, {object}};
  (void)co_await context_.ports.proposer.propose(command);
}

}  // namespace drivers
