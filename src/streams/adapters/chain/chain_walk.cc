#include "streams/adapters/chain/chain_walk.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "base/ports/side_by_side.h"

namespace adapters {

using core::Errc;
using core::fail;

namespace {

// Records behind the chain's end are few: what was in flight, and void numbers.
constexpr std::size_t kNewest = kMaxChainDepth;
constexpr std::size_t kReadAhead = 4096;  // All of them wait for the slowest.
constexpr std::size_t kSideBySide = 64;  // A distant store answers each after tens of milliseconds.
constexpr int kTries = 4;  // One read in many fails now and then; a store that is down fails all.

}  // namespace

ports::Task<core::Result<Chain>> ChainWalk::follow() {
  Chain chain;
  newest_.reset();
  std::erase_if(headers_, [](const auto& read) { return !read.second; });
  CO_TRY_VOID(co_await list(chain));
  if (chain.is_removed) {
    chain.trimmed = std::numeric_limits<std::uint64_t>::max();
    co_return chain;
  }
  CO_TRY_VOID(co_await read_origin(chain));
  if (sizes_.empty()) co_return chain;
  CO_TRY_VOID(co_await look_at_newest(chain));
  chain.next_number = chain.first;
  chain.trimmed = max_sequence_at(chain.first);
  for (bool is_first = true; !chain.is_sealed; is_first = false) {
    if (!sizes_.contains(chain.next_number)) {
      CO_TRY_VOID(check_missing(chain));
      co_return chain;
    }
    CO_TRY(const ChainHeader header, co_await header_of(chain.next_number));
    CO_TRY_VOID(add(chain, header, is_first));
  }
  chain.objects = objects_;
  co_return chain;
}

ports::Task<core::Result<void>> ChainWalk::list(Chain& chain) {
  const std::string folder = chain_folder(owner_);
  CO_TRY(const auto objects, co_await store_.list(folder));
  sizes_.clear();
  for (const ports::ObjectInfo& object : objects) {
    const std::string_view name = std::string_view(object.name).substr(folder.size());
    if (const auto number = chain_number(name)) sizes_[*number] = object.size;
    if (name == "removed") chain.is_removed = chain.is_sealed = true;
  }
  co_return core::Result<void>();
}

ports::Task<core::Result<void>> ChainWalk::read_origin(Chain& chain) {
  const std::string name = chain_origin_name(owner_);
  const auto bytes = co_await read_part(name, 0, kChainHeader);
  if (!bytes && bytes.error().code == Errc::not_found && !sizes_.empty()) {
    co_return fail(
        Errc::corrupt,
        fmt::format(
            "WAL object {} is missing although {} exists; restore the missing object from a backup",
            name, chain_name(owner_, sizes_.begin()->first)));
  }
  if (!bytes) co_return std::unexpected<core::Error>(bytes.error());
  CO_TRY(chain.origin, check_chain_origin(owner_, bytes->view()));
  co_return core::Result<void>();
}

/// What the newest objects know of the chain: where it begins, and how far it is durable. Seals are
/// not among those counted: however many there are, they must not keep the records behind them from
/// being heard.
ports::Task<core::Result<void>> ChainWalk::look_at_newest(Chain& chain) {
  // In one round, instead of one request after another.
  const auto count = static_cast<std::ptrdiff_t>(std::min(sizes_.size(), kNewest));
  co_await read_ahead(std::prev(sizes_.end(), count)->first);
  Newest newest;
  std::size_t looked = 0;
  bool found_one = false;
  core::Error error;
  for (auto at = sizes_.rbegin(); at != sizes_.rend() && looked < kNewest; ++at) {
    const Header header = co_await header_of(at->first);
    if (!header) {
      if (header.error().code != Errc::corrupt)
        co_return std::unexpected<core::Error>(header.error());
      error = header.error();
      looked += 1;
      continue;
    }
    found_one = true;
    newest.first = std::max(newest.first, header->first);
    newest.confirmed = std::max(newest.confirmed, header->confirmed);
    if (header->kind == ChainKind::seal) {
      newest.beyond_seals = std::max(newest.beyond_seals, at->first + 1);
    } else {
      newest.record = std::max(newest.record, at->first);
      looked += 1;
    }
  }
  if (!found_one) co_return std::unexpected<core::Error>(error);
  chain.first = newest.first;
  newest_ = newest;
  co_return core::Result<void>();
}

ports::Task<ChainWalk::Header> ChainWalk::header_of(std::uint64_t number) {
  if (!headers_.contains(number)) co_await read_ahead(number);
  co_return headers_.at(number);
}

ports::Task<void> ChainWalk::read_ahead(std::uint64_t from) {
  std::vector<std::uint64_t> numbers;
  for (auto at = sizes_.lower_bound(from); at != sizes_.end() && numbers.size() < kReadAhead;
       ++at) {
    if (!headers_.contains(at->first)) numbers.push_back(at->first);
  }
  const auto one = [self = shared_from_this(), numbers](std::size_t i) {
    return self->read_header(numbers[i]);
  };
  std::vector<Header> read = co_await ports::side_by_side<Header>(numbers.size(), kSideBySide, one);
  for (std::size_t i = 0; i < numbers.size(); ++i) {
    headers_.insert_or_assign(numbers[i], std::move(read[i]));
  }
}

ports::Task<core::Result<core::Bytes>> ChainWalk::read_part(std::string name,
                                                            std::uint64_t position,
                                                            std::uint64_t length) {
  for (int tries_left = kTries - 1;; --tries_left) {
    auto part = co_await store_.get_range(name, position, length);
    if (part || part.error().code != Errc::unavailable || tries_left == 0) co_return part;
  }
}

ports::Task<ChainWalk::Header> ChainWalk::read_header(std::uint64_t number) {
  const std::string name = chain_name(owner_, number);
  const std::uint64_t size = sizes_.at(number);
  if (size >= 2 * kChainHeader && size <= room_) co_return co_await read_whole(number);
  CO_TRY(const core::Bytes front, co_await read_part(name, 0, kChainHeader));
  core::Bytes back;
  if (!decode_chain_header(front.view()) && size >= 2 * kChainHeader) {
    CO_TRY(back, co_await read_part(name, size - kChainHeader, kChainHeader));
  }
  co_return check_header(number, front.view(), back.view());
}

/// One request, whose answer spares a replay its own.
ports::Task<ChainWalk::Header> ChainWalk::read_whole(std::uint64_t number) {
  const std::uint64_t size = sizes_.at(number);
  room_ -= size;
  const auto object = co_await read_part(chain_name(owner_, number), 0, size);
  Header header =
      object ? check_header(number, object->view().substr(0, kChainHeader),
                            object->size() < size ? std::string_view()
                                                  : object->view().substr(size - kChainHeader))
             : Header(std::unexpected<core::Error>(object.error()));
  const bool is_kept = header && header->kind == ChainKind::record;
  if (is_kept) {
    objects_.insert_or_assign(number, *object);
  } else {
    room_ += size;
  }
  co_return header;
}

/// The header by either of its copies; `back` is empty if it was not needed or cannot be.
core::Result<ChainHeader> ChainWalk::check_header(std::uint64_t number, std::string_view front,
                                                  std::string_view back) const {
  const std::string name = chain_name(owner_, number);
  auto header = decode_chain_header(front);
  if (!header) {
    header = decode_chain_header(back);
    const std::uint16_t other = back.empty() ? std::uint16_t{0} : other_chain_version(front);
    if (!header && other != 0) {
      return fail(Errc::invalid, fmt::format("WAL object {} has format version {}, but this build "
                                             "reads version {}; run the release that wrote it",
                                             name, other, kChainVersion));
    }
  }
  if (!header) {
    const std::uint64_t size = sizes_.contains(number) ? sizes_.at(number) : 0;
    return fail(
        Errc::corrupt,
        fmt::format("WAL object {}: both copies of the header (at positions 0 and {}) are corrupt",
                    name, size < kChainHeader ? 0 : size - kChainHeader));
  }
  if (header->owner != owner_ || header->number != number) {
    const WalOwner& owner = header->owner;
    return fail(Errc::corrupt, fmt::format("WAL object {} is in the wrong location: it is object "
                                           "number {} of cluster {}, node {} epoch {}",
                                           name, header->number, text_of(owner.cluster),
                                           raw(owner.life.node), raw(owner.life.epoch)));
  }
  return *header;
}

/// A chain has no records if it was trimmed completely, its next write failed, and a later write
/// arrived and declared the trim. The sequence in that later object then bounds the chain's length.
std::uint64_t ChainWalk::max_sequence_at(std::uint64_t number) const {
  for (auto at = headers_.upper_bound(number); at != headers_.end(); ++at) {
    const Header& header = at->second;
    if (header && header->kind == ChainKind::record) return std::min(number, header->sequence - 1);
  }
  return 0;
}

/// Nothing stands at the next number. That is the chain's end, unless a later object knows that
/// something was there.
core::Result<void> ChainWalk::check_missing(const Chain& chain) const {
  if (newest_->confirmed <= chain.next_number) return {};
  return fail(Errc::corrupt, fmt::format("WAL object {} is missing although the later object {} "
                                         "exists; restore the missing object from a backup",
                                         chain_name(owner_, chain.next_number),
                                         chain_name(owner_, sizes_.rbegin()->first)));
}

core::Result<void> ChainWalk::add(Chain& chain, const ChainHeader& header, bool is_first) const {
  if (header.kind == ChainKind::seal) {  // May have been put there before the one before it.
    chain.is_sealed = true;
    chain.seal = header.number;
    return {};
  }
  const bool follows = header.previous == chain.previous && header.sequence == chain.next_sequence;
  const bool must_follow = !is_first || header.number == 0;
  if (must_follow && !follows) {
    return fail(Errc::corrupt,
                fmt::format("WAL object {} does not continue the previous object: checksum {:08x} "
                            "instead of {:08x}, record {} instead of {}",
                            chain_name(owner_, header.number), header.previous, chain.previous,
                            header.sequence, chain.next_sequence));
  }
  if (is_first) chain.trimmed = header.sequence;
  chain.links.push_back(Chain::Link{header.number, header.sequence, header.length});
  chain.next_number = header.next_number();
  chain.next_sequence = header.sequence + 1;
  chain.previous = checksum_of(header);
  return {};
}

}  // namespace adapters
