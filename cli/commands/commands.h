// SPDX-License-Identifier: Apache-2.0
// Registers the commands with the command line. Each family has its own file; parsing a command
// sets Context::command.
#pragma once

namespace gantry::cli {

class Command;
class Context;

void add_up_command(Command app, Context& context);
void add_topic_commands(Command app, Context& context);
void add_group_commands(Command app, Context& context);
void add_message_commands(Command app, Context& context);
void add_lite_commands(Command app, Context& context);
void add_group_pop_command(Command groups, Context& context);
void add_group_create_command(Command groups, Context& context);
void add_trace_command(Command messages, Context& context);
void add_search_command(Command messages, Context& context);
void add_producer_commands(Command app, Context& context);
void add_broker_commands(Command app, Context& context);
void add_kv_commands(Command app, Context& context);
void add_profile_commands(Command app, Context& context);
void add_dlq_commands(Command app, Context& context);
void add_timer_commands(Command app, Context& context);
void add_topic_settings_commands(Command topics, Context& context);
void add_user_commands(Command app, Context& context);
void add_acl_commands(Command app, Context& context);
void add_produce_command(Command app, Context& context);
void add_consume_command(Command app, Context& context);
void add_bench_commands(Command app, Context& context);
void add_top_command(Command app, Context& context);
void add_console_command(Command app, Context& context);
void add_doctor_command(Command app, Context& context);
void add_explain_command(Command app, Context& context);
void add_migrate_commands(Command app, Context& context);
void add_mirror_command(Command app, Context& context);
void add_backup_command(Command app, Context& context);
void add_restore_command(Command app, Context& context);
void add_quota_commands(Command app, Context& context);
void add_standby_commands(Command app, Context& context);
void add_tier_commands(Command app, Context& context);
void add_store_commands(Command app, Context& context);
void add_log_commands(Command app, Context& context);
void add_cluster_command(Command app, Context& context);
void add_members_commands(Command cluster, Context& context);
void add_finalize_command(Command cluster, Context& context);
void add_recover_command(Command cluster, Context& context);
// Call this last, because it completes the commands that are already registered.
void add_completion_command(Command app, Context& context);

}  // namespace gantry::cli
