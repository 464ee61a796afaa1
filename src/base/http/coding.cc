#include "base/http/coding.h"

#include <isa-l/crc.h>
#include <isa-l/igzip_lib.h>
#include <zstd.h>

#include <algorithm>
#include <charconv>

#include "base/core/check.h"
#include "base/core/encoding/ascii.h"

namespace http {
namespace {

constexpr std::size_t kOutput = 64 * 1024;
/// How far back zstd looks, as a power of two: what an answer on its way costs in memory.
constexpr int kZstdWindow = 19;

/// Of `gzip;q=0.5`: 500. Anything that makes no sense is a 0: who says so gets no coding.
int weight_of(std::string_view parameters) {
  parameters = core::trimmed(parameters);
  if (parameters.empty()) return 1000;
  if (!core::equal_without_case(parameters.substr(0, 2), "q=")) return 0;
  parameters.remove_prefix(2);
  double weight = 0;
  const char* const last = parameters.data() + parameters.size();
  const auto [end, error] = std::from_chars(parameters.data(), last, weight);
  if (error != std::errc{} || end != last || !(weight >= 0 && weight <= 1)) return 0;
  return static_cast<int>(weight * 1000);
}

struct Weights {
  int gzip = 0;
  int zstd = 0;
};

Weights weights_of(const core::HttpFields& fields) {
  Weights weights;
  for (std::size_t i = 0; i < fields.size(); ++i) {
    if (!core::equal_without_case(fields.name(i), "Accept-Encoding")) continue;
    std::string_view list = fields.value(i);
    while (!list.empty()) {
      const std::size_t comma = std::min(list.find(','), list.size());
      const std::string_view one = list.substr(0, comma);
      list.remove_prefix(std::min(comma + 1, list.size()));
      const std::size_t mark = std::min(one.find(';'), one.size());
      const std::string_view name = core::trimmed(one.substr(0, mark));
      const int weight = weight_of(one.substr(std::min(mark + 1, one.size())));
      if (core::equal_without_case(name, "gzip")) weights.gzip = weight;
      if (core::equal_without_case(name, "zstd")) weights.zstd = weight;
    }
  }
  return weights;
}

std::uint8_t* bytes_of(std::string_view text) {
  return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
}

}  // namespace

std::string_view name_of(Coding coding) {
  switch (coding) {
    case Coding::identity: return "identity";
    case Coding::gzip: return "gzip";
    case Coding::zstd: return "zstd";
  }
  return "identity";
}

Coding preferred_coding(const core::HttpFields& fields) {
  const Weights weights = weights_of(fields);
  if (weights.zstd > 0 && weights.zstd >= weights.gzip) return Coding::zstd;
  return weights.gzip > 0 ? Coding::gzip : Coding::identity;
}

bool takes_gzip(const core::HttpFields& fields) {
  return weights_of(fields).gzip > 0;
}

struct Encoder::Gzip {
  isal_zstream stream;
  std::unique_ptr<std::uint8_t[]> level =
      std::make_unique_for_overwrite<std::uint8_t[]>(ISAL_DEF_LVL1_DEFAULT);

  Gzip() {
    isal_deflate_init(&stream);
    stream.gzip_flag = IGZIP_GZIP;
    stream.level = 1;
    stream.level_buf = level.get();
    stream.level_buf_size = ISAL_DEF_LVL1_DEFAULT;
  }
  Gzip(const Gzip&) = delete;
  Gzip& operator=(const Gzip&) = delete;

  void take(std::string_view text, bool is_last, std::string& out) {
    stream.next_in = bytes_of(text);
    stream.avail_in = static_cast<std::uint32_t>(text.size());
    stream.end_of_stream = is_last ? 1 : 0;
    do {
      const std::size_t before = out.size();
      out.resize(before + kOutput);
      stream.next_out = bytes_of(std::string_view(out).substr(before));
      stream.avail_out = kOutput;
      CHECK(isal_deflate(&stream) == COMP_OK);
      out.resize(before + kOutput - stream.avail_out);
    } while (stream.avail_out == 0 || stream.avail_in > 0);
  }
};

struct Encoder::Zstd {
  struct Free {
    void operator()(ZSTD_CCtx* made) const { ZSTD_freeCCtx(made); }
  };
  std::unique_ptr<ZSTD_CCtx, Free> context{ZSTD_createCCtx()};

