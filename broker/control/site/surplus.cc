// SPDX-License-Identifier: Apache-2.0
#include "broker/control/site/surplus.h"

#include <fmt/core.h>

#include "base/bytes.h"
#include "logging/log.h"
#include "replog/recovery_scan.h"

namespace gantry::broker {
namespace {

constexpr Logger kSurplusLog("site");
constexpr std::string_view kSurplusSuffix = ".records";

std::string without_padding(std::string_view range) {
  std::string records;
  while (!range.empty()) {
    const bool is_padding = load_be<std::uint32_t>(range.data() + 4) == protocol::kBlankMagic;
    const std::size_t size =
        is_padding ? protocol::kBlankHeaderBytes : load_be<std::uint32_t>(range.data());
    if (!is_padding) records += range.substr(0, size);
    range.remove_prefix(size);
  }
  return records;
}

}  // namespace

Result<bool> Surplus::save(LogPosition fork, bool accepts_loss) {
  const replog::Log& log = context_.storage.log();
  if (fork >= log.end()) return true;
  if (job_ && job_->fork <= fork) {
    Result<bool> outcome = job_->outcome;
    if (!outcome) job_.reset();
    return outcome;
  }
  if (fork < log.begin() && !accepts_loss) {
    return make_error(
        ErrorCode::kConflict,
        fmt::format(
            "its first {} bytes have expired, or are only in the bucket; `gantry backup --from` "
            "this member keeps the latter, and --accept-loss then rejoins without them",
            log.begin() - fork));
  }
  GANTRY_TRY(io::create_directories_durably(context_.files, folder_));
  auto file = GANTRY_TRY(context_.files.open(draft_, io::OpenMode::kCreate));
  GANTRY_TRY(file->truncate(0));
  job_ = std::make_unique<Job>(fork, std::max(fork, log.begin()), log.end(), std::move(file),
                               std::make_unique<replog::CatchUpReader>(
                                   context_.loop, log.files(), context_.clock,
                                   replog::CatchUpReader::Options{.range_bytes = 2 << 20}));
  job_->reader->on_unreadable = [this, accepts_loss](LogPosition at) {
    job_->outcome = accepts_loss
                        ? skip_corrupt(*job_, at)
                        : make_error(ErrorCode::kCorrupt,
                                     fmt::format("the log is corrupt at {}; rejoin with "
                                                 "--accept-loss to save only the intact records",
                                                 at.v));
  };
  return job_->outcome = copy(*job_);
}

Result<bool> Surplus::skip_corrupt(Job& job, LogPosition at) {
  const replog::Log& log = context_.storage.log();
  replog::ScanOptions options;
  options.from = at + 1;
  job.next = options.to = options.durable =
      std::min(job.end, log.files().file_start(at) + log.file_bytes());
  options.record_bytes_max = log.file_bytes();
  options.skips_read_errors = true;
  replog::EpochTable epochs = log.epochs();
  const auto scan = replog::scan_log(log.files(), options, epochs,
                                     [&](const protocol::RecordView& record) -> Result<void> {
                                       job.next = record.position;
                                       return make_error(ErrorCode::kBusy, "found");
                                     });
  if (!scan && scan.error().code != ErrorCode::kBusy) return std::unexpected(scan.error());
  kSurplusLog.warn("corrupt records are not saved from={} to={}", at.v, job.next.v);
  return copy(job);
}

// Writing blocks the shard, which is harmless because a fenced member serves no clients.
Result<bool> Surplus::copy(Job& job) {
  const replog::Log& log = context_.storage.log();
  if (const auto to = job.reader->bound(job.next)) {
    std::vector<io::Slice> range;
    job.reader->collect(job.next, *to, range);
    const std::string records =
        without_padding({static_cast<const char*>(range.front().data), range.front().size});
    GANTRY_TRY(job.file->write_at(job.size, records));
    GANTRY_TRY(job.file->sync());
    job.size += std::ssize(records);
    job.next = *to;
  }
  if (job.next < job.end) {
    job.reader->fetch(job.next, job.end, log.epochs(), [this, &job] { job.outcome = copy(job); });
    return false;
  }
  const std::string path = fmt::format("{}/{:020}-{}-{}{}", folder_, job.fork.v,
                                       log.epochs().last_term().v, job.end.v, kSurplusSuffix);
  GANTRY_TRY(context_.files.rename(draft_, path));
  GANTRY_TRY(context_.files.sync_directory(folder_));
  kSurplusLog.warn("the records that the primary lacks are saved path={} bytes={}", path, job.size);
  return true;
}

std::vector<std::string> Surplus::files() const {
  std::vector<std::string> names;
  for (const io::DirectoryEntry& entry :
       context_.files.list(folder_).value_or(std::vector<io::DirectoryEntry>())) {
    if (entry.name.ends_with(kSurplusSuffix)) names.push_back(entry.name);
  }
  return names;
}

Result<std::string> Surplus::read(std::string_view file, std::int64_t offset) const {
  if (std::ranges::count(files(), file) == 0 || offset < 0)
    return make_error(ErrorCode::kNotFound, "this member has no such surplus file or offset");
  const auto opened =
      GANTRY_TRY(context_.files.open(fmt::format("{}/{}", folder_, file), io::OpenMode::kRead));
  std::string bytes(1U << 20, '\0');
  const auto size = GANTRY_TRY(opened->read_at(offset, bytes));
  bytes.resize(size);
  return bytes;
}

}  // namespace gantry::broker
