#include "streams/verify/judge.h"

#include <fmt/format.h>

#include <algorithm>

#include "streams/verify/life_judge.h"
#include "streams/verify/stream_judge.h"

namespace app::verify {

const char* name_of(Fault fault) {
  switch (fault) {
    case Fault::lost: return "lost";
    case Fault::duplicated: return "duplicated";
    case Fault::reordered: return "reordered";
    case Fault::torn: return "torn";
    case Fault::phantom: return "phantom";
    case Fault::stale: return "stale";
    case Fault::failed: return "failed";
    case Fault::forgotten: return "forgotten";
    case Fault::reopened: return "reopened";
    case Fault::untrimmed: return "untrimmed";
    case Fault::undead: return "undead";
    case Fault::misforked: return "misforked";
  }
  return "lost";
}

void Judgement::add(Finding finding) {
  ++counts[static_cast<std::size_t>(finding.fault)];
  if (first.size() < kShownFindings) first.push_back(std::move(finding));
}

std::uint64_t Judgement::faults() const {
  std::uint64_t sum = 0;
  for (const std::uint64_t count : counts) sum += count;
  return sum;
}

Judgement judge(const Ledger& ledger, const std::vector<Reading>& readings, Recovery recovery) {
  Judgement judgement;
  for (std::uint32_t stream = 0; stream < ledger.streams().size(); ++stream) {
    static const Reading kNothing{};
    const Reading* final = &kNothing;
    std::vector<const Reading*> others;
    for (const Reading& reading : readings) {
      if (reading.stream != stream) continue;
      judgement.records_read += reading.seen.size();
      if (reading.final) {
        final = &reading;
      } else {
        others.push_back(&reading);
      }
    }
    StreamJudge of_stream(ledger, stream, judgement);
    of_stream.judge_final(*final);
    for (const Reading* reading : others) of_stream.judge_reader(*reading);
  }
  for (const Life& life : ledger.lives()) {
    judgement.life_calls += life.history.size();
    auto finding = judge_life(life.name + "/", life.history, recovery);
    if (finding) judgement.add(std::move(*finding));
  }
  return judgement;
}

}  // namespace app::verify
