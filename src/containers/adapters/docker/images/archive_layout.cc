#include "containers/adapters/docker/images/archive_layout.h"

#include <fmt/format.h>
#include <openssl/sha.h>

#include <array>
#include <charconv>
#include <filesystem>
#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "base/adapters/files/file.h"
#include "base/core/encoding/hex.h"
#include "base/core/json/json_reader.h"

namespace adapters {
namespace {

constexpr std::size_t kTarBlock = 512;
// Docker allows about 125 layers, and writes up to four entries for each.
constexpr std::size_t kMaxArchiveEntries = 10'000;
constexpr std::size_t kMaxImageLayers = 500;
constexpr std::uint64_t kMaxMetadataBytes = std::uint64_t{4} << 20;

/// The position and length of a field in a ustar header.
struct TarField {
  std::size_t at;
  std::size_t length;
};
constexpr TarField kTarName{0, 100};
constexpr TarField kTarMode{100, 8};
constexpr TarField kTarSize{124, 12};
constexpr TarField kTarChecksum{148, 8};
constexpr TarField kTarType{156, 1};
constexpr TarField kTarLink{157, 100};
constexpr TarField kTarMagic{257, 8};

struct TarIndex {
  std::map<std::string, ArchiveExtent> files;
  std::map<std::string, std::string> links;  // Docker links a layer that occurs twice.
};

std::unexpected<core::Error> malformed_archive(const std::string& why) {
  return core::fail(core::Errc::invalid,
                    fmt::format("malformed image archive: {}; send the uncompressed output of "
                                "`docker save` for one image, with layers below 8 GiB",
                                why));
}

std::uint64_t tar_padding(std::uint64_t size) {
  return (kTarBlock - (size % kTarBlock)) % kTarBlock;
}

std::string tar_text(const std::string& header, TarField field) {
  const std::string text = header.substr(field.at, field.length);
  return text.substr(0, text.find('\0'));
}

core::Result<std::string> read_extent(int fd, ArchiveExtent extent) {
  if (extent.size > kMaxMetadataBytes) return malformed_archive("its metadata exceeds 4 MiB");
  std::string bytes(extent.size, '\0');
  std::size_t got = 0;
  if (const int error = read_at(fd, bytes.data(), bytes.size(), extent.offset, got); error != 0) {
    return disk_failure("cannot read", "the image archive", error);
  }
  if (got != bytes.size()) return malformed_archive("it is truncated");
  return bytes;
}

core::Result<TarIndex> read_tar_index(int fd, std::uint64_t size) {
  TarIndex index;
  std::uint64_t offset = 0;
  for (std::size_t count = 0; offset < size; ++count) {
    if (count == kMaxArchiveEntries) return malformed_archive("it has too many entries");
    TRY(const std::string header, read_extent(fd, {offset, kTarBlock}));
    if (header.find_first_not_of('\0') == std::string::npos) break;
    const std::string digits = tar_text(header, kTarSize);
    ArchiveExtent content{.offset = offset + kTarBlock};
    const auto parsed =
        std::from_chars(digits.data(), digits.data() + digits.size(), content.size, 8);
    if (parsed.ec != std::errc() || !tar_text(header, kTarMagic).starts_with("ustar")) {
      return malformed_archive(fmt::format("invalid tar header at byte {}", offset));
    }
    if (content.offset + content.size > size) return malformed_archive("it is truncated");
    const auto name = std::filesystem::path(tar_text(header, kTarName)).lexically_normal();
    const std::string type = tar_text(header, kTarType);
    if (type == "0" || type.empty()) index.files[name.string()] = content;
    if (type == "2") {
      index.links[name.string()] =
          (name.parent_path() / tar_text(header, kTarLink)).lexically_normal().string();
    }
    offset = content.offset + content.size + tar_padding(content.size);
  }
  return index;
}

core::Result<ArchiveExtent> find_entry(const TarIndex& index, const nlohmann::json& name) {
  if (!name.is_string()) return malformed_archive("manifest.json has an invalid file name");
  std::string path = name.get<std::string>();
  if (index.links.contains(path)) path = index.links.at(path);
  const auto file = index.files.find(path);
  if (file != index.files.end()) return file->second;
  return malformed_archive(fmt::format("the file '{:.100}' is missing", path));
}

std::string tar_header(const std::string& name, std::uint64_t size) {
  std::string header(kTarBlock, '\0');
  const auto put = [&header](TarField field, const std::string& text) {
    header.replace(field.at, text.size(), text);
  };
  put(kTarName, name);
  put(kTarMode, "0000644");
  put(kTarSize, fmt::format("{:011o}", size));
  put(kTarType, "0");
  put(kTarMagic, std::string("ustar") + '\0' + "00");
  put(kTarChecksum, std::string(kTarChecksum.length, ' '));
  unsigned sum = 0;
  for (const char byte : header) sum += static_cast<unsigned char>(byte);
  put(kTarChecksum, fmt::format("{:06o}", sum) + '\0');
  return header;
}

std::string tar_file(const std::string& name, const std::string& content) {
  return tar_header(name, content.size()) + content +
         std::string(tar_padding(content.size()), '\0');
}

}  // namespace

core::Result<ArchiveLayout> read_archive_layout(int fd, std::uint64_t size) {
  TRY(const TarIndex index, read_tar_index(fd, size));
  TRY(const ArchiveExtent manifest_at, find_entry(index, "manifest.json"));
  TRY(const std::string text, read_extent(fd, manifest_at));
  nlohmann::json manifest = core::json_or_null<nlohmann::json>(text);
  if (!manifest.is_array() || manifest.size() != 1 || !manifest[0].is_object()) {
    return malformed_archive("manifest.json does not list exactly one image");
  }
  const nlohmann::json& layers = manifest[0]["Layers"];
  if ((!layers.is_array() && !layers.is_null()) || layers.size() > kMaxImageLayers) {
    return malformed_archive(fmt::format("it must list at most {} layers", kMaxImageLayers));
  }
  ArchiveLayout layout;
  for (const nlohmann::json& layer : layers) {
    TRY(const ArchiveExtent extent, find_entry(index, layer));
    layout.layers.push_back(extent);
  }
  TRY(const ArchiveExtent config_at, find_entry(index, manifest[0]["Config"]));
  TRY(layout.config, read_extent(fd, config_at));
  const std::vector<unsigned char> config(layout.config.begin(), layout.config.end());
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  ::SHA256(config.data(), config.size(), digest.data());
  layout.id = "sha256:" + core::to_hex(digest);
  return layout;
}

std::vector<ArchivePiece> repack_archive(const ArchiveLayout& layout, const std::string& name) {
  std::vector<ArchivePiece> pieces;
  std::vector<std::string> layers;
  std::set<std::uint64_t> written;
  for (const ArchiveExtent& layer : layout.layers) {
    layers.push_back(fmt::format("layer-{}.tar", layer.offset));
    if (!written.insert(layer.offset).second) continue;
    pieces.push_back({.text = tar_header(layers.back(), layer.size), .extent = layer});
    pieces.push_back({.text = std::string(tar_padding(layer.size), '\0')});
  }
  nlohmann::json manifest;
  manifest[0]["Config"] = "config.json";
  manifest[0]["RepoTags"].push_back(name);
  manifest[0]["Layers"] = layers;
  pieces.push_back({.text = tar_file("config.json", layout.config) +
                            tar_file("manifest.json", manifest.dump()) +
                            std::string(2 * kTarBlock, '\0')});
  return pieces;
}

}  // namespace adapters