  explicit Zstd(std::optional<std::uint64_t> bytes) {
    CHECK(context != nullptr);
    ZSTD_CCtx_setParameter(context.get(), ZSTD_c_compressionLevel, 1);
    ZSTD_CCtx_setParameter(context.get(), ZSTD_c_windowLog, kZstdWindow);
    ZSTD_CCtx_setParameter(context.get(), ZSTD_c_checksumFlag, 1);
    if (bytes) ZSTD_CCtx_setPledgedSrcSize(context.get(), *bytes);  // Small tables for little.
  }

  void take(std::string_view text, bool is_last, std::string& out) {
    ZSTD_inBuffer input{text.data(), text.size(), 0};
    for (;;) {
      const std::size_t before = out.size();
      out.resize(before + kOutput);
      ZSTD_outBuffer output{out.data() + before, kOutput, 0};
      const std::size_t left = ZSTD_compressStream2(context.get(), &output, &input,
                                                    is_last ? ZSTD_e_end : ZSTD_e_continue);
      CHECK(ZSTD_isError(left) == 0);
      out.resize(before + output.pos);
      if (is_last ? left == 0 : input.pos == input.size) return;
    }
  }
};

Encoder::Encoder(Coding coding, std::optional<std::uint64_t> bytes) {
  CHECK(coding != Coding::identity);
  if (coding == Coding::gzip) {
    gzip_ = std::make_unique<Gzip>();
  } else {
    zstd_ = std::make_unique<Zstd>(bytes);
  }
}
Encoder::Encoder(Encoder&&) noexcept = default;
Encoder& Encoder::operator=(Encoder&&) noexcept = default;
Encoder::~Encoder() = default;

std::vector<core::Bytes> Encoder::next(const std::vector<core::Bytes>& parts, bool is_last) {
  std::string out;
  const auto take = [&](std::string_view text, bool ends) {
    gzip_ ? gzip_->take(text, ends, out) : zstd_->take(text, ends, out);
  };
  for (const core::Bytes& part : parts) {
    if (!part.empty()) take(part.view(), false);
  }
  if (is_last) take({}, true);
  std::vector<core::Bytes> coded;
  if (!out.empty()) coded.emplace_back(std::move(out));
  return coded;
}

struct PiecePacker::State {
  isal_zstream stream;
};

PiecePacker::PiecePacker() : state_(std::make_unique<State>()) {}
PiecePacker::PiecePacker(PiecePacker&&) noexcept = default;
PiecePacker& PiecePacker::operator=(PiecePacker&&) noexcept = default;
PiecePacker::~PiecePacker() = default;

core::Bytes PiecePacker::pack(std::string_view text) {
  isal_zstream& stream = state_->stream;
  isal_deflate_init(&stream);
  stream.flush = FULL_FLUSH;
  stream.next_in = bytes_of(text);
  stream.avail_in = static_cast<std::uint32_t>(text.size());
  std::string out;
  do {
    const std::size_t before = out.size();
    const std::size_t room = std::clamp<std::size_t>(text.size(), 256, kOutput);
    out.resize(before + room);
    stream.next_out = bytes_of(std::string_view(out).substr(before));
    stream.avail_out = static_cast<std::uint32_t>(room);
    CHECK(isal_deflate(&stream) == COMP_OK);
    out.resize(before + room - stream.avail_out);
  } while (stream.avail_out == 0 || stream.avail_in > 0);
  out.shrink_to_fit();
  return core::Bytes(std::move(out));
}

core::Bytes PiecePacker::head() {
  // Of RFC 1952: deflate, no name, no time, from an unknown system.
  static constexpr std::string_view kHeader("\x1f\x8b\x08\0\0\0\0\0\0\xff", 10);
  return core::Bytes(std::shared_ptr<const void>(), kHeader);
}

void PackedSum::add(std::string_view text) {
  crc_ = crc32_gzip_refl(crc_, bytes_of(text), text.size());
  size_ += static_cast<std::uint32_t>(text.size());
}

core::Bytes PackedSum::end() const {
  std::string end("\x03\0", 2);  // A last block, which is empty.
  for (const std::uint32_t number : {crc_, size_}) {
    for (int shift = 0; shift < 32; shift += 8) end += static_cast<char>(number >> shift);
  }
  return core::Bytes(std::move(end));
}

}  // namespace http
