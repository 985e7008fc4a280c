# SPDX-License-Identifier: Apache-2.0
find_library(GANTRY_LZ4 lz4 REQUIRED)
find_library(GANTRY_ZSTD zstd REQUIRED)
gantry_library(NAME protocol
  SRCS access_bodies.cc batch.cc body_codec.cc broker_stats_data.cc client_connection.cc cluster_info.cc codes.cc
       command.cc command_writer.cc compression.cc consume_stats.cc consume_time_span.cc consumer_enums.cc
       consumer_list.cc consumer_running_info.cc data_version.cc deletion_lists.cc group_bodies.cc ha_runtime_info.cc heartbeat.cc version.cc
       json_escape.cc json_header.cc json_lenient.cc json_number.cc json_writer.cc kv_table.cc
       group_topics.cc light_queue.cc lite.cc lock_batch.cc message_history.cc message_id.cc message_queue.cc pop_checkpoint.cc pop_receipt.cc properties.cc query_assignment.cc
       query_consume_queue.cc query_page.cc recall_handle.cc record.cc register_broker.cc register_broker_packed.cc
       header_shape.cc request_run.cc reset_offset.cc rocketmq_header.cc route_data.cc send_answer.cc
       static_topic.cc subscription_data.cc
       subscription_group_config.cc tags.cc timer_bodies.cc topic_config.cc topic_list.cc
       incidents.cc quota.cc sites.cc summaries.cc tier_status.cc topic_queue_mapping.cc topic_stats_table.cc
  DEPS base
  LINK ZLIB::ZLIB ${GANTRY_LZ4} ${GANTRY_ZSTD})
