#include "containers/service/modules/https/certificate_store.h"

#include <utility>

namespace drivers {
namespace {

bool is_https_secret(const container::FileKey& file) {
  return file.is_secret && (file.name == container::kAcmeAccountSecret ||
                            file.name.starts_with(container::kOrderedCertificatePrefix) ||
                            file.name.starts_with(container::kOwnCertificatePrefix));
}

core::Result<void> add_https_secret(const std::string& name, const std::string& text,
                                    const ports::CertificateCodec& codec, CertificateStore& store) {
  if (name == container::kAcmeAccountSecret) {
    TRY(store.thumbprint, codec.thumbprint(text));
    store.account_key = text;
    return {};
  }
  TRY(container::Certificate certificate, codec.read(text));
  certificate.directory = container::certificate_directory(text);
  store.certificates[name] = std::move(certificate);
  return {};
}

}  // namespace

std::shared_ptr<const CertificateStore> read_certificate_store(
    const container::State& state, std::shared_ptr<const CertificateStore> before,
    const container::SecretBox& secrets, const ports::CertificateCodec& codec) {
  auto store = std::make_shared<CertificateStore>();
  for (const auto& [file, row] : state.files) {
    if (is_https_secret(file)) store->versions[file.name] = row.version;
  }
  if (store->versions == before->versions && before->errors.empty()) return before;
  for (const auto& [name, version] : store->versions) {
    const auto known = before->certificates.find(name);
    if (known != before->certificates.end() && before->versions.at(name) == version) {
      store->certificates.insert(*known);
      continue;
    }
    const auto added =
        secrets.open(container::place_of("", name), state.files.at({true, name}).text)
            .and_then([&](const std::string& text) {
              return add_https_secret(name, text, codec, *store);
            });
    if (!added) store->errors[name] = added.error().problem();
  }
  return store;
}

container::PutFile put_secret(const container::State& state, const container::SecretBox& secrets,
                              const std::string& name, const std::string& text,
                              core::WallMs at_ms) {
  const auto present = state.files.find({true, name});
  return {.file = {true, name},
          .text = secrets.seal(container::place_of("", name), text),
          .seen = present == state.files.end() ? core::Index{} : present->second.version,
          .at_ms = at_ms};
}

}  // namespace drivers
