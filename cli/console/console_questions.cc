// SPDX-License-Identifier: Apache-2.0
#include "cli/console/console_questions.h"

namespace gantry::cli {

std::vector<ConsoleQuestion> console_questions() {
  using enum ConsoleQuestion::Kind;
  using enum ConsoleQuestion::Input;
  // tests/compat/interface.py expects each name and the start of its command on one line.
  // clang-format off
  return {
      {"top", {"top", "--once"}},
      {"doctor", {"doctor"}, {}, {"group"}},
      {"brokers", {"cluster"}},
      {"members", {"cluster", "members"}, {}, {"broker"}},
      {"trends", {"trends"}, {}, {"topic", "group"}},
      {"producers", {"producer", "list"}},
      {"timers", {"timer", "list", "--max=100"}},
      {"transactions", {"transaction", "list"}},
      {"tier", {"tier", "status"}},
      {"standby", {"standby", "status"}},
      {"settings", {"broker", "get"}, {}, {}, kReadsPrivate},

      {"topics", {"topic", "list"}, {}, {"all"}},
      {"topic", {"topic", "describe"}, {"topic"}},
      {"create_topic", {"topic", "create"}, {"topic"},
       {"queues", "permission", "type", "attribute", "broker"}, kChanges},
      {"preview_topic", {"topic", "update", "--dry-run"}, {"topic"},
       {"read-queues", "write-queues", "permission", "type", "attribute", "order", "broker"},
       kReads},
      {"update_topic", {"topic", "create", "--update"}, {"topic"},
       {"read-queues", "write-queues", "permission", "type", "attribute", "order", "broker"},
       kDestroys},
      {"change_topic", {"topic", "update", "--yes"}, {"topic"},
       {"read-queues", "write-queues", "permission", "type", "attribute", "order", "broker"},
       kDestroys},
      {"delete_topic", {"topic", "delete", "--yes"}, {"topic"}, {}, kDestroys},

      {"groups", {"group", "list"}, {}, {"all"}},
      {"group", {"group", "describe"}, {"group"}},
      {"create_group", {"group", "create"}, {"group"},
       {"retries", "delivery", "attribute"}, kChanges},
      {"update_group", {"group", "create", "--update"}, {"group"},
       {"retries", "delivery", "attribute"}, kChanges},
      {"delete_group", {"group", "delete", "--yes"}, {"group"}, {}, kDestroys},
      {"preview_reset", {"group", "reset-offset", "--dry-run"}, {"group"},
       {"topic", "to", "queue"}, kReads},
      {"reset_offsets", {"group", "reset-offset", "--yes"}, {"group"},
       {"topic", "to", "queue"}, kDestroys},

      {"read", {"consume", "--count=25"}, {"topic"}, {"queue", "from"}, kReads},
      {"query", {"message", "query"}, {}, {"topic", "key", "tag"}},
      {"message", {"message", "get"}, {"id"}, {"topic"}},
      {"trace", {"message", "trace"}, {"id"}, {"topic", "group", "after"}},
      {"search", {"message", "search", "--count=100"}, {"topic"},
       {"body", "sql", "from", "to", "budget", "after"}, kReads},
      {"send", {"produce", "--whole-input", "--retry=0"}, {"topic"},
       {"tag", "key", "property", "sharding-key", "deliver-after"}, kChanges, kBody},
      {"letters", {"dlq", "list"}, {"group"}},
      {"resend", {"dlq", "resend", "--yes"}, {"group"}, {"queue", "offset"}, kChanges},
      {"resend_to_group", {"dlq", "resend", "--group-only", "--yes"}, {"group"}, {"letter"},
       kChanges},

      // With --password-file, these commands print no password.
      {"users", {"user", "list"}, {}, {}, kReadsPrivate},
      {"create_user", {"user", "create", "--password-file=-"}, {"user"}, {"super"},
       kChanges, kPassword},
      {"set_password", {"user", "password", "--password-file=-"}, {"user"}, {},
       kDestroys, kPassword},
      {"enable_user", {"user", "enable"}, {"user"}, {}, kChanges},
      {"disable_user", {"user", "disable"}, {"user"}, {}, kDestroys},
      {"delete_user", {"user", "delete", "--yes"}, {"user"}, {}, kDestroys},

      {"rules", {"acl", "list"}, {}, {}, kReadsPrivate},
      {"allow", {"acl", "allow"}, {"user", "actions", "resource"}, {"from"}, kChanges},
      {"deny", {"acl", "deny"}, {"user", "actions", "resource"}, {"from"}, kChanges},
      {"delete_rule", {"acl", "remove"}, {"user", "resource"}, {}, kDestroys},

      {"quotas", {"quota", "list"}, {}, {}, kReadsPrivate},
      {"set_quota", {"quota", "set"}, {},
       {"user", "topic", "group", "broker", "send-rate", "send-bytes", "receive-rate",
        "receive-bytes", "cold-read-bytes", "connections", "topics", "groups"}, kChanges},
      {"delete_quota", {"quota", "delete"}, {}, {"user", "topic", "group", "broker"}, kChanges},
  };
  // clang-format on
}

}  // namespace gantry::cli
