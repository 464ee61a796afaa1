#include "streams/adapters/rados/rados_store.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

#include "base/ports/side_by_side.h"
#include "streams/ports/access_refusal.h"
#include "streams/ports/object_name.h"

namespace adapters {

using core::Errc;

namespace {

/// Ceph compares the values as strings, and takes a missing attribute for an empty one.
constexpr const char* kVersionAttribute = "clouduler.version";
constexpr std::string_view kSealedVersion = "sealed";  // Sorts after all hexadecimal digits.

constexpr int kBlocklisted = ESHUTDOWN;
constexpr std::size_t kSizesAtOnce = 8;
/// The requests that have waited for a failed connection attempt share its result.
constexpr std::chrono::milliseconds kReconnectPause(100);

std::string join_parts(const std::vector<core::Bytes>& parts) {
  std::string joined;
  joined.reserve(core::total_size(parts));
  for (const core::Bytes& part : parts) joined += part.view();
  return joined;
}

int write_segment(const RadosConnection& connection, const ports::SegmentWrite& write) {
  const std::string bytes = join_parts(write.parts);
  const std::string version = fmt::format("{:016x}", write.version);
  const auto attempt = [&](bool creates) {
    return connection.change(write.name, [&](const Librados& rados, Librados::Write steps) {
      if (creates) {
        rados.write_op_create(steps, Librados::kExclusive, nullptr);
      } else {
        rados.write_op_cmpxattr(steps, kVersionAttribute, Librados::kAtLeast, version.data(),
                                version.size());
      }
      rados.write_op_write(steps, bytes.data(), bytes.size(), write.position);
      rados.write_op_setxattr(steps, kVersionAttribute, version.data(), version.size());
    });
  };
  // The comparison fails on a missing object, so a creation is a request of its own.
  const int result = write.position == 0 ? attempt(true) : -EEXIST;
  return result == -EEXIST ? attempt(false) : result;
}

}  // namespace

core::Result<std::shared_ptr<RadosConnection>> RadosStore::connect() {
  const std::lock_guard lock(mutex_);
  if (connection_) return connection_;
  if (std::chrono::steady_clock::now() < connect_failed_at_ + kReconnectPause) {
    return std::unexpected(connect_failure_);
  }
  auto opened = RadosConnection::open(url_, timeout_);
  if (opened) return connection_ = *opened;
  connect_failure_ = opened.error();
  connect_failed_at_ = std::chrono::steady_clock::now();
  return opened;
}

core::Error RadosStore::error_of(Access access, const std::string& name, int result) const {
  const bool is_write = access == Access::write;
  const auto error = [&](Errc code, const std::string& why) {
    return core::Error(code, fmt::format("cannot {} {} in Ceph's pool {}: {}",
                                         is_write ? "write" : "read", name, url_.pool, why));
  };
  // librados may have sent a write several times, so an error does not rule out an earlier success.
  const Errc failed = is_write ? Errc::unknown : Errc::unavailable;
  switch (-result) {
    case ENOENT: return error(is_write ? Errc::conflict : Errc::not_found, "it does not exist");
    case EEXIST: return error(Errc::conflict, "it exists");
    case ECANCELED: return error(Errc::conflict, "it is sealed, or has a newer version");
    case ENOSPC:
    case EDQUOT: return error(Errc::full, "the pool is full or has reached its quota");
    case EOPNOTSUPP:
      return error(Errc::invalid, "the pool cannot change objects; use a replicated pool");
    case EIO: return error(is_write ? failed : Errc::corrupt, "Ceph reports an I/O error");
    case ETIMEDOUT: return error(failed, fmt::format("no response within {} s", timeout_.count()));
    case kBlocklisted: return error(failed, "Ceph has blocklisted this client");
    case EPERM:
    case EACCES:
      return ports::as_access_refusal(
          error(failed, fmt::format("client.{} needs the capability `osd 'allow rw pool={}'`",
                                    url_.user, url_.pool)));
    default: return error(failed, std::generic_category().message(-result));
  }
}

core::Result<void> RadosStore::send(Access access, const std::string& name,
                                    const Request& request) {
  TRY(const std::shared_ptr<RadosConnection> connection, connect());
  const int result = request(*connection);
  if (result >= 0) return {};
  if (result == -kBlocklisted) {  // The seal fences a writer, so a new client is harmless.
    const std::lock_guard lock(mutex_);
    if (connection_ == connection) connection_.reset();
  }
  return std::unexpected(error_of(access, name, result));
}

ports::Task<core::Result<void>> RadosStore::put_if_absent(std::string name,
                                                          std::vector<core::Bytes> parts) {
  return others_.run(
      [this, name = std::move(name), parts = std::move(parts)]() -> core::Result<void> {
        TRY_VOID(ports::check_object_name(name));
        const std::string bytes = join_parts(parts);
        return send(Access::write, name, [&](const RadosConnection& connection) {
          return connection.change(name, [&](const Librados& rados, Librados::Write steps) {
            rados.write_op_create(steps, Librados::kExclusive, nullptr);
            if (!bytes.empty()) rados.write_op_write(steps, bytes.data(), bytes.size(), 0);
          });
        });
      });
}

ports::Task<core::Result<void>> RadosStore::write(ports::SegmentWrite write) {
  return appends_.run([this, write = std::move(write)]() -> core::Result<void> {
    TRY_VOID(ports::check_object_name(write.name));
    return send(Access::write, write.name, [&](const RadosConnection& connection) {
      return write_segment(connection, write);
    });
  });
}

ports::Task<core::Result<void>> RadosStore::seal(std::string name, bool discards) {
  return others_.run([this, name = std::move(name), discards]() -> core::Result<void> {
    TRY_VOID(ports::check_object_name(name));
    return send(Access::write, name, [&](const RadosConnection& connection) {
      return connection.change(name, [&](const Librados& rados, Librados::Write steps) {
        rados.write_op_create(steps, Librados::kIdempotent, nullptr);
        if (discards) rados.write_op_truncate(steps, 0);
        rados.write_op_setxattr(steps, kVersionAttribute, kSealedVersion.data(),
                                kSealedVersion.size());
      });
    });
  });
}

ports::Task<core::Result<void>> RadosStore::remove(std::string name) {
  return others_.run([this, name = std::move(name)]() -> core::Result<void> {
    TRY_VOID(ports::check_object_name(name));
    return send(Access::write, name, [&](const RadosConnection& connection) {
      const int result = connection.change(
          name, [](const Librados& rados, Librados::Write steps) { rados.write_op_remove(steps); });
      return result == -ENOENT ? 0 : result;
    });
  });
}

ports::Task<core::Result<core::Bytes>> RadosStore::get_range(std::string name,
                                                             std::uint64_t position,
                                                             std::uint64_t length) {
  return others_.run(
      [this, name = std::move(name), position, length]() -> core::Result<core::Bytes> {
        TRY_VOID(ports::check_object_name(name));
        core::Bytes bytes;
        TRY_VOID(send(Access::read, name, [&](const RadosConnection& connection) {
          return connection.read(name, position, length, bytes);
        }));
        return bytes;
      });
}

ports::Task<core::Result<ports::ObjectInfo>> RadosStore::head(std::string name) {
  return others_.run([this, name = std::move(name)]() -> core::Result<ports::ObjectInfo> {
    TRY_VOID(ports::check_object_name(name));
    ports::ObjectInfo info{name};
    TRY_VOID(send(Access::read, name, [&](const RadosConnection& connection) {
      return connection.size_of(name, info.size);
    }));
    return info;
  });
}

ports::Task<core::Result<std::vector<ports::ObjectInfo>>> RadosStore::list(std::string prefix) {
  auto find_names = [this, prefix]() -> core::Result<std::vector<std::string>> {
    std::vector<std::string> names;
    TRY_VOID(send(Access::read, "the list of objects", [&](const RadosConnection& connection) {
      return connection.list(prefix, names);
    }));
    std::erase_if(names, [](const std::string& name) { return !ports::check_object_name(name); });
    std::ranges::sort(names);
    names.erase(std::unique(names.begin(), names.end()), names.end());
    return names;
  };
  CO_TRY(const std::vector<std::string> names, co_await others_.run(std::move(find_names)));
  using Found = core::Result<ports::ObjectInfo>;
  const auto one = [this, names](std::size_t i) { return head(names[i]); };
  std::vector<Found> found = co_await ports::side_by_side<Found>(names.size(), kSizesAtOnce, one);
  std::vector<ports::ObjectInfo> objects;
  for (Found& info : found) {
    if (!info && info.error().code != Errc::not_found) co_return std::unexpected(info.error());
    if (info) objects.push_back(std::move(*info));
  }
  co_return objects;
}

}  // namespace adapters
