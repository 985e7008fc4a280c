# SPDX-License-Identifier: Apache-2.0
gantry_library(NAME client
               SRCS answer.cc broker.cc broker_groups.cc broker_lites.cc broker_messages.cc broker_offsets.cc broker_topics.cc broker_users.cc
                    connections.cc incidents.cc joining.cc message.cc message_history.cc messages_left.cc name_server.cc
                    placement.cc pop_records.cc producer.cc set_tables.cc
                    pop_request.cc pull_consumer.cc pull_request.cc send_request.cc sites.cc topic_queues.cc
               DEPS base errors logging protocol net runtime)
