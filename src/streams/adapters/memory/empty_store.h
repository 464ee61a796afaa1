#pragma once

#include "streams/ports/object_store.h"

namespace adapters {

/// A read-only view of an object store that has not been created.
class EmptyStore final : public ports::ObjectStore {
 public:
  ports::Task<core::Result<void>> put_if_absent(std::string name,
                                                std::vector<core::Bytes> /*parts*/) override {
    co_return core::fail(core::Errc::unavailable,
                         "cannot create object " + name + ": its store does not exist");
  }
  ports::Task<core::Result<core::Bytes>> get_range(std::string name, std::uint64_t /*position*/,
                                                   std::uint64_t /*length*/) override {
    co_return missing(name);
  }
  ports::Task<core::Result<ports::ObjectInfo>> head(std::string name) override {
    co_return missing(name);
  }
  ports::Task<core::Result<std::vector<ports::ObjectInfo>>> list(std::string /*prefix*/) override {
    co_return std::vector<ports::ObjectInfo>();
  }
  ports::Task<core::Result<void>> remove(std::string /*name*/) override {
    co_return core::Result<void>();
  }

 private:
  static std::unexpected<core::Error> missing(const std::string& name) {
    return core::fail(core::Errc::not_found, "object " + name + " does not exist");
  }
};

}  // namespace adapters
