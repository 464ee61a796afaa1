#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/ports/signal.h"
#include "containers/ports/exec_runner.h"

namespace sim {

/// A command whose behaviour a test sets. Call changed.notify_all() after each change.
struct FakeCommand {
  explicit FakeCommand(ports::asio::any_io_executor executor) : changed(std::move(executor)) {}

  std::string container;
  std::deque<ports::ExecOutput> output;
  /// Set when the command has ended. Its output can still be read.
  std::optional<core::Result<std::int64_t>> result;
  bool reads_input = true;
  std::string input;
  bool is_input_closed = false;
  ports::TerminalSize size;
  bool is_hung_up = false;
  ports::Signal changed;
};

class FakeExecProcess final : public ports::ExecProcess {
 public:
  explicit FakeExecProcess(std::shared_ptr<FakeCommand> command) : command_(std::move(command)) {}

  ports::Task<core::Result<ports::ExecOutput>> read() override {
    while (command_->output.empty() && is_running()) co_await command_->changed.wait();
    ports::ExecOutput output;
    if (command_->output.empty()) co_return output;
    output = std::move(command_->output.front());
    command_->output.pop_front();
    co_return output;
  }

  ports::Task<core::Result<void>> write(std::string bytes) override {
    while (!command_->reads_input && is_running()) co_await command_->changed.wait();
    if (!is_running()) co_return core::fail(core::Errc::unknown, "the command has ended");
    command_->input += bytes;
    command_->is_input_closed = bytes.empty();
    co_return core::Result<void>();
  }

  ports::Task<core::Result<void>> resize(ports::TerminalSize size) override {
    command_->size = size;
    co_return core::Result<void>();
  }

  bool is_running() const override { return !command_->result && !command_->is_hung_up; }

  ports::Task<core::Result<std::int64_t>> exit_code() override {
    co_return command_->result.value_or(core::fail(core::Errc::unknown, "the command still runs"));
  }

  void hang_up() override {
    command_->is_hung_up = true;
    command_->changed.notify_all();
  }

 private:
  const std::shared_ptr<FakeCommand> command_;
};

class FakeExecRunner final : public ports::ExecRunner {
 public:
  explicit FakeExecRunner(ports::asio::any_io_executor executor) : executor_(std::move(executor)) {}

  ports::Task<core::Result<std::unique_ptr<ports::ExecProcess>>> start(
      std::string container, ports::ExecOptions) override {
    commands.push_back(std::make_shared<FakeCommand>(executor_));
    commands.back()->container = std::move(container);
    co_return std::unique_ptr<ports::ExecProcess>(
        std::make_unique<FakeExecProcess>(commands.back()));
  }

  ports::Task<core::Result<std::unique_ptr<ports::ExecProcess>>> attach(
      std::string container, ports::ExecOptions options,
      std::function<void()> on_attached) override {
    on_attached();
    return start(std::move(container), std::move(options));
  }

  std::vector<std::shared_ptr<FakeCommand>> commands;

 private:
  ports::asio::any_io_executor executor_;
};

}  // namespace sim
