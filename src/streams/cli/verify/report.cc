#include "streams/cli/verify/report.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

namespace app::verify {
namespace {

std::uint64_t count_of(const Judgement& judgement, Fault fault) {
  return judgement.counts[static_cast<std::size_t>(fault)];
}

std::string with_verdict(std::string text, const Judgement& judgement) {
  for (const Finding& finding : judgement.first) {
    text += fmt::format("{}: {}: {}\n", name_of(finding.fault), finding.stream, finding.what);
  }
  if (judgement.faults() > judgement.first.size()) {
    text += fmt::format("... and {} more\n", judgement.faults() - judgement.first.size());
  }
  std::string counts;
  for (const Fault fault : kAllFaults) {
    counts += fmt::format("{}{} {}", counts.empty() ? "" : ", ", name_of(fault),
                          count_of(judgement, fault));
  }
  return text + fmt::format("{}: {}\n", judgement.good() ? "GOOD" : "BAD", counts);
}

std::string with_faults(nlohmann::ordered_json report, const Judgement& judgement) {
  for (const Fault fault : kAllFaults) report[name_of(fault)] = count_of(judgement, fault);
  report["first"] = nlohmann::ordered_json::array();
  for (const Finding& finding : judgement.first) {
    report["first"].push_back(
        {{"fault", name_of(finding.fault)}, {"stream", finding.stream}, {"what", finding.what}});
  }
  return report.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
}

}  // namespace

std::string text_report(const Run& run, const Judgement& judgement) {
  std::string text = fmt::format(
      "run {}: {} appends acknowledged ({} records) to {} streams, {} with unknown outcome ({} of "
      "those were stored), {} refused; {} records read back; {} lifecycle requests\n",
      run.ledger.run(), judgement.requests_acknowledged, judgement.records_acknowledged,
      run.ledger.streams().size(), judgement.requests_maybe, judgement.requests_maybe_there,
      judgement.requests_refused, judgement.records_read, judgement.life_calls);
  return with_verdict(std::move(text), judgement);
}

std::string json_report(const Run& run, const Judgement& judgement) {
  nlohmann::ordered_json report{
      {"good", judgement.good()},
      {"run", run.ledger.run()},
      {"streams", run.ledger.streams().size()},
      {"appends_acknowledged", judgement.requests_acknowledged},
      {"records_acknowledged", judgement.records_acknowledged},
      {"appends_maybe", judgement.requests_maybe},
      {"appends_maybe_there", judgement.requests_maybe_there},
      {"appends_refused", judgement.requests_refused},
      {"tries_again", run.reconnects},
      {"keeper_calls", judgement.life_calls},
      {"records_read", judgement.records_read},
  };
  return with_faults(std::move(report), judgement);
}

std::string text_report(const TopicRun& run, const Judgement& judgement) {
  const Testimony& told = run.testimony;
  return with_verdict(
      fmt::format("topic {}: {} records acknowledged, {} transactions ended; {} records read back; "
                  "{} committed offsets checked\n",
                  told.topic, judgement.records_acknowledged, told.is_committed.size(),
                  judgement.records_read, told.positions.size()),
      judgement);
}

std::string json_report(const TopicRun& run, const Judgement& judgement) {
  nlohmann::ordered_json report{
      {"good", judgement.good()},
      {"topic", run.testimony.topic},
      {"records_acknowledged", judgement.records_acknowledged},
      {"transactions", run.testimony.is_committed.size()},
      {"positions", run.testimony.positions.size()},
      {"records_read", judgement.records_read},
  };
  return with_faults(std::move(report), judgement);
}

}  // namespace app::verify
